groups:
- name: workload-recommender
  rules:
  - alert: MetapilotRecommenderSilent
    expr: >-
      sum by (job) (increase(metapilot_recommender_pass_seconds_count[10m])) == 0
      or absent(metapilot_recommender_pass_seconds_count)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The workload-recommender has not collected usage for 10 minutes.
      description: >-
        It is down, stuck or not being scraped. Stale WorkloadProfiles block scale-down; scale-up for OOM kills and
        utilization continues.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommendersilent
  - alert: MetapilotRecommenderBlind
    expr: >-
      sum by (job) (increase(metapilot_recommender_pass_seconds_count[10m])) > 0
      unless sum by (job) (increase(metapilot_recommender_samples_total{fault="None"}[10m])) > 0
      unless max by (job) (metapilot_shard_tenants) == 0
      unless on () (count(metapilot_tenant_hibernated) unless count(metapilot_tenant_ready))
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The workload-recommender is running but receives no valid usage samples.
      description: Its sources return errors, no data or invalid data. Stale WorkloadProfiles block scale-down.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommenderblind
