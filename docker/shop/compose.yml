# The shop as an Akka cluster on one machine: docker compose -f docker/shop/compose.yml up
name: shop

x-container: &container
  image: shop
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets: [network-secret, admin-token]
  # A node that the cluster has downed exits with code 0, and must be restarted.
  restart: unless-stopped
  # A node that stops hands over what it keeps for others. This has to exceed its --shutdownTimeoutSeconds.
  stop_grace_period: 5m
  mem_limit: 1g

x-node: &node
  <<: *container
  command: >-
    service --urls=http://0.0.0.0:8080 --cluster-listen=0.0.0.0 "--seeds=node1:4053 node2:4053 node3:4053"
    --admin=0.0.0.0:9100 --HyperToken:Log:Path=/data/log.db --HyperToken:Relay:Room:Folder=/data/rooms --shutdownTimeoutSeconds=280

services:
  # Only this service builds the image. Compose would run several builds of it at once, and fail.
  node1:
    <<: *node
    build: { context: ../.., dockerfile: docker/shop/Dockerfile }
    hostname: node1
    ports: ["127.0.0.1:5200:8080"]
    volumes: ["node1:/data"]
    environment:
      cluster-host: node1
      HyperToken__Address: ws://node1:8080
      HyperToken__Relay__Address: ws://127.0.0.1:5200/relay
      HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token

  node2:
    <<: *node
    depends_on: [node1]
    hostname: node2
    ports: ["127.0.0.1:5201:8080"]
    volumes: ["node2:/data"]
    environment:
      cluster-host: node2
      HyperToken__Address: ws://node2:8080
      HyperToken__Relay__Address: ws://127.0.0.1:5201/relay
      HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token

  node3:
    <<: *node
    depends_on: [node1]
    hostname: node3
    ports: ["127.0.0.1:5202:8080"]
    volumes: ["node3:/data"]
    environment:
      cluster-host: node3
      HyperToken__Address: ws://node3:8080
      HyperToken__Relay__Address: ws://127.0.0.1:5202/relay
      HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token

  warehouse:
    <<: *container
    depends_on: [node1]
    command: warehouse "--nodes=ws://node1:8080 ws://node2:8080 ws://node3:8080"
    healthcheck: { disable: true }

volumes:
  node1:
  node2:
  node3:

# docker/make-secrets.sh makes these files.
secrets:
  network-secret:
    file: ../secrets/network-secret
  admin-token:
    file: ../secrets/admin-token
