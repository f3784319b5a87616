rule_files: [../../../../charts/metapilot/alerts/cluster-scaler.yaml]
evaluation_interval: 1m
tests:
- name: a tenant at its bounds is killed again and again
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{controller="clusterscaler", result="success"}', values: '0+1x60'}
  - {series: 'metapilot_scaler_held{namespace="fleet", name="full", component="etcd", guard="bounds"}', values: '1x60'}
  - {series: 'metapilot_scaler_held{namespace="fleet", name="flooded", component="kube-apiserver", guard="cause"}', values: '1x60'}
  - {series: 'metapilot_scaler_oom_kills_total{component="etcd"}', values: '0x20 1+1x39'}
  - {series: 'metapilot_scaler_oom_kills_total{component="kube-apiserver"}', values: '0x20 3x40'}
  - {series: 'metapilot_scaler_fleet_stopped', values: '1x8 0x52'}
  - {series: 'metapilot_scaler_fleet_downs_stopped{group="*"}', values: '0x60'}
  alert_rule_test:
  - {alertname: MetapilotScalerDown, eval_time: 60m, exp_alerts: []}
  - {alertname: MetapilotFleetStopped, eval_time: 15m, exp_alerts: []}
  - {alertname: MetapilotFleetDownsStopped, eval_time: 60m, exp_alerts: []}
  - alertname: MetapilotGrowthHeld
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: full, component: etcd, guard: bounds}
      exp_annotations:
        summary: Scale-up of etcd in fleet/full is blocked by guard bounds.
        description: >-
          The scale-up has been blocked for 10 minutes. Run metapilot -n fleet explain full for the reason.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotgrowthheld
  - {alertname: MetapilotOOMKillsRepeat, eval_time: 23m, exp_alerts: []}
  - alertname: MetapilotOOMKillsRepeat
    eval_time: 60m
    exp_alerts:
    - exp_labels: {severity: warning, component: etcd}
      exp_annotations:
        summary: etcd was OOM-killed 30 times in the last 30 minutes.
        description: >-
          The count covers all tenants. Either many tenants are affected, or one cannot be scaled up far enough.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoomkillsrepeat
- name: the fleet stands still, and then the scaler is gone
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{controller="clusterscaler", result="success"}', values: '0+1x90 stale'}
  - {series: 'metapilot_scaler_fleet_stopped', values: '1x90 stale'}
  - {series: 'metapilot_scaler_fleet_downs_stopped{group="gold"}', values: '1x90 stale'}
  alert_rule_test:
  - alertname: MetapilotFleetStopped
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: Scale-down is suspended fleet-wide because tenant API probes are failing or have no result.
        description: >-
          Probes failed for at least 10% of tenants (two or more), or over half have no probe result. Scale-up
          continues. With shards, this concerns only the one that the label job names.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetstopped
  - alertname: MetapilotFleetDownsStopped
    eval_time: 80m
    exp_alerts:
    - exp_labels: {severity: info, group: gold}
      exp_annotations:
        summary: Scale-down is suspended in group gold after too many rollbacks.
        description: >-
          The rollback budget (regrets) has been exceeded for an hour. Group * is the whole fleet. Scale-up continues.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetdownsstopped
  - alertname: MetapilotScalerDown
    eval_time: 100m
    exp_alerts:
    - exp_labels: {severity: critical, controller: clusterscaler}
      exp_annotations:
        summary: The cluster-scaler is down or not being scraped.
        description: >-
          No cluster-scaler metrics for 5 minutes. While it is down, OOM-killed components are not scaled up.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotscalerdown
