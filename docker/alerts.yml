# Alerts for Prometheus. docs/operating.md says what to do about each. Their tests: promtool test rules docker/alerts.test.yml
groups:
  - name: hypertoken
    rules:
      - alert: HyperTokenDown
        expr: up{job="hypertoken"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: HyperTokenAlone
        expr: hypertoken_link_open == 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} has no link to any other peer"

      # The estimates of small networks are exact. Those of large ones differ by some percent.
      # In pieces of about the same size the estimates agree, but Prometheus reaches twice as many peers as they see.
      - alert: HyperTokenSplit
        expr: >-
          max by (job) (hypertoken_network_peers) > 1.5 * min by (job) (hypertoken_network_peers)
          or avg by (job) (hypertoken_network_peers) < 0.6 * count by (job) (hypertoken_network_peers)
        for: 5m
        annotations:
          summary: "Some peers see only a part of the network: it may be in pieces"

      # A peer does not receive what it publishes itself.
      - alert: HyperTokenMissesMessages
        expr: >-
          (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
          < on (job) group_left ()
          0.5 * avg by (job) (rate(hypertoken_broadcast_delivered_total[5m]) + rate(hypertoken_broadcast_published_total[5m]))
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} gets less than half of what the others get"

      - alert: HyperTokenDrops
        expr: rate(hypertoken_link_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Links of {{ $labels.instance }} drop {{ $value | humanize }} messages a second, because somebody reads too slowly"

      - alert: HyperTokenForgetsEarly
        expr: increase(hypertoken_repair_forgotten_early_total[10m]) > 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} keeps messages for less than two minutes, so peers that are cut off for longer lose some"

      - alert: HyperTokenNotUnderstood
        expr: increase(hypertoken_frame_errors_total[10m]) > 0
        annotations:
          summary: "{{ $labels.instance }} gets frames that it does not understand ({{ $labels.error_type }})"

      - alert: HyperTokenClientsTooSlow
        expr: rate(hypertoken_relay_message_dropped_total[5m]) > 1
        for: 5m
        annotations:
          summary: "Clients of {{ $labels.instance }} read too slowly and miss {{ $value | humanize }} messages a second"

      # Without a log file, messages are kept for two minutes.
      - alert: HyperTokenSubscriptionBehind
        expr: hypertoken_subscription_delay_seconds > 30
        for: 30s
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"

      # Most gaps follow a restart and precede the first scrape, so a new series counts too.
      - alert: HyperTokenSubscriptionGap
        expr: >-
          increase(hypertoken_subscription_gaps_total[10m]) > 0
          or (hypertoken_subscription_gaps_total > 0 unless hypertoken_subscription_gaps_total offset 10m)
        annotations:
          summary: "Subscription {{ $labels.hypertoken_subscription }} on {{ $labels.instance }} has missed messages"

      - alert: HyperTokenLogFileFails
        expr: increase(hypertoken_log_file_failures_total[5m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot use its log file"
