# Options of all peers and relays. A change needs a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  name: hypertoken-options
data:
  HYPERTOKEN_JOIN: dns://relays:3000,dns://peers:3000
  HYPERTOKEN_CONFIG: /etc/hypertoken/hypertoken.conf
  HYPERTOKEN_SECRET_FILE: /run/secrets/hypertoken/network-secret
  HYPERTOKEN_ADMIN: 0.0.0.0:9100
  HYPERTOKEN_ADMIN_TOKEN_FILE: /run/secrets/hypertoken/admin-token
  HYPERTOKEN_LOG_JSON: "true"
---
# Settings that `hypertoken reload` reads again.
apiVersion: v1
kind: ConfigMap
metadata:
  name: hypertoken-settings
data:
  hypertoken.conf: |
    akka.loglevel = info
    hypertoken {
      # The address of the Ingress. Clients cannot reach pod addresses.
      relay.address = "wss://relay.example"

      # Keeps the rooms within a relay's volume. Raise both together.
      relay.room.folder-size = 512 MiB

      # The network of your pods, from which the Ingress connects.
      listener.trusted-proxies = ["10.0.0.0/8"]
    }
