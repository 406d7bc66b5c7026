# promtool test rules docker/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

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
            exp_annotations: { summary: "a does not answer" }
      - eval_time: 8m
        alertname: HyperTokenAlone
        exp_alerts:
          - exp_labels: { job: hypertoken, instance: b }
            exp_annotations: { summary: "b has no link to any other peer" }
      - eval_time: 8m
        alertname: HyperTokenSplit
        exp_alerts:
          - exp_labels: { job: hypertoken }
            exp_annotations: { summary: "Some peers see only a part of the network: it may be in pieces" }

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
            exp_annotations: { summary: "a gets less than half of what the others get" }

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
            exp_annotations: { summary: "Some peers see only a part of the network: it may be in pieces" }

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
            exp_annotations: { summary: "Some peers see only a part of the network: it may be in pieces" }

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
            exp_annotations: { summary: "Subscription billing on a is 2m 0s behind" }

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
            exp_annotations: { summary: "Subscription billing on a has missed messages" }
      - eval_time: 15m
        alertname: HyperTokenSubscriptionGap
        exp_alerts: []
      - eval_time: 2m
        alertname: HyperTokenLogFileFails
        exp_alerts:
          - exp_labels: { instance: a }
            exp_annotations: { summary: "a cannot use its log file" }
