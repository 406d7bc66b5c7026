# A network on Docker Swarm: docker stack deploy -c docker/stack.yml hypertoken
version: "3.9"

x-environment: &environment
  # Each task is in several networks. Others find it by its name in this one.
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
  # Time to leave the network in order. Docker kills what takes longer.
  stop_grace_period: 20s

x-update: &update
  # One after the other, and the next only when the one before is healthy. A version that does not start is taken back.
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
      --admin 0.0.0.0:9100
    environment:
      <<: *environment
      # Pages turn to this address when their relay is gone. Behind a load balancer, write that one's.
      HYPERTOKEN__RELAY__ADDRESS: "ws://{{.Node.Hostname}}:3000"
    ports:
      # Clients connect to the machines themselves. The routing mesh would hide their addresses.
      - { target: 3000, published: 3000, mode: host }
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

configs:
  settings:
    name: hypertoken-settings-${SETTINGS_VERSION:-1}
    file: ../hocon/swarm.conf

# Examples. Write your own into these files before you open a port to others. Swarm never changes a secret, so each version has a name.
secrets:
  network-secret:
    name: hypertoken-network-secret-${SECRETS_VERSION:-1}
    file: ${SECRETS:-secrets}/network-secret
  admin-token:
    name: hypertoken-admin-token-${SECRETS_VERSION:-1}
    file: ${SECRETS:-secrets}/admin-token
