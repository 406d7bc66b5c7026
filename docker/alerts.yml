# Prometheus alerts, each with its remedy. They need scrape and evaluation intervals of 15 s or less.
# Their tests: promtool test rules docker/alerts.test.yml
groups:
  - name: hypertoken
    rules:
      - alert: HyperTokenDown
        expr: up{job="hypertoken"} == 0
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable"
          description: "Check that the process is running, and read its log. If you have decommissioned it, remove it from Prometheus too."

      - alert: HyperTokenAlone
        expr: hypertoken_link_open == 0
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} has no link to any other peer"
          description: "Check that the peer can reach its --join addresses and has the right network secret."

      # Peers have lost neighbours that Prometheus still reaches and that have not restarted. Detects partitions of any size.
      - alert: HyperTokenPartition
        expr: >-
          count by (job) (
          hypertoken_neighbour_silence_seconds
          < on (job, hypertoken_neighbour_id) group_left ()
          max by (job, hypertoken_neighbour_id) (label_replace(hypertoken_peer_uptime_seconds,
          "hypertoken_neighbour_id", "$1", "hypertoken_peer_id", "(.+)"))
          ) >= 3
        for: 15s
        keep_firing_for: 15s
        annotations:
          summary: "Network partition: running peers cannot reach each other"
          description: "Restore connectivity within two minutes to avoid message loss. 'hypertoken status' lists the other side as missing."

      # Detects partitions whose sides have never been connected, or have dropped each other's contacts.
      # Size estimates are exact in small networks, and differ by a few percent in large ones.
      # If both sides have about the same size, their estimates agree, but Prometheus reaches twice as many peers as they estimate.
      - alert: HyperTokenSplit
        expr: >-
          max by (job) (hypertoken_network_peers) > 1.5 * min by (job) (hypertoken_network_peers)
          or avg by (job) (hypertoken_network_peers) < 0.6 * count by (job) (hypertoken_network_peers)
        for: 5m
        annotations:
          summary: "Some peers see only part of the network: it may be partitioned"
          description: "Add a peer from each side to --join. Separate networks need separate Prometheus job names."

      # Add published messages, because a peer does not receive its own broadcasts.
      - alert: HyperTokenMissesMessages
        expr: >-
          (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
          < on (job) group_left ()
          0.5 * avg by (job) (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} receives less than half as many broadcasts as the average peer"
          description: "The peer is overloaded or was disconnected. Check its CPU usage and 'hypertoken inspect links'."

      - alert: HyperTokenLineFull
        expr: max_over_time(hypertoken_line_delay_seconds[1m]) >= 2.5
        for: 2m
        annotations:
          summary: "The line of {{ $labels.instance }} is full: broadcasts wait for {{ $value | humanize }} seconds"
          description: "Add bandwidth or supernodes, or publish less. Busy receivers have the same effect. At a leaf, check its supernode."

      - alert: HyperTokenDrops
        expr: rate(hypertoken_link_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Links of {{ $labels.instance }} drop {{ $value | humanize }} messages a second because a receiver is too slow"
          description: "Give slow receivers more bandwidth, or lower the publish rate. Peers fetch dropped messages later."

      - alert: HyperTokenForgetsEarly
        expr: increase(hypertoken_repair_forgotten_early_total[10m]) > 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} evicts messages in under two minutes, so disconnected peers may miss some"
          description: "Raise broadcast.repair.max-messages or max-bytes if peers are often disconnected for long periods."

      - alert: HyperTokenNotUnderstood
        expr: increase(hypertoken_frame_errors_total[10m]) > 0
        annotations:
          summary: "{{ $labels.instance }} receives frames that it cannot parse ({{ $labels.error_type }})"
          description: "A peer uses another protocol version or sends malformed frames. The debug log identifies the peer."

      - alert: HyperTokenClientsTooSlow
        expr: rate(hypertoken_relay_message_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Clients of {{ $labels.instance }} read too slowly and miss {{ $value | humanize }} messages a second"
          description: >-
            'hypertoken status --clients' lists the slow clients. Lower the publish rate, or raise relay.queue. Only hypertoken.js fetches
            dropped messages.

      # Without a log file, messages are retained for two minutes.
      - alert: HyperTokenSubscriptionBehind
        expr: hypertoken_subscription_delay_seconds > 30
        for: 30s
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          description: "'hypertoken inspect log' shows its state. The subscriber may be missing, slow, or not confirming messages."

      # Most gaps follow a restart and precede the first scrape, so a new series counts too.
      - alert: HyperTokenSubscriptionGap
        expr: >-
          increase(hypertoken_subscription_gaps_total[10m]) > 0
          or (hypertoken_subscription_gaps_total > 0 unless hypertoken_subscription_gaps_total offset 10m)
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} has missed messages"
          description: "The process log lists the lost messages. Give some peers a message log file, or raise its retention limits."

      - alert: HyperTokenSubscriptionStalled
        expr: hypertoken_subscription_stalled > 0
        for: 30s
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} is stalled behind failed messages"
          description: "'hypertoken subscriptions failed NAME' shows them with their causes. Fix the handler, or retry or skip them."

      - alert: HyperTokenMessageKeepsFailing
        expr: hypertoken_subscription_oldest_failure >= 3
        for: 1m
        annotations:
          summary: "Message {{ $labels.messaging_message_id }} of {{ $labels.hypertoken_subscription }} has failed {{ $value }} times"
          description: "'hypertoken subscriptions show NAME ID' shows it with its cause. Fix the handler, or skip the message."

      - alert: HyperTokenMessagesParked
        expr: hypertoken_subscription_parked > 0
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} has {{ $value }} parked messages"
          description: "'hypertoken subscriptions failed NAME' shows them. Retry or skip them before the message log is full."

      # One minute allows for a restart. Without a log file, messages are retained for two minutes.
      - alert: HyperTokenSubscriptionUnattended
        expr: hypertoken_subscription_unattended > 0
        for: 1m
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} has no subscriber, and is {{ $value }} broadcasts behind"
          description: "Start a subscriber before the message log is full, or run 'hypertoken subscriptions delete NAME'."

      - alert: HyperTokenSubscriberTooSlow
        expr: hypertoken_topic_mailbox > 0
        for: 1m
        annotations:
          summary: "An actor on {{ $labels.instance }} has {{ $value }} messages of {{ $labels.hypertoken_topic }} in its mailbox"
          description: "The process log names the actor. Speed it up, or use a named subscription or ReadAsync, which are bounded."

      - alert: HyperTokenReaderDrops
        expr: increase(hypertoken_topic_reader_dropped_total[5m]) > 0
        annotations:
          summary: "A reader on {{ $labels.instance }} drops messages"
          description: "The process log names the topic. Speed up the reader, or give it a Name so that the message log holds its backlog."

      - alert: HyperTokenDurableTopicFull
        expr: max by (job, hypertoken_topic) (hypertoken_durable_full) > 0
        annotations:
          summary: "The durable topic {{ $labels.hypertoken_topic }} is full"
          description: "Publishers may be refused. 'hypertoken status' names the cause. Work off the backlog, or raise keep-bytes."

      - alert: HyperTokenDurableTopicLacksCopies
        expr: max by (job, hypertoken_topic) (hypertoken_durable_missing_copies) > 0
        for: 2m
        annotations:
          summary: "The replicas of {{ $labels.hypertoken_topic }} lack copies of unconfirmed messages"
          description: "Restore the nodes that 'hypertoken status' shows as missing, full or failing. Stop no other node until then."

      - alert: HyperTokenDurableTopicMismatch
        expr: max by (job, hypertoken_topic) (hypertoken_durable_mismatches) > 0
        for: 30m
        annotations:
          summary: "The members disagree about the durable topic {{ $labels.hypertoken_topic }}"
          description: "Messages may not be durable. 'hypertoken status' names the members. Give all the same hypertoken.topics.durable."

      # Durable messages have HyperTokenDurableTopicLacksCopies, and what a draining node has yet to hand over has HyperTokenDrainStuck.
      - alert: HyperTokenCopiesMissing
        expr: >-
          max by (job, hypertoken_kind) (
          hypertoken_kept_missing{hypertoken_kind!="durableMessages"}
          unless on (job, instance) hypertoken_life_cycle_stage{hypertoken_stage="draining"} == 1
          ) > 0
        for: 5m
        annotations:
          summary: "Some {{ $labels.hypertoken_kind }} have lacked copies for five minutes"
          description: "Restore the nodes that 'hypertoken status' shows as missing, full or failing. Stop no other node until then."

      # A drain that has failed keeps trying, so it stays in this stage. Raise the time if your drains take longer.
      - alert: HyperTokenDrainStuck
        expr: hypertoken_life_cycle_stage{hypertoken_stage="draining"} == 1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} has been draining for ten minutes"
          description: "Keep its disk. 'hypertoken status' says what is left, and why. Add a node, or run 'hypertoken drain --undo'."

      - alert: HyperTokenLeftDrained
        expr: hypertoken_life_cycle_stage{hypertoken_stage="drained"} == 1
        for: 30m
        annotations:
          summary: "{{ $labels.instance }} is drained but still runs, and keeps no copies for the others"
          description: "Stop the node, or run 'hypertoken drain --undo'."

      - alert: HyperTokenLogFileFails
        expr: increase(hypertoken_log_file_failures_total[5m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot use its message log file"
          description: "'hypertoken status' shows the cause. If the disk is full, free up space. Publishing fails until this is fixed."

      - alert: HyperTokenClaimFileFails
        expr: increase(hypertoken_claim_file_failures_total[1m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot write its claims file"
          description: "Free up disk space. The peer refuses new claims until then."

      - alert: HyperTokenClaimsFull
        expr: hypertoken_claim_store_fill_ratio >= 0.8
        annotations:
          summary: "The store of claims of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          description: "A full keeper refuses new claims. 'hypertoken status' names the limit, and 'hypertoken claims' the largest authors."

      - alert: HyperTokenDiskFails
        expr: hypertoken_disk_failing > 0
        annotations:
          summary: "The disk under {{ $labels.hypertoken_path }} on {{ $labels.instance }} hangs or cannot be written"
          description: "'hypertoken status' shows the cause. Do not stop a relay before its rooms are saved or handed over."

      - alert: HyperTokenDiskFull
        expr: hypertoken_disk_free_bytes < 64 * 1024 * 1024
        annotations:
          summary: "The disk that holds the {{ $labels.hypertoken_file }} of {{ $labels.instance }} is nearly full"
          description: "Free up disk space. No restart is needed."

      # Lower the threshold if your certificates are valid for less than a month.
      - alert: HyperTokenCertificateEnds
        expr: hypertoken_certificate_remaining_days < 14
        annotations:
          summary: "The certificate of {{ $labels.instance }} has {{ $value | printf \"%.1f\" }} days left"
          description: "Renew the certificate and replace the --certificate and --certificate-key files. No restart is needed."

      - alert: HyperTokenFewFiles
        expr: hypertoken_files_open > 0.75 * hypertoken_files_limit
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} files open, and will soon refuse connections"
          description: "Raise ulimit -n or LimitNOFILE."

      - alert: HyperTokenOtherSecret
        expr: increase(hypertoken_handshake_other_secret_total[1m]) > 0
        annotations:
          summary: "{{ $labels.instance }} fails handshakes with peers that use a different network secret"
          description: >-
            'hypertoken status' lists the peers. If they are yours, give all peers the same secrets and run 'hypertoken reload'.
