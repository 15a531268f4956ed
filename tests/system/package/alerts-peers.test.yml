# Which host the alerts name when hellos are missing. A dead host has no series.
rule_files: [ ../../../deploy/install/alerts.yml ]
evaluation_interval: 15s
tests:
  - name: the firewall of one host of three drops incoming UDP
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-3"}', values: '1+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-2",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-2",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-2",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-3"}', values: '1+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-3",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-3",node="bff-3"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-3",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-3",group="web",node="bff-1"}', values: '0+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-3",group="web",node="bff-2"}', values: '0+0x9' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpAgentDeaf
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: host-3, group: web }
            exp_annotations: { summary: "web: host-3 receives no hellos, although its peers are running; check its firewall and keys", runbook: "runbook.md#glbpagentdeaf" }
      - { eval_time: 5m, alertname: GlbpAgentSilent }
  - name: the firewall of one host of two drops incoming UDP
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-2",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-2",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-2",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-1"}', values: '0+0x9' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpAgentDeaf
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: host-2, group: web }
            exp_annotations: { summary: "web: host-2 receives no hellos, although its peers are running; check its firewall and keys", runbook: "runbook.md#glbpagentdeaf" }
      - { eval_time: 5m, alertname: GlbpAgentSilent }
  - name: one host of three neither sends nor receives hellos
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-3"}', values: '0+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-2",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-2",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-2",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-3"}', values: '0+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-3",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-3",node="bff-3"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-3",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-3",group="web",node="bff-1"}', values: '0+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-3",group="web",node="bff-2"}', values: '0+0x9' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpAgentDeaf
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: host-3, group: web }
            exp_annotations: { summary: "web: host-3 receives no hellos, although its peers are running; check its firewall and keys", runbook: "runbook.md#glbpagentdeaf" }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-3 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-3", runbook: "runbook.md#glbpagentsilent" }
  - name: one host is deaf, and another is dead
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-3"}', values: '0+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="host-2",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-2",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-2",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-1"}', values: '0+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-2",group="web",node="bff-3"}', values: '0+0x9' }
    alert_rule_test:
      - eval_time: 5m
        alertname: GlbpAgentDeaf
        exp_alerts:
          - exp_labels: { severity: warning, job: glbpd, instance: host-2, group: web }
            exp_annotations: { summary: "web: host-2 receives no hellos, although its peers are running; check its firewall and keys", runbook: "runbook.md#glbpagentdeaf" }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-3 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-3", runbook: "runbook.md#glbpagentsilent" }
  - name: one host of two is dead
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '0+0x9' }
    alert_rule_test:
      - { eval_time: 5m, alertname: GlbpAgentDeaf }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-2 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-2", runbook: "runbook.md#glbpagentsilent" }
  - name: two hosts of three are dead
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '0+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-3"}', values: '0+0x9' }
    alert_rule_test:
      - { eval_time: 5m, alertname: GlbpAgentDeaf }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-2 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-2", runbook: "runbook.md#glbpagentsilent" }
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-3 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-3", runbook: "runbook.md#glbpagentsilent" }
  - name: a dead host has a namesake in another cluster
    interval: 1m
    input_series:
      - { series: 'glbp_is_avg{job="glbpd",instance="host-1",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="host-1",node="bff-1"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="host-1",glbp_cluster="shop"}', values: '1+0x9' }
      - { series: 'glbp_member_alive{job="glbpd",instance="host-1",group="web",node="bff-2"}', values: '0+0x9' }
      - { series: 'glbp_is_avg{job="glbpd",instance="blog-2",group="web"}', values: '0+0x9' }
      - { series: 'glbp_build_info{job="glbpd",instance="blog-2",node="bff-2"}', values: '1+0x9' }
      - { series: 'glbp_cluster_info{job="glbpd",instance="blog-2",glbp_cluster="blog"}', values: '1+0x9' }
    alert_rule_test:
      - { eval_time: 5m, alertname: GlbpAgentDeaf }
      - eval_time: 5m
        alertname: GlbpAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, glbp_cluster: shop, group: web, node: bff-2 }
            exp_annotations: { summary: "shop/web: peers receive no hellos from bff-2", runbook: "runbook.md#glbpagentsilent" }
