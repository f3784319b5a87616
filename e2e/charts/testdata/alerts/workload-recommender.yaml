rule_files: [../../../../charts/metapilot/alerts/workload-recommender.yaml]
evaluation_interval: 1m
tests:
- name: one of two works, until it has no sources any more, and then not at all
  interval: 1m
  input_series:
  - {series: 'metapilot_recommender_pass_seconds_count{pod="leads"}', values: '0+1x60 60x60'}
  - {series: 'metapilot_recommender_pass_seconds_count{pod="waits"}', values: '0x120'}
  - {series: 'metapilot_recommender_samples_total{source="metrics-server", fault="None"}', values: '0+9x30 270x90'}
  - {series: 'metapilot_recommender_samples_total{source="metrics-server", fault="Old"}', values: '0+9x120'}
  alert_rule_test:
  - {alertname: MetapilotRecommenderSilent, eval_time: 60m, exp_alerts: []}
  - {alertname: MetapilotRecommenderBlind, eval_time: 30m, exp_alerts: []}
  - alertname: MetapilotRecommenderBlind
    eval_time: 58m
    exp_alerts:
    - &blind
      exp_labels: {severity: warning}
      exp_annotations: &blindText
        summary: The workload-recommender is running but receives no valid usage samples.
        description: Its sources return errors, no data or invalid data. Stale WorkloadProfiles block scale-down.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommenderblind
  - {alertname: MetapilotRecommenderBlind, eval_time: 90m, exp_alerts: []}
  - alertname: MetapilotRecommenderSilent
    eval_time: 90m
    exp_alerts:
    - &silent
      exp_labels: {severity: warning}
      exp_annotations: &silentText
        summary: The workload-recommender has not collected usage for 10 minutes.
        description: >-
          It is down, stuck or not being scraped. Stale WorkloadProfiles block scale-down; scale-up for OOM kills and
          utilization continues.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommendersilent
- name: every tenant hibernates, until one wakes
  interval: 1m
  input_series:
  - {series: 'metapilot_recommender_pass_seconds_count', values: '0+1x90'}
  - {series: 'metapilot_tenant_hibernated{name="a"}', values: '1x90'}
  - {series: 'metapilot_tenant_ready{name="b"}', values: '_x45 1x45'}
  alert_rule_test:
  - {alertname: MetapilotRecommenderBlind, eval_time: 40m, exp_alerts: []}
  - {alertname: MetapilotRecommenderBlind, eval_time: 70m, exp_alerts: [*blind]}
- name: it is not there
  interval: 1m
  input_series: []
  alert_rule_test:
  - {alertname: MetapilotRecommenderSilent, eval_time: 10m, exp_alerts: [*silent]}
- name: one shard works, one is stuck, one gets no samples, and one has no tenants
  interval: 1m
  input_series:
  - {series: 'metapilot_recommender_pass_seconds_count{job="works"}', values: '0+1x40'}
  - {series: 'metapilot_recommender_pass_seconds_count{job="stuck"}', values: '5x40'}
  - {series: 'metapilot_recommender_pass_seconds_count{job="blind"}', values: '0+1x40'}
  - {series: 'metapilot_recommender_pass_seconds_count{job="empty"}', values: '0+1x40'}
  - {series: 'metapilot_recommender_samples_total{job="works", fault="None"}', values: '0+9x40'}
  - {series: 'metapilot_shard_tenants{job="blind"}', values: '3x40'}
  - {series: 'metapilot_shard_tenants{job="empty"}', values: '0x40'}
  alert_rule_test:
  - {alertname: MetapilotRecommenderSilent, eval_time: 30m, exp_alerts: [{exp_labels: {severity: warning, job: stuck}, exp_annotations: *silentText}]}
  - {alertname: MetapilotRecommenderBlind, eval_time: 30m, exp_alerts: [{exp_labels: {severity: warning, job: blind}, exp_annotations: *blindText}]}
