# Two relays, five peers and a Prometheus that monitors them: docker compose -f docker/compose.yml up
name: hypertoken

x-node: &node
  image: hypertoken
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets: [network-secret, admin-token]
  # A container that stops hands its rooms and claims to those that stay. It ends when that is done, or Docker kills it after this time.
  stop_grace_period: 5m
  # For the peer, and for 'docker compose exec … hypertoken status'.
  environment: &environment
    HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token

services:
  # Only this service builds the image. Compose would run several builds of it at once, and fail.
  relay1:
    <<: *node
    build:
      context: ..
      dockerfile: docker/Dockerfile
    command: >-
      relay --name relay1 --join ws://relay2:3000 --secret-file /run/secrets/network-secret
      --admin 0.0.0.0:9100 --room-folder /data/rooms --key /data/relay.key --claims /data/claims.db
    ports: ["127.0.0.1:3000:3000", "127.0.0.1:9100:9100"]
    volumes: ["relay1:/data"]
    environment:
      <<: *environment
      # Clients outside Docker cannot use the address at which the relays reach each other.
      HYPERTOKEN__RELAY__ADDRESS: ws://127.0.0.1:3000

  relay2:
    <<: *node
    depends_on: [relay1]
    command: >-
      relay --name relay2 --join ws://relay1:3000 --secret-file /run/secrets/network-secret
      --admin 0.0.0.0:9100 --room-folder /data/rooms --key /data/relay.key --claims /data/claims.db
    ports: ["127.0.0.1:3001:3000"]
    volumes: ["relay2:/data"]
    environment:
      <<: *environment
      HYPERTOKEN__RELAY__ADDRESS: ws://127.0.0.1:3001

  peer:
    <<: *node
    depends_on: [relay1]
    command: >-
      peer --join ws://relay1:3000 --join ws://relay2:3000 --secret-file /run/secrets/network-secret
      --admin 0.0.0.0:9100
    scale: 5

  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./prometheus.yml:/etc/prometheus/prometheus.yml:ro"]
    secrets: [admin-token]

volumes:
  relay1:
  relay2:

# docker/make-secrets.sh makes these files.
secrets:
  network-secret:
    file: secrets/network-secret
  admin-token:
    file: secrets/admin-token
