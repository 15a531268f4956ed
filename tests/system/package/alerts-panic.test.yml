# Panic mode keeps failed gateways in rotation, and the alerts fire as they do without it.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - name: all gateways fail, and recover after five minutes
    interval: 1m
    input_series:
      - &cluster { series: 'glbp_cluster_info{instance="a",glbp_cluster="shop"}', values: '1+0x9' }
      - &not_degraded { series: 'glbp_degraded{instance="a",group="web"}', values: '0+0x9' }
      - &panic { series: 'glbp_panic{instance="a",group="web"}', values: '1+0x4 0+0x4' }
      - &kept { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-1",state="suspect"}', values: '100+0x4 stale' }
      - &unhealthy { series: 'glbp_gateway_healthy{instance="a",group="web",node="bff-1"}', values: '0+0x4 1+0x4' }
      - { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-1",state="active"}', values: '_x5 100+0x4' }
      - { series: 'glbp_gateway_weight{instance="a",group="api",node="bff-1",state="active"}', values: '100+0x9' }
      - { series: 'glbp_gateway_healthy{instance="a",group="api",node="bff-1"}', values: '1+0x9' }
    alert_rule_test:
      - &no_gateway
        eval_time: 4m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: every gateway is down or draining", runbook: "runbook.md#glbpnogateway" }
      - &gateway_down
        eval_time: 4m
        alertname: GlbpGatewayDown
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-1 }
            exp_annotations: { summary: "shop/web: the gateway of bff-1 is down", runbook: "runbook.md#glbpgatewaydown" }
      - { eval_time: 6m, alertname: GlbpNoGateway }
      - { eval_time: 6m, alertname: GlbpGatewayDown }
  - name: the last healthy gateway has no agent
    interval: 1m
    input_series:
      - *cluster
      - *not_degraded
      - *panic
      - *kept
      - *unhealthy
      - { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-2",state="suspect"}', values: '100+0x9' }
      - { series: 'glbp_gateway_healthy{instance="a",group="web",node="bff-2"}', values: '1+0x9' }
    alert_rule_test: [ { eval_time: 4m, alertname: GlbpNoGateway }, *gateway_down ]
  - name: the last healthy gateway drains, so the failed ones get all traffic
    interval: 1m
    input_series:
      - *cluster
      - *not_degraded
      - *panic
      - *kept
      - *unhealthy
      - { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-2",state="draining"}', values: '0+0x9' }
      - { series: 'glbp_gateway_healthy{instance="a",group="web",node="bff-2"}', values: '1+0x9' }
    alert_rule_test: [ *no_gateway, *gateway_down ]
