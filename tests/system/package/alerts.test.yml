# Each alert fires for what it is about, and all are silent while all is well.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - interval: 1m
    input_series:
      - { series: 'glbp_degraded{group="web",instance="bff-1"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, group: web }
            exp_annotations: { summary: "web: every gateway is down or drains", runbook: "runbook.md#glbpnogateway" }
  - interval: 1m
    input_series:
      - { series: 'glbp_has_avg{group="web",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, group: web, instance: bff-1 }
            exp_annotations: { summary: "web: bff-1 follows no AVG", runbook: "runbook.md#glbpnoleader" }
  - interval: 1m
    input_series:
      - { series: 'glbp_duplicate_name{group="web",instance="bff-1"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpDuplicateName
        exp_alerts:
          - exp_labels: { severity: critical, group: web, instance: bff-1 }
            exp_annotations: { summary: "bff-1 has the name of another host", runbook: "runbook.md#glbpduplicatename" }
  - interval: 1m
    input_series:
      - { series: 'glbp_gateway_weight{group="web",node="bff-2",slot="2",state="down",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpGatewayDown
        exp_alerts:
          - exp_labels: { severity: warning, group: web, node: bff-2 }
            exp_annotations: { summary: "web: the gateway of bff-2 is down", runbook: "runbook.md#glbpgatewaydown" }
  - interval: 1m
    input_series:
      - { series: 'glbp_member_alive{group="web",node="bff-2",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, group: web, node: bff-2 }
            exp_annotations: { summary: "web: no word from the agent of bff-2", runbook: "runbook.md#glbpagentsilent" }
  - interval: 1m
    input_series:
      - { series: 'glbp_draining{group="web",instance="bff-1"}', values: '1+0x300' }
    alert_rule_test:
      - eval_time: 4h1m
        alertname: GlbpDrainForgotten
        exp_alerts:
          - exp_labels: { severity: warning, group: web, instance: bff-1 }
            exp_annotations: { summary: "web: the gateway on bff-1 drains for 4 hours", runbook: "runbook.md#glbpdrainforgotten" }
  - interval: 1m
    input_series:
      - { series: 'glbp_stalls_total{group="web",instance="bff-1"}', values: '0 0 1 1 1' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpStalls
        exp_alerts:
          - exp_labels: { severity: warning, group: web, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the agent stood still for longer than its hold time", runbook: "runbook.md#glbpstalls" }
  - interval: 1m
    input_series:
      - { series: 'glbp_state_failures_total{instance="bff-1"}', values: '0 0 1 1 1' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpStateNotKept
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the state file cannot be written", runbook: "runbook.md#glbpstatenotkept" }
  - interval: 1m
    input_series:
      - { series: 'glbp_warnings{instance="bff-1"}', values: '2+0x20' }
    alert_rule_test:
      - eval_time: 12m
        alertname: GlbpWarnings
        exp_alerts:
          - exp_labels: { severity: info, instance: bff-1 }
            exp_annotations: { summary: "bff-1 has 2 warnings", runbook: "runbook.md#glbpwarnings" }
  - interval: 1m
    input_series:
      - { series: 'glbp_is_avg{group="web",instance="bff-1"}', values: '1+0x4' }
      - { series: 'glbp_is_avg{group="web",instance="bff-2"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpSplit
        exp_alerts:
          - exp_labels: { severity: critical, group: web }
            exp_annotations: { summary: "web: 2 agents lead at once", runbook: "runbook.md#glbpsplit" }
  - interval: 1m
    input_series:
      - { series: 'glbp_reload_successful{instance="bff-1"}', values: '0+0x8' }
    alert_rule_test:
      - eval_time: 8m
        alertname: GlbpReloadRefused
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the config has a mistake, a restart would fail", runbook: "runbook.md#glbpreloadrefused" }
  - interval: 1m
    input_series:
      - { series: 'glbp_key_until_seconds{instance="bff-1"}', values: '86640+0x8' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpKeyEnds
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: its key ends in 1d 0h 0m 0s", runbook: "runbook.md#glbpkeyends" }
  - interval: 1m
    input_series:
      - { series: 'glbp_certificate_until_seconds{instance="bff-1"}', values: '86640+0x8' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: its certificate ends in 1d 0h 0m 0s", runbook: "runbook.md#glbpcertificateends" }
  - interval: 1m
    input_series:
      - { series: 'glbp_degraded{group="web",instance="bff-1"}', values: '0+0x300' }
      - { series: 'glbp_has_avg{group="web",instance="bff-1"}', values: '1+0x300' }
      - { series: 'glbp_is_avg{group="web",instance="bff-1"}', values: '1+0x300' }
      - { series: 'glbp_is_avg{group="web",instance="bff-2"}', values: '0+0x300' }
      - { series: 'glbp_duplicate_name{group="web",instance="bff-1"}', values: '0+0x300' }
      - { series: 'glbp_gateway_weight{group="web",node="bff-2",slot="2",state="active",instance="bff-1"}', values: '100+0x300' }
      - { series: 'glbp_member_alive{group="web",node="bff-2",instance="bff-1"}', values: '1+0x300' }
      - { series: 'glbp_draining{group="web",instance="bff-1"}', values: '0+0x300' }
      - { series: 'glbp_stalls_total{group="web",instance="bff-1"}', values: '3+0x300' }
      - { series: 'glbp_state_failures_total{instance="bff-1"}', values: '2+0x300' }
      - { series: 'glbp_warnings{instance="bff-1"}', values: '0+0x300' }
      - { series: 'glbp_reload_successful{instance="bff-1"}', values: '1+0x300' }
      - { series: 'glbp_key_until_seconds{instance="bff-1"}', values: '864000+0x300' }
      - { series: 'glbp_certificate_until_seconds{instance="bff-1"}', values: '864000+0x300' }
    alert_rule_test:
      - { eval_time: 4h30m, alertname: GlbpReloadRefused }
      - { eval_time: 4h30m, alertname: GlbpKeyEnds }
      - { eval_time: 4h30m, alertname: GlbpCertificateEnds }
      - { eval_time: 4h30m, alertname: GlbpNoGateway }
      - { eval_time: 4h30m, alertname: GlbpNoLeader }
      - { eval_time: 4h30m, alertname: GlbpDuplicateName }
      - { eval_time: 4h30m, alertname: GlbpGatewayDown }
      - { eval_time: 4h30m, alertname: GlbpAgentSilent }
      - { eval_time: 4h30m, alertname: GlbpDrainForgotten }
      - { eval_time: 4h30m, alertname: GlbpStalls }
      - { eval_time: 4h30m, alertname: GlbpStateNotKept }
      - { eval_time: 4h30m, alertname: GlbpWarnings }
      - { eval_time: 4h30m, alertname: GlbpSplit }
