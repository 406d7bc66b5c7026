# Prometheus alerts, each with its remedy. They need scrape and evaluation intervals of 15 s or less.
# Their tests: promtool test rules docker/alerts.test.yml
groups:
  - name: hypertoken
    rules:
      - alert: HyperTokenDown
        expr: up{job="hypertoken"} == 0
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "See whether the process runs, and read its log. If you have removed it, remove it from Prometheus too."

      - alert: HyperTokenAlone
        expr: hypertoken_link_open == 0
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} has no link to any other peer"
          description: "Check that it reaches the addresses of --join, and has the network's secret."

      # Peers have lost neighbours that Prometheus still reaches and that have not restarted. Detects partitions of any size.
      - alert: HyperTokenPartition
        expr: >-
          count by (job) (
          hypertoken_neighbour_silence_seconds
          < on (job, hypertoken_neighbour_id) group_left ()
          max by (job, hypertoken_neighbour_id) (label_replace(hypertoken_peer_uptime_seconds, "hypertoken_neighbour_id", "$1", "hypertoken_peer_id", "(.+)"))
          ) >= 3
        for: 15s
        keep_firing_for: 15s
        annotations:
          summary: "Peers that run have stopped hearing each other"
          description: "Mend the connection between them within two minutes, and nothing is lost. 'hypertoken status' lists the other side as missing."

      # Detects partitions whose sides have never been connected, or have dropped each other's contacts.
      # Size estimates are exact in small networks, and differ by a few percent in large ones.
      # If both sides have about the same size, their estimates agree, but Prometheus reaches twice as many peers as they estimate.
      - alert: HyperTokenSplit
        expr: >-
          max by (job) (hypertoken_network_peers) > 1.5 * min by (job) (hypertoken_network_peers)
          or avg by (job) (hypertoken_network_peers) < 0.6 * count by (job) (hypertoken_network_peers)
        for: 5m
        annotations:
          summary: "Some peers see only a part of the network: it may be in pieces"
          description: "Name a peer of each side in --join. Separate networks need separate job names."

      # Add published messages, because a peer does not receive its own broadcasts.
      - alert: HyperTokenMissesMessages
        expr: >-
          (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
          < on (job) group_left ()
          0.5 * avg by (job) (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} gets less than half of what the others get"
          description: "Look at its CPU time and at 'hypertoken inspect links': it is too slow, or was cut off."

      - alert: HyperTokenDrops
        expr: rate(hypertoken_link_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Links of {{ $labels.instance }} drop {{ $value | humanize }} messages a second, because somebody reads too slowly"
          description: "Give slow receivers a better connection, or publish less. Peers fetch what was dropped."

      - alert: HyperTokenForgetsEarly
        expr: increase(hypertoken_repair_forgotten_early_total[10m]) > 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} keeps messages for less than two minutes, so peers that are cut off for longer lose some"
          description: "Raise broadcast.repair.max-messages or max-bytes if peers are often cut off for long."

      - alert: HyperTokenNotUnderstood
        expr: increase(hypertoken_frame_errors_total[10m]) > 0
        annotations:
          summary: "{{ $labels.instance }} gets frames that it does not understand ({{ $labels.error_type }})"
          description: "Somebody speaks another version, or sends nonsense. The log of level debug says who."

      - alert: HyperTokenClientsTooSlow
        expr: rate(hypertoken_relay_message_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Clients of {{ $labels.instance }} read too slowly and miss {{ $value | humanize }} messages a second"
          description: "'hypertoken status --clients' shows who. Publish less, or raise relay.queue. Only hypertoken.js fetches what was dropped."

      # Without a log file, messages are retained for two minutes.
      - alert: HyperTokenSubscriptionBehind
        expr: hypertoken_subscription_delay_seconds > 30
        for: 30s
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          description: "'hypertoken inspect log' shows its state. It may have no subscriber, or one that is slow or does not confirm."

      # Most gaps follow a restart and precede the first scrape, so a new series counts too.
      - alert: HyperTokenSubscriptionGap
        expr: >-
          increase(hypertoken_subscription_gaps_total[10m]) > 0
          or (hypertoken_subscription_gaps_total > 0 unless hypertoken_subscription_gaps_total offset 10m)
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} has missed messages"
          description: "The log says which messages are lost. Give some peers a log file, or raise its limits."

      - alert: HyperTokenSubscriptionStalled
        expr: hypertoken_subscription_stalled > 0
        for: 30s
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} is stalled behind failed messages"
          description: "'hypertoken subscriptions failed NAME' shows them with their causes. Mend the handler, or retry or skip them."

      - alert: HyperTokenMessageKeepsFailing
        expr: hypertoken_subscription_oldest_failure >= 3
        for: 1m
        annotations:
          summary: "Message {{ $labels.messaging_message_id }} of {{ $labels.hypertoken_subscription }} has failed {{ $value }} times"
          description: "'hypertoken subscriptions show NAME ID' shows it with its cause. Mend the handler, or skip the message."

      - alert: HyperTokenMessagesParked
        expr: hypertoken_subscription_parked > 0
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} has {{ $value }} parked messages"
          description: "'hypertoken subscriptions failed NAME' shows them. Retry or skip them before the log forgets them."

      # One minute allows for a restart. Without a log file, messages are retained for two minutes.
      - alert: HyperTokenSubscriptionUnattended
        expr: hypertoken_subscription_unattended > 0
        for: 1m
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} has no subscriber, and is {{ $value }} broadcasts behind"
          description: "Start a subscriber before the log forgets them, or run 'hypertoken subscriptions delete NAME'."

      - alert: HyperTokenSubscriberTooSlow
        expr: hypertoken_topic_mailbox > 0
        for: 1m
        annotations:
          summary: "An actor on {{ $labels.instance }} has {{ $value }} objects of {{ $labels.hypertoken_topic }} in its mailbox"
          description: "The log names the actor. Speed it up, or use a named subscription or ReadAsync, which are bounded."

      - alert: HyperTokenReaderDrops
        expr: increase(hypertoken_topic_reader_dropped_total[5m]) > 0
        annotations:
          summary: "A reader on {{ $labels.instance }} drops objects"
          description: "The log names the topic. Speed the reader up, or give it a Name, so that the objects wait in the log."

      - alert: HyperTokenLogFileFails
        expr: increase(hypertoken_log_file_failures_total[5m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot use its log file"
          description: "Make room on its disk; 'hypertoken status' names the cause. Publishing fails meanwhile."

      - alert: HyperTokenClaimFileFails
        expr: increase(hypertoken_claim_file_failures_total[1m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot write its file of claims"
          description: "Make room on its disk, and do not restart it before: new claims are in memory only."

      - alert: HyperTokenDiskFull
        expr: hypertoken_disk_free_bytes < 64 * 1024 * 1024
        annotations:
          summary: "The disk under the {{ $labels.hypertoken_file }} of {{ $labels.instance }} is nearly full"
          description: "Make room there. No restart is needed."

      # Lower the threshold if your certificates are valid for less than a month.
      - alert: HyperTokenCertificateEnds
        expr: hypertoken_certificate_remaining_days < 14
        annotations:
          summary: "The certificate of {{ $labels.instance }} has {{ $value | printf \"%.1f\" }} days left"
          description: "Replace the files of --certificate and --certificate-key. No restart is needed."

      - alert: HyperTokenFewFiles
        expr: hypertoken_files_open > 0.75 * hypertoken_files_limit
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} files open, and will soon refuse connections"
          description: "Raise ulimit -n or LimitNOFILE."

      - alert: HyperTokenOtherSecret
        expr: increase(hypertoken_handshake_other_secret_total[1m]) > 0
        annotations:
          summary: "{{ $labels.instance }} meets peers with another network secret"
          description: "If they are yours, give all the same secrets and run 'hypertoken reload'. 'hypertoken status' names them."
