# Alerts with several clusters, flapping gateways and missing hosts.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - name: two healthy clusters have a group of the same name
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="a",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="a",glbp_cluster="shop"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="glbpd",instance="b",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="b",glbp_cluster="blog"}', values: '1+0x40' }
    alert_rule_test:
      - { eval_time: 5m, alertname: GlbpSplit }
      - { eval_time: 5m, alertname: GlbpNoAgent }
  - name: one of two clusters is split
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="a",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="a",glbp_cluster="shop"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="glbpd",instance="b",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="b",glbp_cluster="blog"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="glbpd",instance="c",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="c",glbp_cluster="shop"}', values: '1+0x40' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpSplit
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: 2 leaders at once; the network is probably partitioned", runbook: "runbook.md#glbpsplit" }
  - name: a healthy cluster does not hide a dead one
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="a",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="a",glbp_cluster="shop"}', values: '1 1 stale' }
      - { series: 'up{job="glbpd",instance="a"}', values: '1 1 0+0x38' }
      - { series: 'glbp_is_avg{job="glbpd",instance="b",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="b",glbp_cluster="blog"}', values: '1+0x40' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpNoAgent
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: no agent can be scraped; gateway health is unknown", runbook: "runbook.md#glbpnoagent" }
  - name: an alert names its cluster
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="a",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="a",glbp_cluster="shop"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="glbpd",instance="b",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="b",glbp_cluster="blog"}', values: '1+0x40' }
      - { series: 'glbp_degraded{job="glbpd",instance="a",group="web"}', values: '1+0x40' }
      - { series: 'glbp_degraded{job="glbpd",instance="b",group="web"}', values: '0+0x40' }
      - { series: 'glbp_member_alive{job="glbpd",instance="a",group="web",node="bff-2"}', values: '0+0x40' }
      - { series: 'glbp_gateway_weight{job="glbpd",instance="a",group="web",node="bff-2",state="down"}', values: '0+0x40' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: every gateway is down or draining", runbook: "runbook.md#glbpnogateway" }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, node: bff-2, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-2", runbook: "runbook.md#glbpagentsilent" }
      - eval_time: 5m
        alertname: GlbpGatewayDown
        exp_alerts:
          - exp_labels: { severity: warning, node: bff-2, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: the gateway of bff-2 is down", runbook: "runbook.md#glbpgatewaydown" }
  - name: one gateway goes down every 45 s, another only once
    interval: 45s
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="a",group="web"}', values: '1+0x40' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="a",glbp_cluster="shop"}', values: '1+0x40' }
      - { series: 'glbp_gateway_outages_total{job="glbpd",instance="a",group="web",node="bff-2"}', values: '0+1x8 8+0x31' }
      - { series: 'glbp_gateway_outages_total{job="glbpd",instance="a",group="web",node="bff-3"}', values: '0 1+0x39' }
    alert_rule_test:
      - eval_time: 3m
        alertname: GlbpGatewayFlapping
        exp_alerts:
          - exp_labels: { severity: warning, node: bff-2, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: the gateway of bff-2 keeps going down", runbook: "runbook.md#glbpgatewayflapping" }
      - { eval_time: 25m, alertname: GlbpGatewayFlapping }
  - name: a configured peer is missing
    interval: 1m
    input_series:
      - { series: 'glbp_peers_missing{job="glbpd",instance="a"}', values: '1+0x40' }
      - { series: 'glbp_peers_missing{job="glbpd",instance="b"}', values: '0+0x40' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpPeerMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: a }
            exp_annotations: { summary: "a does not hear 1 of the addresses in transport.peers", runbook: "runbook.md#glbppeermissing" }
