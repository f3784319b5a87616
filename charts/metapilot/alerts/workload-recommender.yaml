groups:
- name: workload-recommender
  rules:
  - alert: MetapilotRecommenderSilent
    expr: >-
      sum(increase(metapilot_recommender_pass_seconds_count[10m])) == 0
      or absent(metapilot_recommender_pass_seconds_count)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The workload-recommender has not looked at usage for ten minutes.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommendersilent
  - alert: MetapilotRecommenderBlind
    expr: >-
      sum(increase(metapilot_recommender_pass_seconds_count[10m])) > 0
      unless sum(increase(metapilot_recommender_samples_total{fault="None"}[10m])) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The workload-recommender looks for usage and gets no sample that it can use.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommenderblind
