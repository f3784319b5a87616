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
