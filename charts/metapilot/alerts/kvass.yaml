groups:
- name: kvass
  rules:
  - alert: KvassNoLeader
    expr: >-
      sum(metapilot_kvass_leader) == 0
      or absent(metapilot_kvass_leader)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: No kvass coordinator is the leader.
      description: >-
        Shards keep scraping their targets, but new targets and those of a failed shard are not assigned.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
  - alert: KvassTargetsUncovered
    expr: >-
      metapilot_kvass_targets{stage="uncovered"} > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: >-
        Targets not assigned to any shard: {{ $value }}.
      description: Some targets have been unassigned for 5 minutes. Their metrics are not being collected.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
  - alert: KvassTargetsNotConfirmed
    expr: >-
      sum by (instance) (metapilot_kvass_targets{stage=~"planned|ordered"}) > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: >-
        Assigned targets that their shards have not scraped yet: {{ $value }}.
      description: >-
        Some assignments have been unconfirmed for 10 minutes. A moving target is still scraped by its old shard; a
        new one is not scraped.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
  - alert: KvassShardsLost
    expr: >-
      metapilot_kvass_shards{state="lost"} > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: >-
        Shards that do not respond to the coordinator: {{ $value }}.
      description: Their targets are reassigned to other shards, as far as capacity allows.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
  - alert: KvassJobNotDiscovered
    expr: >-
      metapilot_kvass_job_undiscovered == 1
      and on (instance) metapilot_kvass_leader == 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: >-
        Targets of job {{ $labels.scrape_job }} cannot be discovered: {{ $labels.reason }}.
      description: The job's service discovery is unsupported or has not responded. Its new targets are not scraped.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassjobnotdiscovered
  - alert: KvassDiscoveryFailing
    # Consul, DNS, file and Kubernetes discovery count their failures without naming the job.
    expr: >-
      (sum by (instance, mechanism, config) (increase(prometheus_sd_refresh_failures_total[10m]))
      or label_replace(sum by (instance) (increase(prometheus_sd_consul_rpc_failures_total[10m])), "mechanism", "consul", "", "")
      or label_replace(sum by (instance) (increase(prometheus_sd_dns_lookup_failures_total[10m])), "mechanism", "dns", "", "")
      or label_replace(sum by (instance) (increase(prometheus_sd_file_read_errors_total[10m])), "mechanism", "file", "", "")
      or label_replace(sum by (instance) (increase(prometheus_sd_kubernetes_failures_total[10m])), "mechanism", "kubernetes", "", "")
      or label_replace(sum by (instance) (increase(metapilot_kvass_pod_watch_failures_total[10m])), "mechanism", "tenants", "", "")
      ) > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        Service discovery {{ $labels.mechanism }} keeps failing{{ with $labels.config }} for job {{ . }}{{ end }}.
      description: Known targets are still scraped, but changes to them are missed.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassdiscoveryfailing
  - alert: KvassConfigInvalid
    expr: >-
      metapilot_kvass_config_errors > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: >-
        A Prometheus configuration is invalid or was rejected ({{ $labels.source }}).
      description: The last good version is in use. Other tenants are still added and removed.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassconfiginvalid
  - alert: KvassShardOverCapacity
    expr: >-
      metapilot_kvass_shard_load_ratio > 1.1
      and on (instance) metapilot_kvass_leader == 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: >-
        Shard {{ $labels.shard }} is over its capacity.
      description: It has been more than 10% over for 30 minutes, and may run out of memory.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardovercapacity
  - alert: KvassTargetsOverLimit
    expr: >-
      metapilot_kvass_targets_down{reason="Limit"} > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: >-
        Targets that exceed their sample or size limit: {{ $value }}.
      description: Their scrapes fail, and none of their series is stored.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsoverlimit
  - alert: KvassTargetsIsolated
    expr: >-
      metapilot_kvass_targets_isolated > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: >-
        Targets that are isolated because two shards crashed with them: {{ $value }}.
      description: They stay on the second shard, and are not scraped while it is down.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsisolated
