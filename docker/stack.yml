# A network on Docker Swarm: docker stack deploy -c docker/stack.yml hypertoken
version: "3.9"

x-environment: &environment
  # A task is attached to several networks. Other peers resolve its name in the overlay network.
  HYPERTOKEN_ADVERTISE: "ws://{{.Task.Name}}:3000/overlay"
  # For the peer, and for 'docker exec … hypertoken status'.
  HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/admin-token

x-node: &node
  image: ${HYPERTOKEN_IMAGE:-hypertoken}
  hostname: "{{.Service.Name}}-{{.Task.Slot}}"
  environment: *environment
  read_only: true
  networks: [overlay]
  secrets: [network-secret, admin-token]
  configs:
    - source: settings
      target: /etc/hypertoken.conf
  # A task that stops hands its rooms and claims to those that stay. It ends when that is done, or Docker kills it after this time.
  stop_grace_period: 5m

x-update: &update
  # Update one task at a time, and wait until it is healthy. Roll back a version that does not start.
  parallelism: 1
  delay: 5s
  monitor: 20s
  order: stop-first
  failure_action: rollback

services:
  relay:
    <<: *node
    command: >-
      relay --join dns://tasks.relay:3000 --config /etc/hypertoken.conf --secret-file /run/secrets/network-secret
      --admin 0.0.0.0:9100 --room-folder /data/rooms --key /data/relay.key --claims /data/claims.db
    environment:
      <<: *environment
      # Clients fail over to this address when their relay is down. Behind a load balancer, use the load balancer's address.
      HYPERTOKEN__RELAY__ADDRESS: "ws://{{.Node.Hostname}}:3000"
    ports:
      # Clients connect to the machines themselves. The routing mesh would hide their addresses.
      - { target: 3000, published: 3000, mode: host }
    # Each machine has its own volume. The port keeps a second relay off the machine, even while the first is stopping.
    volumes: ["relay:/data"]
    deploy:
      replicas: 2
      endpoint_mode: dnsrr
      placement:
        max_replicas_per_node: 1
      update_config: *update
      rollback_config:
        parallelism: 1
        order: stop-first

  peer:
    <<: *node
    command: >-
      peer --join dns://tasks.relay:3000 --join dns://tasks.peer:3000 --config /etc/hypertoken.conf
      --secret-file /run/secrets/network-secret --admin 0.0.0.0:9100
    deploy:
      replicas: 3
      endpoint_mode: dnsrr
      update_config: *update
      rollback_config:
        parallelism: 1
        order: stop-first

networks:
  overlay:
    # So that 'docker run --network hypertoken_overlay' can join, too.
    attachable: true

volumes:
  # Keep the local driver: two relays must never share a key or a room folder.
  relay:

configs:
  settings:
    name: hypertoken-settings-${SETTINGS_VERSION:-1}
    file: ../hocon/swarm.conf

# docker/make-secrets.sh makes these files. Swarm secrets are immutable, so each version has its own name.
secrets:
  network-secret:
    name: hypertoken-network-secret-${SECRETS_VERSION:-1}
    file: ${SECRETS:-secrets}/network-secret
  admin-token:
    name: hypertoken-admin-token-${SECRETS_VERSION:-1}
    file: ${SECRETS:-secrets}/admin-token
