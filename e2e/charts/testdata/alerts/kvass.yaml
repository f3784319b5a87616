rule_files: [../../../../charts/metapilot/alerts/kvass.yaml]
evaluation_interval: 1m
tests:
- name: what the leader says counts, and nobody else
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x30 0x30'}
  - {series: 'metapilot_kvass_leader{instance="b"}', values: '0x60'}
  - {series: 'metapilot_kvass_targets{instance="a", stage="uncovered"}', values: '7x60'}
  - {series: 'metapilot_kvass_targets{instance="b", stage="uncovered"}', values: '9x60'}
  - {series: 'metapilot_kvass_targets{instance="a", stage="confirmed"}', values: '90x60'}
  - {series: 'metapilot_kvass_targets{instance="a", stage="planned"}', values: '0x17 3x5 0x36'}
  - {series: 'metapilot_kvass_targets{instance="a", stage="ordered"}', values: '0x23 3x36'}
  - {series: 'metapilot_kvass_shards{instance="a", state="lost"}', values: '0x10 1x50'}
  - {series: 'metapilot_kvass_shards{instance="a", state="present"}', values: '3x60'}
  alert_rule_test:
  - {alertname: KvassNoLeader, eval_time: 30m, exp_alerts: []}
  - {alertname: KvassShardsLost, eval_time: 10m, exp_alerts: []}
  - alertname: KvassTargetsUncovered
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, instance: a, stage: uncovered}
      exp_annotations:
        summary: >-
          Targets not assigned to any shard: 7.
        description: Some targets have been unassigned for 5 minutes. Their metrics are not being collected.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
  - {alertname: KvassTargetsNotConfirmed, eval_time: 20m, exp_alerts: []}
  - alertname: KvassTargetsNotConfirmed
    eval_time: 29m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a}
      exp_annotations:
        summary: >-
          Assigned targets that their shards have not scraped yet: 3.
        description: >-
          Some assignments have been unconfirmed for 10 minutes. A moving target is still scraped by its old shard; a
          new one is not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
  - alertname: KvassShardsLost
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a, state: lost}
      exp_annotations:
        summary: >-
          Shards that do not respond to the coordinator: 1.
        description: Their targets are reassigned to other shards, as far as capacity allows.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
  - alertname: KvassNoLeader
    eval_time: 40m
    exp_alerts:
    - &none
      exp_labels: {severity: warning}
      exp_annotations:
        summary: No kvass coordinator is the leader.
        description: >-
          Shards keep scraping their targets, but new targets and those of a failed shard are not assigned.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
- name: there is no coordinator
  interval: 1m
  input_series: []
  alert_rule_test:
  - {alertname: KvassNoLeader, eval_time: 10m, exp_alerts: [*none]}
- name: service discovery fails on the leader
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x60'}
  - {series: 'metapilot_kvass_leader{instance="b"}', values: '0x60'}
  - {series: 'metapilot_kvass_job_undiscovered{instance="a", scrape_job="vms", reason="NoResponse"}', values: '1x60'}
  - {series: 'metapilot_kvass_job_undiscovered{instance="b", scrape_job="vms", reason="NoResponse"}', values: '1x60'}
  - {series: 'metapilot_kvass_job_undiscovered{instance="a", scrape_job="slow", reason="NoResponse"}', values: '1x3 stale'}
  - {series: 'prometheus_sd_refresh_failures_total{instance="a", mechanism="ec2", config="vms"}', values: '0+1x60'}
  - {series: 'prometheus_sd_refresh_failures_total{instance="b", mechanism="ec2", config="vms"}', values: '0+1x60'}
  - {series: 'prometheus_sd_refresh_failures_total{instance="a", mechanism="http", config="once"}', values: '0x3 1x56'}
  - {series: 'prometheus_sd_refresh_failures_total{instance="a", mechanism="dns", config="names"}', values: '0x60'}
  - {series: 'prometheus_sd_dns_lookup_failures_total{instance="a"}', values: '0+2x60'}
  - {series: 'prometheus_sd_kubernetes_failures_total{instance="a"}', values: '0x60'}
  alert_rule_test:
  - {alertname: KvassJobNotDiscovered, eval_time: 9m, exp_alerts: []}
  - alertname: KvassJobNotDiscovered
    eval_time: 11m
    exp_alerts:
    - exp_labels: {severity: critical, instance: a, scrape_job: vms, reason: NoResponse}
      exp_annotations:
        summary: "Targets of job vms cannot be discovered: NoResponse."
        description: The job's service discovery is unsupported or has not responded. Its new targets are not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassjobnotdiscovered
  - alertname: KvassDiscoveryFailing
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a, mechanism: ec2, config: vms}
      exp_annotations:
        summary: Service discovery ec2 keeps failing for job vms.
        description: Known targets are still scraped, but changes to them are missed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassdiscoveryfailing
    - exp_labels: {severity: warning, instance: a, mechanism: dns}
      exp_annotations:
        summary: Service discovery dns keeps failing.
        description: Known targets are still scraped, but changes to them are missed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassdiscoveryfailing
- name: an invalid configuration
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x40'}
  - {series: 'metapilot_kvass_config_errors{instance="a", source="main"}', values: '1x40'}
  - {series: 'metapilot_kvass_config_errors{instance="a", source="shard"}', values: '0x37 1x3'}
  alert_rule_test:
  - alertname: KvassConfigInvalid
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a, source: main}
      exp_annotations:
        summary: >-
          A Prometheus configuration is invalid or was rejected (main).
        description: The last good version is in use. Other tenants are still added and removed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassconfiginvalid
- name: a full shard is not over capacity
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x40'}
  - {series: 'metapilot_kvass_shard_load_ratio{instance="a", shard="p-0"}', values: '1.3x40'}
  - {series: 'metapilot_kvass_shard_load_ratio{instance="a", shard="p-1"}', values: '1x40'}
  alert_rule_test:
  - alertname: KvassShardOverCapacity
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a, shard: p-0}
      exp_annotations:
        summary: >-
          Shard p-0 is over its capacity.
        description: It has been more than 10% over for 30 minutes, and may run out of memory.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardovercapacity
- name: targets over their limit
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x40'}
  - {series: 'metapilot_kvass_targets_down{instance="a", reason="Limit"}', values: '2x40'}
  - {series: 'metapilot_kvass_targets_down{instance="a", reason="Other"}', values: '5x40'}
  alert_rule_test:
  - alertname: KvassTargetsOverLimit
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, instance: a, reason: Limit}
      exp_annotations:
        summary: >-
          Targets that exceed their sample or size limit: 2.
        description: Their scrapes fail, and none of their series is stored.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsoverlimit
- name: isolated targets
  interval: 1m
  input_series:
  - {series: 'metapilot_kvass_leader{instance="a"}', values: '1x40'}
  - {series: 'metapilot_kvass_targets_isolated{instance="a"}', values: '1x40'}
  - {series: 'metapilot_kvass_targets_isolated{instance="standby"}', values: '1x40'}
  alert_rule_test:
  - alertname: KvassTargetsIsolated
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: critical, instance: a}
      exp_annotations:
        summary: >-
          Targets that are isolated because two shards crashed with them: 1.
        description: They stay on the second shard, and are not scraped while it is down.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsisolated
