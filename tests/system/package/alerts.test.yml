# Each alert fires for what it is about, and all are silent while all is well.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - name: all gateways drain for a deploy and one keeps serving, until it fails
    interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_degraded{group="web",instance="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_gateway_weight{group="web",instance="bff-1",node="bff-1",state="draining"}', values: '0+0x9' }
      - { series: 'glbp_gateway_weight{group="web",instance="bff-1",node="bff-2",state="draining"}', values: '100+0x4 0+0x4' }
      - { series: 'glbp_gateway_weight{group="api",instance="bff-1",node="bff-2",state="active"}', values: '100+0x9' }
    alert_rule_test:
      - { eval_time: 4m, alertname: GlbpNoGateway }
      - eval_time: 8m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: every gateway is down or draining", runbook: "runbook.md#glbpnogateway" }
  - interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x4' }
      - { series: 'glbp_degraded{group="web",instance="bff-1"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpNoGateway
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: every gateway is down or draining", runbook: "runbook.md#glbpnogateway" }
  - interval: 1m
    input_series:
      - { series: 'glbp_has_avg{group="web",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, group: web, instance: bff-1 }
            exp_annotations: { summary: "web: bff-1 has no leader (AVG)", runbook: "runbook.md#glbpnoleader" }
  - interval: 1m
    input_series:
      - { series: 'glbp_duplicate_name{group="web",instance="bff-1"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpDuplicateName
        exp_alerts:
          - exp_labels: { severity: critical, group: web, instance: bff-1 }
            exp_annotations: { summary: "bff-1 has the same node name as another host", runbook: "runbook.md#glbpduplicatename" }
  - interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x4' }
      - { series: 'glbp_gateway_weight{group="web",node="bff-2",slot="2",state="down",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpGatewayDown
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-2 }
            exp_annotations: { summary: "shop/web: the gateway of bff-2 is down", runbook: "runbook.md#glbpgatewaydown" }
  - interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x4' }
      - { series: 'glbp_member_alive{group="web",node="bff-2",instance="bff-1"}', values: '0+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-2 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-2", runbook: "runbook.md#glbpagentsilent" }
  - interval: 1m
    input_series:
      - { series: 'glbp_draining{group="web",instance="bff-1"}', values: '1+0x300' }
    alert_rule_test:
      - eval_time: 4h1m
        alertname: GlbpDrainForgotten
        exp_alerts:
          - exp_labels: { severity: warning, group: web, instance: bff-1 }
            exp_annotations: { summary: "web: the gateway on bff-1 has been draining for 4 hours", runbook: "runbook.md#glbpdrainforgotten" }
  - interval: 1m
    input_series:
      - { series: 'glbp_stalls_total{group="web",instance="bff-1"}', values: '0 0 1 1 1' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpStalls
        exp_alerts:
          - exp_labels: { severity: warning, group: web, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the agent stalled for longer than hold_ms", runbook: "runbook.md#glbpstalls" }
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
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x4' }
      - { series: 'glbp_cluster_info{instance="bff-2",glbp_cluster="shop"}', values: '1+0x4' }
      - { series: 'glbp_is_avg{group="web",instance="bff-1"}', values: '1+0x4' }
      - { series: 'glbp_is_avg{group="web",instance="bff-2"}', values: '1+0x4' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpSplit
        exp_alerts:
          - exp_labels: { severity: critical, glbp_cluster: shop, group: web }
            exp_annotations: { summary: "shop/web: 2 leaders at once; the network is probably partitioned", runbook: "runbook.md#glbpsplit" }
  - interval: 1m
    input_series:
      - { series: 'glbp_reload_successful{instance="bff-1"}', values: '0+0x8' }
    alert_rule_test:
      - eval_time: 8m
        alertname: GlbpReloadRefused
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the configuration is invalid; a restart would fail", runbook: "runbook.md#glbpreloadrefused" }
  - interval: 1m
    input_series:
      - { series: 'glbp_key_until_seconds{instance="bff-1"}', values: '86640+0x8' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpKeyEnds
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the signing key expires in 1d 0h 0m 0s", runbook: "runbook.md#glbpkeyends" }
  - interval: 1m
    input_series:
      - { series: 'glbp_entry_ok{instance="bff-1",group="web",entry="ip"}', values: '1 0 1 0+0x4' }
    alert_rule_test:
      - { eval_time: 4m, alertname: GlbpEntryFailing }
      - eval_time: 6m
        alertname: GlbpEntryFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1, group: web, entry: ip }
            exp_annotations: { summary: "bff-1: the runner of entry ip has a problem", runbook: "runbook.md#glbpentryfailing" }
  - interval: 1m
    input_series:
      - { series: 'glbp_certificate_until_seconds{instance="bff-1"}', values: '86640+0x8' }
    alert_rule_test:
      - eval_time: 4m
        alertname: GlbpCertificateEnds
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the TLS certificate expires in 1d 0h 0m 0s", runbook: "runbook.md#glbpcertificateends" }
  - name: a short-lived certificate reaches its threshold, and expires
    interval: 1h
    input_series:
      - { series: 'glbp_gateway_certificate_until_seconds{instance="bff-1",group="web",check="check1"}', values: '10800+0x4' }
      - { series: 'glbp_gateway_certificate_expiring{instance="bff-1",group="web",check="check1"}', values: '0 0 1 1 1' }
    alert_rule_test:
      - { eval_time: 1h, alertname: GlbpGatewayCertificateExpiring }
      - eval_time: 2h
        alertname: GlbpGatewayCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1, group: web }
            exp_annotations: { summary: "web: the certificate of the gateway on bff-1 expires in 1h 0m 0s", runbook: "runbook.md#glbpgatewaycertificateexpiring" }
      - eval_time: 4h
        alertname: GlbpGatewayCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: bff-1, group: web }
            exp_annotations: { summary: "web: the certificate of the gateway on bff-1 has expired", runbook: "runbook.md#glbpgatewaycertificateexpiring" }
  - interval: 1m
    input_series:
      - { series: 'glbp_cluster_info{instance="bff-1",glbp_cluster="shop"}', values: '1+0x300' }
      - { series: 'glbp_cluster_info{instance="bff-2",glbp_cluster="shop"}', values: '1+0x300' }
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
  - name: all agents die
    interval: 1m
    input_series:
      - { series: 'up{job="edge",instance="bff-1"}', values: '1 1 0+0x38' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-1",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_warnings{job="edge",instance="bff-1"}', values: '0 0 stale' }
    alert_rule_test:
      - eval_time: 30m
        alertname: GlbpNoAgent
        exp_alerts:
          - exp_labels: { severity: critical, group: web }
            exp_annotations: { summary: "web: no agent can be scraped; gateway health is unknown", runbook: "runbook.md#glbpnoagent" }
      - eval_time: 30m
        alertname: GlbpAgentDown
        exp_alerts:
          - exp_labels: { severity: warning, job: edge, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the agent cannot be scraped", runbook: "runbook.md#glbpagentdown" }
  - name: all agents of one group die
    interval: 1m
    input_series:
      - { series: 'up{job="edge",instance="bff-1"}', values: '1 1 0+0x38' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-1",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_warnings{job="edge",instance="bff-1"}', values: '0 0 stale' }
      - { series: 'up{job="edge",instance="bff-2"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-2",group="mobile"}', values: '1+0x40' }
      - { series: 'glbp_warnings{job="edge",instance="bff-2"}', values: '0+0x40' }
    alert_rule_test:
      - eval_time: 30m
        alertname: GlbpNoAgent
        exp_alerts:
          - exp_labels: { severity: critical, group: web }
            exp_annotations: { summary: "web: no agent can be scraped; gateway health is unknown", runbook: "runbook.md#glbpnoagent" }
  - name: one agent and an unrelated exporter die
    interval: 1m
    input_series:
      - { series: 'up{job="edge",instance="bff-1"}', values: '1 1 0+0x38' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-1",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_warnings{job="edge",instance="bff-1"}', values: '0 0 stale' }
      - { series: 'up{job="edge",instance="bff-2"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-2",group="web"}', values: '1+0x40' }
      - { series: 'glbp_warnings{job="edge",instance="bff-2"}', values: '0+0x40' }
      - { series: 'up{job="node",instance="bff-1"}', values: '0+0x40' }
    alert_rule_test:
      - { eval_time: 30m, alertname: GlbpNoAgent }
      - eval_time: 30m
        alertname: GlbpAgentDown
        exp_alerts:
          - exp_labels: { severity: warning, job: edge, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the agent cannot be scraped", runbook: "runbook.md#glbpagentdown" }
  - name: service discovery drops all agents
    interval: 1m
    input_series:
      - { series: 'up{job="edge",instance="bff-1"}', values: '1 1 stale' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-1",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_warnings{job="edge",instance="bff-1"}', values: '0 0 stale' }
    alert_rule_test:
      - eval_time: 30m
        alertname: GlbpNoAgent
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "glbpd: no agent can be scraped; gateway health is unknown", runbook: "runbook.md#glbpnoagent" }
  - name: a group is decommissioned
    interval: 1m
    input_series:
      - { series: 'up{job="edge",instance="bff-1"}', values: '1 1 stale' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-1",group="web"}', values: '1 1 stale' }
      - { series: 'glbp_warnings{job="edge",instance="bff-1"}', values: '0 0 stale' }
      - { series: 'up{job="edge",instance="bff-2"}', values: '1+0x40' }
      - { series: 'glbp_is_avg{job="edge",instance="bff-2",group="mobile"}', values: '1+0x40' }
      - { series: 'glbp_warnings{job="edge",instance="bff-2"}', values: '0+0x40' }
    alert_rule_test:
      - { eval_time: 30m, alertname: GlbpNoAgent }
      - { eval_time: 30m, alertname: GlbpAgentDown }
  - name: an agent never started
    interval: 1m
    input_series:
      - { series: 'up{job="glbpd",instance="bff-1"}', values: '0+0x40' }
    alert_rule_test:
      - eval_time: 30m
        alertname: GlbpNoAgent
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "glbpd: no agent can be scraped; gateway health is unknown", runbook: "runbook.md#glbpnoagent" }
      - eval_time: 30m
        alertname: GlbpAgentDown
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: bff-1 }
            exp_annotations: { summary: "bff-1: the agent cannot be scraped", runbook: "runbook.md#glbpagentdown" }
