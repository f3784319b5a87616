groups:
- name: controllers
  rules:
  - alert: MetapilotTenantsWithoutShard
    expr: >-
      max by (program) (metapilot_shard_fleet_tenants)
      - sum by (program) (max by (program, shard) (metapilot_shard_tenants)) > 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No shard of the {{ $labels.program }} acts for {{ $value }} tenant(s).
      description: Their label metapilot.io/shard names no shard, or their shard has no leader. Run metapilot doctor.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantswithoutshard
  - alert: MetapilotDefaultShardDown
    expr: >-
      count by (program) (metapilot_shard_tenants{shard=~"metapilot.io/shard=.+"})
      unless count by (program) (metapilot_shard_tenants{shard!~"metapilot.io/shard=.+"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The default shard of the {{ $labels.program }} has no leader, or is not being scraped.
      description: Other shards are running, but work for the whole fleet and for objects without a tenant has stopped.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotdefaultsharddown
  # Resident memory would not do: garbage fills it up to the soft limit.
  - alert: MetapilotControllerMemoryHigh
    expr: >-
      max by (job) (
        (go_gc_heap_live_bytes{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}
          + go_memory_classes_heap_stacks_bytes)
        / go_gc_gomemlimit_bytes
      ) > 0.7
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.job }} needs {{ $value | humanizePercentage }} of its soft memory limit.'
      description: Near the limit, garbage collection slows it down, and then it is OOM-killed. Raise its memory.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollermemoryhigh
  # Scheduling latency reveals a small CPU limit or a busy node, of which GOMAXPROCS says nothing.
  - alert: MetapilotControllerCPUHigh
    expr: >-
      max by (job) (
        rate(process_cpu_seconds_total{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}[10m])
        / go_sched_gomaxprocs_threads
      ) > 0.7
      or max by (job) (histogram_quantile(0.9,
        rate(go_sched_latencies_seconds_bucket{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}[10m])
      )) > 0.02
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: '{{ $labels.job }} is running out of CPU.'
      description: For 30 minutes it has used over 70% of its cores, or its goroutines have waited for one.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollercpuhigh
