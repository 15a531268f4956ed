# Three hosts on one network, each an agent (process 1) and a small BFF beside it.
#
#   docker compose up --build -d
#   curl http://127.0.0.1:18081/pool          # :18082, :18083: the same bytes
#   http://127.0.0.1:18088                    # the page, which calls the gateways on ports 18091 to 18093
#   docker compose exec bff-1 glbpctl status
#   docker compose kill bff-1                 # a host loses its power; start it with: up -d
#   docker compose down -v
#
# All hosts share one config and discover each other by multicast. The key is generated at the first start.
x-demo: &demo
  build:
    context: .
    dockerfile: deploy/Dockerfile
    target: demo

x-host: &host
  <<: *demo
  depends_on:
    key:
      condition: service_completed_successfully
  volumes:
    - ./deploy/compose/gateway.json:/etc/glbpd/gateway.json:ro
    - key:/etc/glbpd/keys:ro
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: ["CMD", "glbpctl", "version"]
    interval: 5s
  stop_grace_period: 5s

services:
  key:
    <<: *demo
    network_mode: none
    command:
      - sh
      - -c
      - "umask 077; [ -s /etc/glbpd/keys/1 ] || od -An -N32 -v -tx1 /dev/urandom | tr -d ' \\n' >/etc/glbpd/keys/1"
    volumes:
      - key:/etc/glbpd/keys

  bff-1:
    <<: *host
    hostname: bff-1
    environment: { GATEWAY_PORT: 18091 }
    ports: ["127.0.0.1:18081:8080", "127.0.0.1:18091:3000"]

  bff-2:
    <<: *host
    hostname: bff-2
    environment: { GATEWAY_PORT: 18092 }
    ports: ["127.0.0.1:18082:8080", "127.0.0.1:18092:3000"]

  bff-3:
    <<: *host
    hostname: bff-3
    environment: { GATEWAY_PORT: 18093 }
    ports: ["127.0.0.1:18083:8080", "127.0.0.1:18093:3000"]

  page:
    <<: *demo
    command: >-
      node /usr/lib/glbpd/page.mjs --root /usr/share/glbpd/page --config /etc/glbpd/page.json
      --host 0.0.0.0 --port 8088
    volumes:
      - ./deploy/compose/page.json:/etc/glbpd/page.json:ro
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ports: ["127.0.0.1:18088:8088"]

volumes:
  key:
