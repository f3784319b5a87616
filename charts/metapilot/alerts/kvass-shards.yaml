groups:
- name: kvass-shards
  rules:
  - alert: KvassShardStorageFailing
    expr: >-
      sum by (pod) (increase(prometheus_tsdb_wal_writes_failed_total{job="metapilot-shards"}[15m])) > 0
      or sum by (pod) (increase(prometheus_tsdb_compactions_failed_total{job="metapilot-shards"}[15m])) > 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: >-
        Shard {{ $labels.pod }} cannot write to its volume.
      description: WAL writes or compactions are failing. The volume may be full.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardstoragefailing
  - alert: KvassShardRemoteWriteFailing
    expr: >-
      sum by (pod) (rate(prometheus_remote_storage_samples_failed_total{job="metapilot-shards"}[5m])) > 0
      or sum by (pod) (rate(prometheus_remote_storage_samples_retried_total{job="metapilot-shards"}[5m])) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        Remote write of shard {{ $labels.pod }} is failing.
      description: Samples have been rejected or retried for 15 minutes.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardremotewritefailing
