rule_files: [../../../../charts/metapilot/alerts/kvass-shards.yaml]
evaluation_interval: 1m
tests:
- name: failing writes of shards, but not of other servers
  interval: 1m
  input_series:
  - {series: 'prometheus_tsdb_wal_writes_failed_total{job="metapilot-shards", pod="p-0"}', values: '0+5x40'}
  - {series: 'prometheus_tsdb_compactions_failed_total{job="metapilot-shards", pod="p-1"}', values: '3x40'}
  - {series: 'prometheus_tsdb_wal_writes_failed_total{job="other", pod="x"}', values: '0+5x40'}
  alert_rule_test:
  - alertname: KvassShardStorageFailing
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: critical, pod: p-0}
      exp_annotations:
        summary: >-
          Shard p-0 cannot write to its volume.
        description: WAL writes or compactions are failing. The volume may be full.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardstoragefailing
- name: lasting failures of remote write
  interval: 1m
  input_series:
  - {series: 'prometheus_remote_storage_samples_retried_total{job="metapilot-shards", pod="p-0"}', values: '0+500x40'}
  - {series: 'prometheus_remote_storage_samples_failed_total{job="metapilot-shards", pod="p-1"}', values: '0x36 9x4'}
  alert_rule_test:
  - alertname: KvassShardRemoteWriteFailing
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, pod: p-0}
      exp_annotations:
        summary: >-
          Remote write of shard p-0 is failing.
        description: Samples have been rejected or retried for 15 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardremotewritefailing
