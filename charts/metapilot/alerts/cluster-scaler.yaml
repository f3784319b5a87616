groups:
- name: cluster-scaler
  rules:
  - alert: MetapilotScalerDown
    expr: absent(controller_runtime_reconcile_total{controller="clusterscaler"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The cluster-scaler is down or not being scraped.
      description: >-
        No cluster-scaler metrics for 5 minutes. While it is down, OOM-killed components are not scaled up.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotscalerdown
  - alert: MetapilotGrowthHeld
    expr: metapilot_scaler_held{guard!~"cause|tolerance|hpa"} == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: >-
        Scale-up of {{ $labels.component }} in {{ $labels.namespace }}/{{ $labels.name }} is blocked by guard
        {{ $labels.guard }}.
      description: >-
        The scale-up has been blocked for 10 minutes. Run metapilot -n {{ $labels.namespace }} explain
        {{ $labels.name }} for the reason.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotgrowthheld
  - alert: MetapilotOOMKillsRepeat
    expr: sum by (component) (increase(metapilot_scaler_oom_kills_total[30m])) > 5
    for: 0m
    labels:
      severity: warning
    annotations:
      summary: >-
        {{ $labels.component }} was OOM-killed {{ $value | humanize }} times in the last 30 minutes.
      description: >-
        The count covers all tenants. Either many tenants are affected, or one cannot be scaled up far enough.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoomkillsrepeat
  - alert: MetapilotFleetStopped
    expr: metapilot_scaler_fleet_stopped == 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Scale-down is suspended fleet-wide because tenant API probes are failing or have no result.
      description: >-
        Probes failed for at least 10% of tenants (two or more), or over half have no probe result. Scale-up
        continues. With shards, this concerns only the one that the label job names.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetstopped
  - alert: MetapilotFleetDownsStopped
    expr: metapilot_scaler_fleet_downs_stopped == 1
    for: 1h
    labels:
      severity: info
    annotations:
      summary: Scale-down is suspended in group {{ $labels.group }} after too many rollbacks.
      description: >-
        The rollback budget (regrets) has been exceeded for an hour. Group * is the whole fleet. Scale-up continues.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetdownsstopped
