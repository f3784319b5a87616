groups:
- name: cluster-scaler
  rules:
  - alert: MetapilotScalerDown
    expr: absent(controller_runtime_reconcile_total{controller="clusterscaler"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No cluster-scaler is scraped. A tenant that is OOM-killed stays at its size.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotscalerdown
  - alert: MetapilotGrowthHeld
    expr: metapilot_scaler_held{guard!~"cause|tolerance|hpa"} == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.component }} of {{ $labels.namespace }}/{{ $labels.name }} needs more than it has, and guard {{ $labels.guard }} holds it.'
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotgrowthheld
  - alert: MetapilotOOMKillsRepeat
    expr: sum by (component) (increase(metapilot_scaler_oom_kills_total[30m])) > 5
    for: 0m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.component }} was OOM-killed {{ $value | humanize }} times within half an hour.'
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoomkillsrepeat
  - alert: MetapilotFleetStopped
    expr: metapilot_scaler_fleet_stopped == 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Many tenants fail their probe, or of most nobody knows. Nothing is made smaller.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetstopped
  - alert: MetapilotFleetDownsStopped
    expr: metapilot_scaler_fleet_downs_stopped == 1
    for: 1h
    labels:
      severity: info
    annotations:
      summary: Nothing shrinks in group {{ $labels.group }}, because too many steps down were taken back.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetdownsstopped
