# promtool test rules docker/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: a healthy network with one publisher is quiet
    interval: 1m
    input_series:
      - { series: 'up{job="hypertoken", instance="a"}', values: "1x30" }
      - { series: 'hypertoken_link_open{job="hypertoken", instance="a"}', values: "2x30" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="a"}', values: "100x30" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="b"}', values: "110x30" }
      - { series: 'hypertoken_broadcast_published_total{job="hypertoken", instance="a"}', values: "0+600x30" }
      - { series: 'hypertoken_broadcast_delivered_total{job="hypertoken", instance="a"}', values: "0x30" }
      - { series: 'hypertoken_broadcast_published_total{job="hypertoken", instance="b"}', values: "0x30" }
      - { series: 'hypertoken_broadcast_delivered_total{job="hypertoken", instance="b"}', values: "0+600x30" }
    alert_rule_test:
      - { eval_time: 25m, alertname: HyperTokenDown }
      - { eval_time: 25m, alertname: HyperTokenAlone }
      - { eval_time: 25m, alertname: HyperTokenSplit }
      - { eval_time: 25m, alertname: HyperTokenMissesMessages }

  - name: a full line, and one with a single burst
    interval: 15s
    input_series:
      - { series: 'hypertoken_line_delay_seconds{job="hypertoken", instance="a"}', values: "8x20" }
      - { series: 'hypertoken_line_delay_seconds{job="hypertoken", instance="b"}', values: "0x12 9 0x6" }
    alert_rule_test:
      - eval_time: 4m
        alertname: HyperTokenLineFull
        exp_alerts:
          - exp_labels: { job: hypertoken, instance: a }
            exp_annotations:
              summary: "The line of a is full: broadcasts wait for 8 seconds"
              description: "Add bandwidth or supernodes, or publish less. Busy receivers have the same effect. At a leaf, check its supernode."

  - name: a peer that is gone, one that is alone, and two pieces
    interval: 1m
    input_series:
      - { series: 'up{job="hypertoken", instance="a"}', values: "0x10" }
      - { series: 'hypertoken_link_open{job="hypertoken", instance="b"}', values: "0x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="b"}', values: "1x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="c"}', values: "6x10" }
    alert_rule_test:
      - eval_time: 8m
        alertname: HyperTokenDown
        exp_alerts:
          - exp_labels: { job: hypertoken, instance: a }
            exp_annotations:
              summary: "a is down or unreachable"
              description: >-
                Check that the process is running, and read its log. If you have decommissioned it, remove it from Prometheus too.
      - eval_time: 8m
        alertname: HyperTokenAlone
        exp_alerts:
          - exp_labels: { job: hypertoken, instance: b }
            exp_annotations:
              summary: "b has no link to any other peer"
              description: "Check that the peer can reach its --join addresses and has the right network secret."
      - eval_time: 8m
        alertname: HyperTokenSplit
        exp_alerts:
          - exp_labels: { job: hypertoken }
            exp_annotations:
              summary: "Some peers see only part of the network: it may be partitioned"
              description: "Add a peer from each side to --join. Separate networks need separate Prometheus job names."

  - name: a peer that gets less than the others
    interval: 1m
    input_series:
      - { series: 'hypertoken_broadcast_published_total{job="hypertoken", instance="a"}', values: "0x30" }
      - { series: 'hypertoken_broadcast_delivered_total{job="hypertoken", instance="a"}', values: "0+60x30" }
      - { series: 'hypertoken_broadcast_published_total{job="hypertoken", instance="b"}', values: "0x30" }
      - { series: 'hypertoken_broadcast_delivered_total{job="hypertoken", instance="b"}', values: "0+600x30" }
      - { series: 'hypertoken_broadcast_published_total{job="hypertoken", instance="c"}', values: "0+600x30" }
      - { series: 'hypertoken_broadcast_delivered_total{job="hypertoken", instance="c"}', values: "0x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: HyperTokenMissesMessages
        exp_alerts:
          - exp_labels: { job: hypertoken, instance: a }
            exp_annotations:
              summary: "a receives less than half as many broadcasts as the average peer"
              description: "The peer is overloaded or was disconnected. Check its CPU usage and 'hypertoken inspect links'."

  - name: seven peers, cut four to three
    interval: 1m
    input_series:
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="a"}', values: "4x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="b"}', values: "4x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="c"}', values: "4x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="d"}', values: "4x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="e"}', values: "3x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="f"}', values: "3x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="g"}', values: "3x10" }
    alert_rule_test:
      - eval_time: 8m
        alertname: HyperTokenSplit
        exp_alerts:
          - exp_labels: { job: hypertoken }
            exp_annotations:
              summary: "Some peers see only part of the network: it may be partitioned"
              description: "Add a peer from each side to --join. Separate networks need separate Prometheus job names."

  - name: two equal halves
    interval: 1m
    input_series:
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="a"}', values: "2x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="b"}', values: "2x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="c"}', values: "2x10" }
      - { series: 'hypertoken_network_peers{job="hypertoken", instance="d"}', values: "2x10" }
    alert_rule_test:
      - eval_time: 8m
        alertname: HyperTokenSplit
        exp_alerts:
          - exp_labels: { job: hypertoken }
            exp_annotations:
              summary: "Some peers see only part of the network: it may be partitioned"
              description: "Add a peer from each side to --join. Separate networks need separate Prometheus job names."

  - name: a subscriber that is stuck, and one that keeps up
    interval: 15s
    input_series:
      - { series: 'hypertoken_subscription_delay_seconds{instance="a", hypertoken_subscription="billing"}', values: "0+15x10" }
      - { series: 'hypertoken_subscription_delay_seconds{instance="a", hypertoken_subscription="mail"}', values: "2x10" }
    alert_rule_test:
      - eval_time: 2m
        alertname: HyperTokenSubscriptionBehind
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing }
            exp_annotations:
              summary: "Subscription billing on a is 2m 0s behind"
              description: "'hypertoken inspect log' shows its state. The subscriber may be missing, slow, or not confirming messages."

  - name: handlers that fail, are missing or are slow, beside one that recovers
    interval: 15s
    input_series:
      - { series: 'hypertoken_subscription_stalled{instance="a", hypertoken_subscription="billing"}', values: "1x12" }
      - { series: 'hypertoken_subscription_stalled{instance="a", hypertoken_subscription="mail"}', values: "0 1 0x10" }
      - series: 'hypertoken_subscription_oldest_failure{instance="a", hypertoken_subscription="billing", messaging_message_id="ab"}'
        values: "1+1x12"
      - series: 'hypertoken_subscription_oldest_failure{instance="a", hypertoken_subscription="mail", messaging_message_id="cd"}'
        values: "2x12"
      - { series: 'hypertoken_subscription_parked{instance="a", hypertoken_subscription="billing"}', values: "2x12" }
      - { series: 'hypertoken_subscription_parked{instance="a", hypertoken_subscription="mail"}', values: "0x12" }
      - { series: 'hypertoken_subscription_unattended{instance="a", hypertoken_subscription="billing"}', values: "40x12" }
      - { series: 'hypertoken_subscription_unattended{instance="a", hypertoken_subscription="mail"}', values: "_x6 5 5 5 stale" }
      - { series: 'hypertoken_topic_mailbox{instance="a", hypertoken_topic="prices"}', values: "900x12" }
      - { series: 'hypertoken_topic_reader_dropped_total{instance="a"}', values: "0+10x12" }
      - { series: 'hypertoken_topic_reader_dropped_total{instance="b"}', values: "7x12" }
    alert_rule_test:
      - eval_time: 2m
        alertname: HyperTokenSubscriptionStalled
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing }
            exp_annotations:
              summary: "Subscription billing on a is stalled behind failed messages"
              description: "'hypertoken subscriptions failed NAME' shows them with their causes. Fix the handler, or retry or skip them."
      - eval_time: 2m
        alertname: HyperTokenMessageKeepsFailing
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing, messaging_message_id: ab }
            exp_annotations:
              summary: "Message ab of billing has failed 9 times"
              description: "'hypertoken subscriptions show NAME ID' shows it with its cause. Fix the handler, or skip the message."
      - eval_time: 2m
        alertname: HyperTokenMessagesParked
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing }
            exp_annotations:
              summary: "Subscription billing has 2 parked messages"
              description: "'hypertoken subscriptions failed NAME' shows them. Retry or skip them before the message log is full."
      - eval_time: 2m
        alertname: HyperTokenSubscriptionUnattended
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing }
            exp_annotations:
              summary: "Subscription billing has no subscriber, and is 40 broadcasts behind"
              description: "Start a subscriber before the message log is full, or run 'hypertoken subscriptions delete NAME'."
      - eval_time: 2m
        alertname: HyperTokenSubscriberTooSlow
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_topic: prices }
            exp_annotations:
              summary: "An actor on a has 900 messages of prices in its mailbox"
              description: "The process log names the actor. Speed it up, or use a named subscription or ReadAsync, which are bounded."
      - eval_time: 2m
        alertname: HyperTokenReaderDrops
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "A reader on a drops messages"
              description: >-
                The process log names the topic. Speed up the reader, or give it a Name so that the message log holds its backlog.

  - name: a gap before the first scrape, and a full disk
    interval: 1m
    input_series:
      - { series: 'hypertoken_subscription_gaps_total{instance="a", hypertoken_subscription="billing"}', values: "1x20" }
      - { series: 'hypertoken_subscription_gaps_total{instance="a", hypertoken_subscription="mail"}', values: "0x20" }
      - { series: 'hypertoken_log_file_failures_total{instance="a"}', values: "0+60x20" }
    alert_rule_test:
      - eval_time: 2m
        alertname: HyperTokenSubscriptionGap
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_subscription: billing }
            exp_annotations:
              summary: "Subscription billing on a has missed messages"
              description: "The process log lists the lost messages. Give some peers a message log file, or raise its retention limits."
      - eval_time: 15m
        alertname: HyperTokenSubscriptionGap
        exp_alerts: []
      - eval_time: 2m
        alertname: HyperTokenLogFileFails
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "a cannot use its message log file"
              description: "'hypertoken status' shows the cause. If the disk is full, free up space. Publishing fails until this is fixed."

  - name: a cut is told within a minute, and a crash with a restart is no cut
    interval: 15s
    input_series:
      - { series: 'hypertoken_peer_uptime_seconds{job="cut", instance="a", hypertoken_peer_id="aa"}', values: "900+15x8" }
      - { series: 'hypertoken_peer_uptime_seconds{job="crash", instance="a", hypertoken_peer_id="aa"}', values: "1+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="cut", instance="b", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="cut", instance="c", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="cut", instance="d", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="crash", instance="b", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="crash", instance="c", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
      - { series: 'hypertoken_neighbour_silence_seconds{job="crash", instance="d", hypertoken_neighbour_id="aa"}', values: "10+15x8" }
    alert_rule_test:
      - eval_time: 30s
        alertname: HyperTokenPartition
        exp_alerts:
          - exp_labels: { job: cut }
            exp_annotations:
              summary: "Network partition: running peers cannot reach each other"
              description: >-
                Restore connectivity within two minutes to avoid message loss. 'hypertoken status' lists the other side as missing.

  - name: things that run out
    interval: 15s
    input_series:
      - { series: 'hypertoken_certificate_remaining_days{instance="a"}', values: "3.25x4" }
      - { series: 'hypertoken_certificate_remaining_days{instance="b"}', values: "60x4" }
      - { series: 'hypertoken_disk_free_bytes{instance="a", hypertoken_file="claims"}', values: "0x4" }
      - { series: 'hypertoken_claim_file_failures_total{instance="a"}', values: "0+3x4" }
      - { series: 'hypertoken_claim_store_fill_ratio{instance="a"}', values: "0.8x4" }
      - { series: 'hypertoken_claim_store_fill_ratio{instance="b"}', values: "0.79x4" }
      - { series: 'hypertoken_disk_failing{instance="a",hypertoken_file="rooms",hypertoken_path="/data/rooms"}', values: "1x4" }
      - { series: 'hypertoken_disk_failing{instance="a",hypertoken_file="log",hypertoken_path="/data/log.db"}', values: "0x4" }
      - { series: 'hypertoken_files_open{instance="a"}', values: "800x4" }
      - { series: 'hypertoken_files_limit{instance="a"}', values: "1024x4" }
      - { series: 'hypertoken_handshake_other_secret_total{instance="a"}', values: "0+1x4" }
    alert_rule_test:
      - eval_time: 30s
        alertname: HyperTokenCertificateEnds
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "The certificate of a has 3.2 days left"
              description: "Renew the certificate and replace the --certificate and --certificate-key files. No restart is needed."
      - eval_time: 30s
        alertname: HyperTokenDiskFails
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_file: rooms, hypertoken_path: /data/rooms }
            exp_annotations:
              summary: "The disk under /data/rooms on a hangs or cannot be written"
              description: "'hypertoken status' shows the cause. Do not stop a relay before its rooms are saved or handed over."
      - eval_time: 30s
        alertname: HyperTokenDiskFull
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_file: claims }
            exp_annotations:
              summary: "The disk that holds the claims of a is nearly full"
              description: "Free up disk space. No restart is needed."
      - eval_time: 30s
        alertname: HyperTokenClaimFileFails
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "a cannot write its claims file"
              description: "Free up disk space. The peer refuses new claims until then."
      - eval_time: 30s
        alertname: HyperTokenClaimsFull
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "The store of claims of a is 80% full"
              description: >-
                A full keeper refuses new claims. 'hypertoken status' names the limit, and 'hypertoken claims' the largest authors.
      - eval_time: 30s
        alertname: HyperTokenFewFiles
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "a has 800 files open, and will soon refuse connections"
              description: "Raise ulimit -n or LimitNOFILE."
      - eval_time: 30s
        alertname: HyperTokenOtherSecret
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations:
              summary: "a fails handshakes with peers that use a different network secret"
              description: >-
                'hypertoken status' lists the peers. If they are yours, give all peers the same secrets and run 'hypertoken reload'.

  - name: A durable topic raises each alert once, and a restart or a deployment raises none
    interval: 1m
    input_series:
      - { series: 'hypertoken_durable_full{instance="a", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_full{instance="b", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_full{instance="a", hypertoken_topic="invoices"}', values: "0x31" }
      - { series: 'hypertoken_durable_missing_copies{instance="a", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_missing_copies{instance="b", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_missing_copies{instance="a", hypertoken_topic="invoices"}', values: "0x29 1 1" }
      - { series: 'hypertoken_durable_mismatches{instance="a", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_mismatches{instance="b", hypertoken_topic="orders"}', values: "1x31" }
      - { series: 'hypertoken_durable_mismatches{instance="a", hypertoken_topic="invoices"}', values: "0x29 1 1" }
    alert_rule_test:
      - eval_time: 31m
        alertname: HyperTokenDurableTopicFull
        exp_alerts:
          - exp_labels: { hypertoken_topic: orders }
            exp_annotations:
              summary: "The durable topic orders is full"
              description: >-
                Publishers may be refused. 'hypertoken status' names the cause. Work off the backlog, or raise keep-bytes.
      - eval_time: 31m
        alertname: HyperTokenDurableTopicLacksCopies
        exp_alerts:
          - exp_labels: { hypertoken_topic: orders }
            exp_annotations:
              summary: "The replicas of orders lack copies of unconfirmed messages"
              description: >-
                Restore the nodes that 'hypertoken status' shows as missing, full or failing. Stop no other node until then.
      - eval_time: 31m
        alertname: HyperTokenDurableTopicMismatch
        exp_alerts:
          - exp_labels: { hypertoken_topic: orders }
            exp_annotations:
              summary: "The members disagree about the durable topic orders"
              description: >-
                Messages may not be durable. 'hypertoken status' names the members. Give all the same hypertoken.topics.durable.

  - name: copies that stay missing, but not those that arrive or have an alert of their own
    interval: 1m
    input_series:
      - { series: 'hypertoken_kept_missing{instance="a", hypertoken_kind="rooms"}', values: "7x10" }
      - { series: 'hypertoken_kept_missing{instance="b", hypertoken_kind="rooms"}', values: "3x10" }
      - { series: 'hypertoken_kept_missing{instance="a", hypertoken_kind="cursors"}', values: "0x6 9 5 1 1" }
      - { series: 'hypertoken_kept_missing{instance="a", hypertoken_kind="durableMessages"}', values: "9x10" }
      - { series: 'hypertoken_kept_missing{instance="c", hypertoken_kind="claims"}', values: "9x10" }
      - { series: 'hypertoken_life_cycle_stage{instance="a", hypertoken_stage="draining"}', values: "0x10" }
      - { series: 'hypertoken_life_cycle_stage{instance="b", hypertoken_stage="draining"}', values: "0x10" }
      - { series: 'hypertoken_life_cycle_stage{instance="c", hypertoken_stage="draining"}', values: "1x10" }
    alert_rule_test:
      - eval_time: 10m
        alertname: HyperTokenCopiesMissing
        exp_alerts:
          - exp_labels: { hypertoken_kind: rooms }
            exp_annotations:
              summary: "Some rooms have lacked copies for five minutes"
              description: >-
                Restore the nodes that 'hypertoken status' shows as missing, full or failing. Stop no other node until then.

  - name: a drain that does not end, a node that is left drained, and a drain that is undone
    interval: 1m
    input_series:
      - { series: 'hypertoken_life_cycle_stage{instance="a", hypertoken_stage="draining"}', values: "1x40" }
      - { series: 'hypertoken_life_cycle_stage{instance="a", hypertoken_stage="drained"}', values: "0x40" }
      - { series: 'hypertoken_life_cycle_stage{instance="b", hypertoken_stage="draining"}', values: "1x4 0x35" }
      - { series: 'hypertoken_life_cycle_stage{instance="b", hypertoken_stage="drained"}', values: "0x4 1x35" }
      - { series: 'hypertoken_life_cycle_stage{instance="c", hypertoken_stage="drained"}', values: "1x19 0x20" }
      - { series: 'hypertoken_life_cycle_stage{instance="c", hypertoken_stage="ready"}', values: "0x19 1x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: HyperTokenDrainStuck }
      - { eval_time: 19m, alertname: HyperTokenLeftDrained }
      - eval_time: 40m
        alertname: HyperTokenDrainStuck
        exp_alerts:
          - exp_labels: { instance: a, hypertoken_stage: draining }
            exp_annotations:
              summary: "a has been draining for ten minutes"
              description: "Keep its disk. 'hypertoken status' says what is left, and why. Add a node, or run 'hypertoken drain --undo'."
      - eval_time: 40m
        alertname: HyperTokenLeftDrained
        exp_alerts:
          - exp_labels: { instance: b, hypertoken_stage: drained }
            exp_annotations:
              summary: "b is drained but still runs, and keeps no copies for the others"
              description: "Stop the node, or run 'hypertoken drain --undo'."
