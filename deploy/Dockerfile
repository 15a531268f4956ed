# The production image: the agent alone, configured by environment variables. See docs/install.md.
#
#   docker build --pull --no-cache --target production -f deploy/Dockerfile -t glbpd .
#
# `deploy/package image` runs that. A build from the cache would lack the libraries' security fixes.
# The target `demo`, for docker-compose.yml, adds a shell, the example gateway and the demo page.

# This stage is Debian 13, whose backports have CMake 4.4. It only provides the tools: the archive has Debian 12's libraries.
FROM gcc:16-trixie AS build
RUN echo 'deb http://deb.debian.org/debian trixie-backports main' >/etc/apt/sources.list.d/backports.list \
    && apt-get update && apt-get install -y --no-install-recommends ninja-build pkgconf \
    && apt-get install -y --no-install-recommends --target-release trixie-backports cmake \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY CMakeLists.txt LICENSE *.md ./
COPY client/*.md client/
COPY proto proto
COPY agent agent
COPY docs docs
COPY deploy deploy
RUN deploy/package archive

# The image takes its certificates from this stage, so it must be the same Debian as the libraries.
FROM debian:bookworm-slim AS root
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/*
COPY deploy/image /src
COPY --from=build /src/build/package/*.tar.gz /src/
RUN /src/make-root /src/*.tar.gz /image

FROM scratch AS production
COPY --from=root /image /
ENV PATH=/usr/bin
USER 3222:3222
# Volumes stay writable when the root is read-only.
VOLUME ["/run/glbpd", "/var/lib/glbpd"]
EXPOSE 3222/udp 8080
# Succeeds if the agent's main loop responds, even while its gateway is down.
HEALTHCHECK --interval=10s --timeout=5s CMD ["glbpctl", "version"]
CMD ["glbpd"]

# If the npm registry is unreachable, the demo runs with a page that reports this. Any other error fails the build.
FROM node:26-bookworm-slim AS page
WORKDIR /src
COPY client client
COPY deploy/lib deploy/lib
RUN deploy/lib/build-page.sh --placeholder /page

FROM node:26-bookworm-slim AS demo
RUN apt-get update && apt-get install -y --no-install-recommends socat \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --user-group --no-create-home --shell /usr/sbin/nologin glbpd \
    && install -d -o glbpd -g glbpd -m 0750 /run/glbpd /var/lib/glbpd /etc/glbpd /etc/glbpd/keys
COPY --from=root /image/opt/glbpd /opt/glbpd
COPY deploy/bff/*.mjs deploy/page/*.mjs deploy/compose/host /usr/lib/glbpd/
COPY --from=page /page /usr/share/glbpd/page
ENV PATH=/opt/glbpd/bin:$PATH
USER glbpd
CMD ["/usr/lib/glbpd/host"]

# A build without --target gives the production image too, though the legacy builder then runs the demo's stages.
FROM production
