groups:
- name: tenants
  rules:
  - alert: MetapilotTenantAPIErrors
    expr: >-
      sum by (fleet, tenant) (rate(apiserver_request_total{tenant!="", code=~"5.."}[5m]))
      / sum by (fleet, tenant) (rate(apiserver_request_total{tenant!=""}[5m])) > 0.05
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: >-
        More than 5% of the API requests of tenant {{ $labels.fleet }}/{{ $labels.tenant }} fail.
      description: Its API servers have returned this share of 5xx responses for 10 minutes.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapierrors
  - alert: MetapilotTenantAPISlow
    expr: >-
      sum by (fleet, tenant) (rate(apiserver_flowcontrol_request_execution_seconds_bucket{tenant!="", type="regular", le=~"1|1.0"}[5m]))
      / sum by (fleet, tenant) (rate(apiserver_flowcontrol_request_execution_seconds_count{tenant!="", type="regular"}[5m])) < 0.95
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        More than 5% of the API requests of tenant {{ $labels.fleet }}/{{ $labels.tenant }} take over a second.
      description: This has lasted for 15 minutes. Watches and the time in queues are not counted.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapislow
  - alert: MetapilotTenantEtcdDiskSlow
    expr: >-
      sum by (fleet, tenant, pod) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{tenant!="", le="0.256"}[5m]))
      / sum by (fleet, tenant, pod) (rate(etcd_disk_wal_fsync_duration_seconds_count{tenant!=""}[5m])) < 0.99
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        The disk of {{ $labels.pod }} of tenant {{ $labels.fleet }}/{{ $labels.tenant }} is slow.
      description: More than 1% of its WAL syncs have taken over 256 ms for 15 minutes.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcddiskslow
  - alert: MetapilotTenantEtcdLeaderChanges
    expr: >-
      max by (fleet, tenant, job) (increase(etcd_server_leader_changes_seen_total{tenant!=""}[15m])) > 5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: >-
        The leader of {{ $labels.job }} of tenant {{ $labels.fleet }}/{{ $labels.tenant }} keeps changing.
      description: It has changed more than five times within 15 minutes. Writes stall during each election.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcdleaderchanges
  - alert: MetapilotTenantScrapeFailing
    expr: >-
      min by (fleet, tenant, job) (up{tenant!="", fleet!=""}) == 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        Scrapes of {{ $labels.job }} of tenant {{ $labels.fleet }}/{{ $labels.tenant }} are failing.
      description: At least one pod has had no metrics for 15 minutes, so its other alerts cannot fire.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantscrapefailing
  - alert: MetapilotTenantNotScraped
    expr: >-
      max by (fleet, tenant) (label_join(label_join(metapilot_tenant_ready, "fleet", "", "namespace"), "tenant", "", "name")) == 1
      unless on (fleet, tenant) up{job="kube-apiserver"}
      and on () count(max_over_time(up{job="kube-apiserver", tenant!=""}[1h]))
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        Tenant {{ $labels.fleet }}/{{ $labels.tenant }} is not scraped.
      description: It has been serving for 15 minutes, but no shard has its API servers as targets.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotscraped
