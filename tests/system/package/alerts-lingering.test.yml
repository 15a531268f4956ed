# Labels change while Prometheus restarts. The old series end without a stale marker, and linger for five minutes.
# promtool evaluates every rule, and fails if one of them meets duplicate series.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - name: an upgraded agent's old version lingers while a gateway is down
    interval: 1m
    input_series:
      - { series: 'glbp_build_info{instance="a",node="bff-1",version="0.16.0"}', values: '1 1' }
      - { series: 'glbp_build_info{instance="a",node="bff-1",version="0.17.0"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_cluster_info{instance="a",glbp_cluster="shop"}', values: '1+0x7' }
      - { series: 'glbp_panic{instance="a",group="web"}', values: '1+0x7' }
      - { series: 'glbp_eligible{instance="a",group="web"}', values: '0+0x7' }
      - { series: 'glbp_draining{instance="a",group="web"}', values: '0+0x7' }
      - { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-1",state="down"}', values: '0+0x7' }
    alert_rule_test:
      - &gateway_down
        eval_time: 4m
        alertname: GlbpGatewayDown
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-1 }
            exp_annotations: { summary: "shop/web: the gateway of bff-1 is down", runbook: "runbook.md#glbpgatewaydown" }
  - name: the lingering weight of a healthy gateway hides no outage
    interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="a",glbp_cluster="shop"}', values: '1 1' }
      - { series: 'glbp_degraded{instance="a",group="web"}', values: '0 0' }
      - { series: 'glbp_gateway_weight{instance="a",group="web",node="bff-1",state="active"}', values: '100 100' }
      - { series: 'glbp_cluster_info{site="x",instance="a",glbp_cluster="shop"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_degraded{site="x",instance="a",group="web"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_gateway_weight{site="x",instance="a",group="web",node="bff-1",state="down"}', values: '_ _ 0+0x5' }
    alert_rule_test:
      - *gateway_down
      - eval_time: 4m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: every gateway is down or draining", runbook: "runbook.md#glbpnogateway" }
  - name: the new label is one that a join sets, and the leader changes
    interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="a",glbp_cluster="shop"}', values: '1 1' }
      - { series: 'glbp_build_info{instance="a",node="bff-1",version="0.16.0"}', values: '1 1' }
      - { series: 'glbp_is_avg{instance="a",group="web"}', values: '1 1' }
      - { series: 'glbp_cluster_info{node="bff-1",instance="a",glbp_cluster="shop"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_build_info{node="bff-1",instance="a",version="0.17.0"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_is_avg{node="bff-1",instance="a",group="web"}', values: '_ _ 0+0x5' }
      - { series: 'glbp_cluster_info{node="bff-2",instance="b",glbp_cluster="shop"}', values: '_ _ 1+0x5' }
      - { series: 'glbp_is_avg{node="bff-2",instance="b",group="web"}', values: '_ _ 1+0x5' }
    alert_rule_test: [ { eval_time: 4m, alertname: GlbpSplit }, { eval_time: 4m, alertname: GlbpAgentSilent } ]
  - name: an agent with an entry gets a new label
    interval: 1m
    input_series:
      - { series: 'glbp_gateways{instance="a",group="web"}', values: '3 3' }
      - { series: 'glbp_gateways{site="x",instance="a",group="web"}', values: '_ _ 3+0x5' }
      - { series: 'glbp_entry_writes_total{site="x",instance="a",group="web",entry="ip"}', values: '_ _ 0+20x5' }
      - { series: 'glbp_entry_failures_total{site="x",instance="a",group="web",entry="ip"}', values: '_ _ 0+0x5' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpEntryFlapping
        exp_alerts:
          - exp_labels: { severity: warning, site: x, instance: a, group: web, entry: ip }
            exp_annotations: { summary: "a: entry ip keeps being rewritten; does another cluster use it?", runbook: "runbook.md#glbpentryflapping" }
