rule_files: [../../../../charts/metapilot/alerts/controllers.yaml]
evaluation_interval: 1m
tests:
- name: a tenant moves, then one gets a wrong label, while a shard is scraped twice
  interval: 1m
  input_series:
  - {series: 'metapilot_shard_fleet_tenants{program="cluster-scaler", shard="!metapilot.io/shard"}', values: '10x40'}
  - {series: 'metapilot_shard_fleet_tenants{program="cluster-scaler", shard="metapilot.io/shard=a"}', values: '10x40'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="!metapilot.io/shard"}', values: '6x4 5x14 4x20'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="metapilot.io/shard=a", instance="one"}', values: '4x7 5x32'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="metapilot.io/shard=a", instance="two"}', values: '4x7 5x32'}
  alert_rule_test:
  - {alertname: MetapilotTenantsWithoutShard, eval_time: 7m, exp_alerts: []}
  - {alertname: MetapilotTenantsWithoutShard, eval_time: 15m, exp_alerts: []}
  - alertname: MetapilotTenantsWithoutShard
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: critical, program: cluster-scaler}
      exp_annotations:
        summary: No shard of the cluster-scaler acts for 1 tenant(s).
        description: Their label metapilot.io/shard names no shard, or their shard has no leader. Run metapilot doctor.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantswithoutshard
  - {alertname: MetapilotDefaultShardDown, eval_time: 30m, exp_alerts: []}
- name: a shard loses its leader
  interval: 1m
  input_series:
  - {series: 'metapilot_shard_fleet_tenants{program="cluster-scaler", shard="!metapilot.io/shard"}', values: '10x30'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="!metapilot.io/shard"}', values: '6x30'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="metapilot.io/shard=a"}', values: '4x10 stale'}
  alert_rule_test:
  - alertname: MetapilotTenantsWithoutShard
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, program: cluster-scaler}
      exp_annotations:
        summary: No shard of the cluster-scaler acts for 4 tenant(s).
        description: Their label metapilot.io/shard names no shard, or their shard has no leader. Run metapilot doctor.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantswithoutshard
- name: a default shard without tenants loses its leader
  interval: 1m
  input_series:
  - {series: 'metapilot_shard_fleet_tenants{program="cluster-scaler", shard="metapilot.io/shard=a"}', values: '10x30'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="metapilot.io/shard=a"}', values: '10x30'}
  - {series: 'metapilot_shard_tenants{program="cluster-scaler", shard="!metapilot.io/shard"}', values: '0x10 stale'}
  alert_rule_test:
  - {alertname: MetapilotTenantsWithoutShard, eval_time: 20m, exp_alerts: []}
  - alertname: MetapilotDefaultShardDown
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, program: cluster-scaler}
      exp_annotations:
        summary: The default shard of the cluster-scaler has no leader, or is not being scraped.
        description: Other shards are running, but work for the whole fleet and for objects without a tenant has stopped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotdefaultsharddown
- name: memory grows in one shard, in a controller without a limit, and in another application
  interval: 1m
  input_series:
  - {series: 'go_gc_heap_live_bytes{job="master-operator-shard-a"}', values: '500x20 700x60'}
  - {series: 'go_memory_classes_heap_stacks_bytes{job="master-operator-shard-a"}', values: '50x80'}
  - {series: 'go_gc_gomemlimit_bytes{job="master-operator-shard-a"}', values: '1000x80'}
  - {series: 'go_gc_heap_live_bytes{job="cluster-scaler"}', values: '900x80'}
  - {series: 'go_memory_classes_heap_stacks_bytes{job="cluster-scaler"}', values: '50x80'}
  - {series: 'go_gc_gomemlimit_bytes{job="cluster-scaler"}', values: '9e18x80'}
  - {series: 'go_gc_heap_live_bytes{job="other"}', values: '900x80'}
  - {series: 'go_memory_classes_heap_stacks_bytes{job="other"}', values: '50x80'}
  - {series: 'go_gc_gomemlimit_bytes{job="other"}', values: '1000x80'}
  alert_rule_test:
  - {alertname: MetapilotControllerMemoryHigh, eval_time: 45m, exp_alerts: []}
  - alertname: MetapilotControllerMemoryHigh
    eval_time: 60m
    exp_alerts:
    - exp_labels: {severity: warning, job: master-operator-shard-a}
      exp_annotations:
        summary: master-operator-shard-a needs 75% of its soft memory limit.
        description: Near the limit, garbage collection slows it down, and then it is OOM-killed. Raise its memory.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollermemoryhigh
- name: one controller uses its cores, one is throttled, and one has headroom
  interval: 1m
  input_series:
  - {series: 'process_cpu_seconds_total{job="master-operator"}', values: '0+100x60'}
  - {series: 'go_sched_gomaxprocs_threads{job="master-operator"}', values: '2x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="master-operator", le="0.01"}', values: '0+100x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="master-operator", le="0.117"}', values: '0+100x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="master-operator", le="+Inf"}', values: '0+100x60'}
  - {series: 'process_cpu_seconds_total{job="cluster-scaler"}', values: '0+10x60'}
  - {series: 'go_sched_gomaxprocs_threads{job="cluster-scaler"}', values: '2x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="cluster-scaler", le="0.01"}', values: '0+50x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="cluster-scaler", le="0.117"}', values: '0+100x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="cluster-scaler", le="+Inf"}', values: '0+100x60'}
  - {series: 'process_cpu_seconds_total{job="workload-recommender"}', values: '0+60x60'}
  - {series: 'go_sched_gomaxprocs_threads{job="workload-recommender"}', values: '2x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="workload-recommender", le="0.01"}', values: '0+99x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="workload-recommender", le="0.117"}', values: '0+100x60'}
  - {series: 'go_sched_latencies_seconds_bucket{job="workload-recommender", le="+Inf"}', values: '0+100x60'}
  alert_rule_test:
  - {alertname: MetapilotControllerCPUHigh, eval_time: 25m, exp_alerts: []}
  - alertname: MetapilotControllerCPUHigh
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: master-operator}
      exp_annotations:
        summary: master-operator is running out of CPU.
        description: For 30 minutes it has used over 70% of its cores, or its goroutines have waited for one.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollercpuhigh
    - exp_labels: {severity: warning, job: cluster-scaler}
      exp_annotations:
        summary: cluster-scaler is running out of CPU.
        description: For 30 minutes it has used over 70% of its cores, or its goroutines have waited for one.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollercpuhigh
