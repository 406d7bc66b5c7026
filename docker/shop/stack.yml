# The shop as an Akka cluster on Docker Swarm. README.md says how to deploy it.
version: "3.9"

x-container: &container
  image: ${SHOP_IMAGE:-shop}
  read_only: true
  networks: [overlay]
  secrets: [network-secret, admin-token]
  # A node that stops hands over what it keeps for others. This has to exceed its --shutdownTimeoutSeconds.
  stop_grace_period: 5m

services:
  node:
    <<: *container
    command: >-
      service --urls=http://0.0.0.0:8080 --cluster-listen=0.0.0.0 --admin=0.0.0.0:9100 --HyperToken:Log:Path=/data/log.db
      --HyperToken:Relay:Room:Folder=/data/rooms --shutdownTimeoutSeconds=280
    hostname: "shop-{{.Node.Hostname}}"
    environment:
      cluster-host: "shop-{{.Node.Hostname}}"
      seeds: "shop-${SEED1:?name a machine}:4053 shop-${SEED2:?name a second one}:4053 shop-${SEED3:?name a third one}:4053"
      HyperToken__Address: "ws://shop-{{.Node.Hostname}}:8080"
      HyperToken__Relay__Address: "ws://{{.Node.Hostname}}:8080/relay"
      HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token
    ports:
      - { target: 8080, published: 8080, mode: host }
    volumes: ["data:/data"]
    deploy:
      mode: global
      endpoint_mode: dnsrr
      placement:
        constraints: [node.labels.shop == true]
      resources:
        limits: { memory: 1G }
      update_config: { parallelism: 1, delay: 15s, monitor: 20s, order: stop-first, failure_action: rollback }
      rollback_config: { parallelism: 1, delay: 15s, order: stop-first }

  warehouse:
    <<: *container
    command: warehouse --nodes=dns://tasks.node:8080
    healthcheck: { disable: true }
    deploy:
      endpoint_mode: dnsrr

networks:
  overlay:

volumes:
  data:

# docker/make-secrets.sh makes these files. Swarm secrets are immutable, so each version has its own name.
secrets:
  network-secret:
    name: shop-network-secret-${SECRETS_VERSION:-1}
    file: ${SECRETS:-../secrets}/network-secret
  admin-token:
    name: shop-admin-token-${SECRETS_VERSION:-1}
    file: ${SECRETS:-../secrets}/admin-token
