# glbpd and glbpctl, with the small BFF and the page of the demo.
#
#   docker build -f deploy/Dockerfile -t glbpd .
#   docker run -v ./gateway.json:/etc/glbpd/gateway.json:ro glbpd
#
# The agent is process 1 and does not run as root. On SIGTERM (docker stop) it says goodbye and ends.
FROM debian:bookworm-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends \
        build-essential cmake ninja-build pkg-config libuv1-dev libmsgpack-dev libmnl-dev node-llhttp \
        libcurl4-openssl-dev libmicrohttpd-dev libgnutls28-dev libjansson-dev libldns-dev libssl-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY CMakeLists.txt CMakePresets.json ./
COPY proto proto
COPY agent agent
COPY deploy/install deploy/install
RUN cmake --preset release -DGLBP_TESTS=OFF \
    && cmake --build --preset release --target glbpd glbpctl \
    && strip build/release/bin/glbpd build/release/bin/glbpctl

# Without the npm registry there is an image all the same, and a page that says so.
FROM debian:bookworm-slim AS page
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates nodejs npm \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY client client
COPY deploy/lib deploy/lib
RUN deploy/lib/build-page.sh /page || { mkdir -p /page && echo >/page/index.html \
        '<!doctype html><title>glbpd</title><p>This page was not built: the npm registry did not answer.'; }

FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends \
        ca-certificates libuv1 libmnl0 libcurl4 libmicrohttpd12 libgnutls30 libjansson4 libldns3 libssl3 nodejs \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --user-group --no-create-home --shell /usr/sbin/nologin glbpd \
    && install -d -o glbpd -g glbpd -m 0750 /run/glbpd /var/lib/glbpd /etc/glbpd /etc/glbpd/keys
COPY --from=build /src/build/release/bin/glbpd /src/build/release/bin/glbpctl /usr/bin/
COPY deploy/bff/bff.mjs deploy/page/page.mjs /usr/lib/glbpd/
COPY --from=page /page /usr/share/glbpd/page
USER glbpd
EXPOSE 3222/udp 8080 8081
CMD ["glbpd"]
