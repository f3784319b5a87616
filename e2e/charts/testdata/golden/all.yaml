---
# Probes of the kubelet are always let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
    from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
---
# Probes of the kubelet are always let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: kvass
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: web
    from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
---
# Probes of the kubelet are always let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
    from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
---
# Probes of the kubelet are always let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
    from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: monitoring
---
# One of several is always left, and one alone does not hold up a drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
---
# One of several is always left, and one alone does not hold up a drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
---
# One of several is always left, and one alone does not hold up a drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
---
# One of several is always left, and one alone does not hold up a drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
---
# Kubelets are asked with tokens of an account that may do nothing else, so that whoever takes the place of a kubelet gets nothing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-scaler-kubelets
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-scaler-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    grafana_dashboard: "1"
data:
  cluster-scaler.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the range that is shown.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_scaler_oom_kills_total[$__range])) or vector(0)","legendFormat":"","refId":"A"}],"title":"OOM kills","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the range that is shown; until the container runs with it.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":4},{"color":"red","value":10}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (increase(metapilot_scaler_reaction_seconds_bucket{source=\"oom\", until=\"effect\"}[$__range])))","legendFormat":"","refId":"A"}],"title":"From a kill to more memory, 99 %","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"metapilot explain says what would end it.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":9,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_held) or vector(0)","legendFormat":"","refId":"A"}],"title":"Changes that a guard holds","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":14,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_probe_failing)","legendFormat":"","refId":"A"}],"title":"Tenants that fail their probe","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"0 while many tenants do not answer, or of most nobody knows.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"green","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":19,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - max(metapilot_scaler_fleet_stopped)","legendFormat":"","refId":"A"}],"title":"The fleet may shrink","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Each has a ScalingRecord: metapilot records.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (decision) (increase(metapilot_scaler_decisions_total{dry_run=\"false\", decision!=\"Hold\"}[$__rate_interval]))","legendFormat":"{{decision}}","refId":"A"}],"title":"Sizes that were changed","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (component) (increase(metapilot_scaler_oom_kills_total[$__rate_interval]))","legendFormat":"{{component}}","refId":"A"}],"title":"OOM kills","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"decision: written down; effect: all containers run with it.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, source, until) (rate(metapilot_scaler_reaction_seconds_bucket[$__rate_interval])))","legendFormat":"{{source}}, {{until}}","refId":"A"}],"title":"From what was seen to the size, 99 %","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (decision) (increase(metapilot_scaler_decisions_total{dry_run=\"true\", decision!=\"Hold\"}[$__rate_interval]))","legendFormat":"{{decision}}","refId":"A"}],"title":"What a dry run would have changed","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"docs/reference/causes.md says what helps.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (cause) (metapilot_scaler_causes)","legendFormat":"{{cause}}","refId":"A"}],"title":"Causes of trouble","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (guard) (metapilot_scaler_held)","legendFormat":"{{guard}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (guard) (increase(metapilot_scaler_holds_total[$__rate_interval]))","legendFormat":"{{guard}}: new","refId":"B"}],"title":"Changes that are held, by guard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":28},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_probe_tenants)","legendFormat":"asked","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_probe_failing)","legendFormat":"failing","refId":"B"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_probe_unknown)","legendFormat":"unknown","refId":"C"}],"title":"Tenants, asked from outside","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In a second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":28},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (rate(metapilot_scaler_probes_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"}],"title":"Answers to probes","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"waiting for their turn, open, or stopped: metapilot downs.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":36},"id":14,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (state) (metapilot_scaler_fleet_candidates)","legendFormat":"{{state}}","refId":"A"}],"title":"Components that could be smaller","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Too much was taken back there; * is the whole fleet.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":36},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (group) (metapilot_scaler_fleet_downs_stopped)","legendFormat":"{{group}}","refId":"A"}],"title":"Groups in which nothing shrinks","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Of tenants' programs and kubelets, in a second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":44},"id":16,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source, result) (rate(metapilot_scaler_questions_total[$__rate_interval]))","legendFormat":"{{source}}: {{result}}","refId":"A"}],"title":"Questions for metrics","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":44},"id":17,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_scaler_events_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_events_waiting)","legendFormat":"waiting","refId":"B"}],"title":"Events for the operations centre","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"For nine of ten tenants it is less.","fieldConfig":{"defaults":{"min":0,"unit":"percent"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":52},"id":18,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (component, resource) (metapilot_scaler_fit_error_percent)","legendFormat":"{{component}}, {{resource}}","refId":"A"}],"title":"Error of what a cluster's scale tells","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":52},"id":19,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (component, resource) (metapilot_scaler_fit_tenants)","legendFormat":"{{component}}, {{resource}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_scaler_reports_total[$__rate_interval]))","legendFormat":"FleetReports: {{result}}","refId":"B"}],"title":"Tenants that this rests on, and reports","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Only words are left out: sizes, kills and tenants that fail are written at once.","fieldConfig":{"defaults":{"min":0},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":60},"id":20,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_scaler_words_late_total[$__rate_interval]))","legendFormat":"left","refId":"A"}],"title":"Statuses left as they were, because words of too many are new","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / scaling","uid":"metapilot-scaling"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvass-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    grafana_dashboard: "1"
data:
  kvass.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Nothing scrapes them; the status page says why.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_targets{stage=\"uncovered\"} and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Targets without a shard","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"They do not answer; others have their targets.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_shards{state=\"lost\"} and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Shards lost","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The status page has the text.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":8,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_notes and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Things to know","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"One has to.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"green","value":1},{"color":"red","value":2}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":12,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_leader)","legendFormat":"","refId":"A"}],"title":"Coordinators that lead","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Of the time of all targets in the range that is shown.","fieldConfig":{"defaults":{"decimals":3,"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":0.99},{"color":"green","value":0.999}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":4,"w":8,"x":16,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_kvass_target_seconds_total{stage=\"confirmed\"}[$__range])) / sum(increase(metapilot_kvass_target_seconds_total[$__range]))","legendFormat":"","refId":"A"}],"title":"Targets scraped where they should be","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Largest share of its caps; above 1 it is relieved.","fieldConfig":{"defaults":{"min":0,"unit":"percentunit"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_load_ratio and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Load of each shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"wanted is what the plan asks for.","fieldConfig":{"defaults":{"decimals":0,"min":0},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (state) (metapilot_kvass_shards and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{state}}","refId":"A"}],"title":"Shards","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Of the targets that it has.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_series and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Series of each shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In a shard's memory until Prometheus truncates it.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_debt_series and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Series that targets left behind","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"uncovered: no shard; planned: the order is not taken yet; ordered: not scraped yet.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (stage) (rate(metapilot_kvass_target_seconds_total{stage!=\"confirmed\"}[$__rate_interval]))","legendFormat":"{{stage}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(rate(metapilot_kvass_duplicate_target_seconds_total[$__rate_interval]))","legendFormat":"on two shards","refId":"B"}],"title":"Targets that are not scraped as planned","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Each time to another shard.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (reason) (increase(metapilot_kvass_moves_total[$__rate_interval]))","legendFormat":"{{reason}}","refId":"A"}],"title":"Targets that move, by reason","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":28},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_kvass_plan_duration_seconds_bucket[$__rate_interval])))","legendFormat":"median","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_kvass_plan_duration_seconds_bucket[$__rate_interval])))","legendFormat":"99 %","refId":"B"}],"title":"From a look at the shards to the orders","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":28},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (stage) (metapilot_kvass_targets and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{stage}}","refId":"A"}],"title":"Targets by stage","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot","prometheus"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-3h","to":"now"},"timezone":"browser","title":"Metapilot / kvass","uid":"metapilot-kvass"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: master-operator-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    grafana_dashboard: "1"
data:
  master-operator.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_tenant_ready)","legendFormat":"","refId":"A"}],"title":"Tenants","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"metapilot status says why.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_tenant_ready == 0) or vector(0)","legendFormat":"","refId":"A"}],"title":"Tenants that cannot be used","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Certificates are renewed when a third of their time is left.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":172800},{"color":"green","value":518400}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":9,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"min(metapilot_tenant_certificate_not_after_timestamp_seconds) - time()","legendFormat":"","refId":"A"}],"title":"First certificate to end","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Its quota is 2 GiB, unless the tenant has another (spec.etcd.extraArgs).","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1610612736},{"color":"red","value":1932735283}]},"unit":"bytes"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":14,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_tenant_etcd_database_bytes)","legendFormat":"","refId":"A"}],"title":"Largest database of an etcd","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Through tenants' own endpoints.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1},{"color":"red","value":5}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":19,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__range])))","legendFormat":"","refId":"A"}],"title":"Write, read and watch, 99 %","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (namespace) (metapilot_tenant_ready == bool 0)","legendFormat":"{{namespace}}","refId":"A"}],"title":"Tenants that cannot be used","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__rate_interval])))","legendFormat":"median","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__rate_interval])))","legendFormat":"99 %","refId":"B"}],"title":"Write, read and watch through tenants' own endpoints","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":0,"y":12},"id":8,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_tenant_ready == 0","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Tenants that cannot be used now","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Of each tenant's largest etcd member.","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":8,"y":12},"id":9,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, metapilot_tenant_etcd_database_bytes)","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Largest databases","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":16,"y":12},"id":10,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"bottomk(10, metapilot_tenant_certificate_not_after_timestamp_seconds - time())","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Certificates that end first","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In a second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":21},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (rate(controller_runtime_reconcile_total{controller=~\"tenantcluster.*\"}[$__rate_interval]))","legendFormat":"{{controller}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (rate(controller_runtime_reconcile_errors_total{controller=~\"tenantcluster.*\"}[$__rate_interval]))","legendFormat":"{{controller}}: failed","refId":"B"}],"title":"Looks of the master-operator at tenants","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":21},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (workqueue_depth{controller=~\"tenantcluster.*\"})","legendFormat":"{{controller}}","refId":"A"}],"title":"Tenants that wait for a look","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / tenants","uid":"metapilot-tenants"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: workload-recommender-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    grafana_dashboard: "1"
data:
  workload-recommender.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_recommender_profiles)","legendFormat":"","refId":"A"}],"title":"Workloads with a profile","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the range that is shown; the others have a fault.","fieldConfig":{"defaults":{"decimals":1,"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":0.9},{"color":"green","value":0.99}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":6,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_samples_total{fault=\"None\"}[$__range])) / sum(increase(metapilot_recommender_samples_total[$__range]))","legendFormat":"","refId":"A"}],"title":"Samples that count","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the range that is shown.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":12,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_ooms_total[$__range]))","legendFormat":"","refId":"A"}],"title":"Kills that were learned from","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the range that is shown. A restart forgets what is not written.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":18,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_checkpoint_saves_total{result!=\"saved\"}[$__range])) or vector(0)","legendFormat":"","refId":"A"}],"title":"Checkpoints that could not be written","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Asking the sources, and bringing all profiles up to date.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":5,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_recommender_pass_seconds_bucket[$__rate_interval])))","legendFormat":"median","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_recommender_pass_seconds_bucket[$__rate_interval])))","legendFormat":"99 %","refId":"B"}],"title":"Time of a pass","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In a second.","fieldConfig":{"defaults":{"min":0,"unit":"cps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source) (rate(metapilot_recommender_samples_total[$__rate_interval]))","legendFormat":"{{source}}","refId":"A"}],"title":"Samples by source","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In a second.","fieldConfig":{"defaults":{"min":0,"unit":"cps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source, fault) (rate(metapilot_recommender_samples_total{fault!=\"None\"}[$__rate_interval]))","legendFormat":"{{source}}: {{fault}}","refId":"A"}],"title":"Samples that do not count, by fault","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source) (increase(metapilot_recommender_source_faults_total[$__rate_interval]))","legendFormat":"{{source}}","refId":"A"}],"title":"Answers of sources that lacked something","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_recommender_checkpoint_saves_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"}],"title":"Checkpoints","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_ooms_total[$__rate_interval]))","legendFormat":"kills","refId":"A"}],"title":"Kills that were learned from","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / recommender","uid":"metapilot-recommender"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [metapilot.io], resources: [clusterscalers], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/status, scalingrecords/status, scalingpolicies/status], verbs: [get, update, patch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/finalizers], verbs: [update]}
- {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [get, list, watch, create, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles, scalingpolicies], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, patch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
# The certificates by which tenants are probed and metrics of their API servers are read, and nothing else of them.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler-probes, cluster-scaler], verbs: [get]}
# SystemOOM events of nodes tell a node-wide OOM from one at a container's limit.
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
# Sizes of tenants' pods are written by the master-operator, those of other workloads by whoever scales them. A RoleBinding gives this right in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-workloads
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-kubelets
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
---
# The certificates that may read metrics of tenants, and nothing else of them. Shards need this role, too.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass-tenants
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler], verbs: [list, watch]}
---
# What kubernetes_sd_configs look at.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [""], resources: [namespaces, nodes, pods, services, endpoints], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:master-operator
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters/status, tenantclusters/finalizers], verbs: [get, update, patch]}
- {apiGroups: [""], resources: [namespaces, services, configmaps, secrets], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete, deletecollection]}
# For dry runs of replacement pods, and for the preflight pod that tries a new image of etcd.
- {apiGroups: [""], resources: [pods], verbs: [create]}
- {apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [get, list, watch]}
# A StatefulSet reports refused pods only in events.
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles/status], verbs: [patch]}
- {apiGroups: [metapilot.io], resources: [workloadprofilecheckpoints], verbs: [get, list, create, update]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers/status], verbs: [patch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalercheckpoints], verbs: [get, create, update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:cluster-scaler
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:cluster-scaler
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:cluster-scaler-workloads
  labels:
    app.kubernetes.io/name: cluster-scaler-workloads
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:cluster-scaler-workloads
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:cluster-scaler-kubelets
  labels:
    app.kubernetes.io/name: cluster-scaler-kubelets
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:cluster-scaler-kubelets
subjects:
- kind: ServiceAccount
  name: cluster-scaler-kubelets
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:kvass-tenants
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:kvass-tenants
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:kvass
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:kvass
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:master-operator
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:master-operator
subjects:
- kind: ServiceAccount
  name: master-operator
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:workload-recommender
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-scaler-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cluster-scaler], verbs: [get, update, patch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
# Tokens of that account are made here, and reports on the fleet are written here and nowhere else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [cluster-scaler-kubelets], verbs: [create]}
- {apiGroups: [metapilot.io], resources: [fleetreports], verbs: [get, list, create, delete]}
- {apiGroups: [metapilot.io], resources: [fleetreports/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kvass], verbs: [get, update]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: ["prometheus-a","prometheus-b"], verbs: [get]}
- {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: ["prometheus-a","prometheus-b"], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: master-operator-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [master-operator], verbs: [get, update, patch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [workload-recommender], verbs: [get, update, patch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-scaler-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-scaler-leader
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-scaler
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kvass
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: master-operator-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: master-operator-leader
subjects:
- kind: ServiceAccount
  name: master-operator
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: workload-recommender-leader
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: v1
kind: Service
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  selector:
    app.kubernetes.io/name: cluster-scaler
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  selector:
    app.kubernetes.io/name: kvass
  ports:
  - name: web
    port: 9096
    targetPort: web
---
apiVersion: v1
kind: Service
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  selector:
    app.kubernetes.io/name: master-operator
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  selector:
    app.kubernetes.io/name: workload-recommender
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  template:
    metadata:
      labels: # and no version: with another one all pods would be replaced
        app.kubernetes.io/name: cluster-scaler
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: cluster-scaler
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: cluster-scaler
        image: registry.example.org/metapilot/cluster-scaler:v1
        imagePullPolicy: IfNotPresent
        args:
          - --kubelet-metrics-account=metapilot-system/cluster-scaler-kubelets
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 200m
            memory: 160Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      imagePullSecrets:
        - name: registry
      priorityClassName: system-cluster-critical
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: cluster-scaler
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
  template:
    metadata:
      labels: # and no version: with another one all pods would be replaced
        app.kubernetes.io/name: kvass
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: kvass
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - args:
          - tenants
          - --folder=/tenants
          - --once
          image: registry.example.org/metapilot/kvass:v1
          imagePullPolicy: IfNotPresent
          name: first-tenants
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
          - mountPath: /tenants
            name: tenants
        - args:
          - tenants
          - --folder=/tenants
          image: registry.example.org/metapilot/kvass:v1
          imagePullPolicy: IfNotPresent
          name: tenants
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
          - mountPath: /tenants
            name: tenants
      containers:
      - name: kvass
        image: registry.example.org/metapilot/kvass:v1
        imagePullPolicy: IfNotPresent
        args:
          - coordinator
          - --config.file=/etc/prometheus/prometheus.yml
          - --access.token-file=/etc/kvass/token
          - --web.listen-address=:9096
          - --leader.lease=metapilot-system/kvass
          - --shards.namespace=metapilot-system
          - --shards.statefulset=prometheus-a,prometheus-b
          - --shards.max=10
        ports:
        - name: web
          containerPort: 9096
        readinessProbe:
          httpGet:
            path: /readyz
            port: web
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: web
          periodSeconds: 10
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
          - mountPath: /etc/prometheus
            name: config
            readOnly: true
          - mountPath: /etc/kvass
            name: token
            readOnly: true
          - mountPath: /tenants
            name: tenants
            readOnly: true
      volumes:
        - configMap:
            name: prometheus
          name: config
        - name: token
          secret:
            secretName: kvass
        - emptyDir: {}
          name: tenants
      imagePullSecrets:
        - name: registry
      priorityClassName: system-cluster-critical
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: kvass
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  template:
    metadata:
      labels: # and no version: with another one all pods would be replaced
        app.kubernetes.io/name: master-operator
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: master-operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: master-operator
        image: registry.example.org/metapilot/master-operator:v1
        imagePullPolicy: IfNotPresent
        args:
          - --image-repository=
          - --sizing-policy=true
          - --image=etcd@v3.6.14=registry.example.org/etcd:v3.6.14
          - --image=kubernetes@v1.36.3=registry.example.org/kubernetes:v1.36.3
          - --image-pull-secret=metapilot-system/mirror
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 320Mi
          requests:
            cpu: 100m
            memory: 160Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      imagePullSecrets:
        - name: registry
      priorityClassName: system-cluster-critical
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: master-operator
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  template:
    metadata:
      labels: # and no version: with another one all pods would be replaced
        app.kubernetes.io/name: workload-recommender
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: workload-recommender
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: workload-recommender
        image: registry.example.org/own:1
        imagePullPolicy: IfNotPresent
        args:
          - --source=prometheus
          - --prometheus-url=https://prometheus.monitoring
          - --prometheus-token-file=/token/token
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
          - mountPath: /token
            name: token
            readOnly: true
      volumes:
        - name: token
          secret:
            secretName: prometheus
      imagePullSecrets:
        - name: registry
      priorityClassName: system-cluster-critical
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: workload-recommender
---
# Gives every pod of a tenant's component, at its creation, the size in the annotations of its namespace: whoever creates the pod,
# and while no program of Metapilot runs. It stays when the release is uninstalled, because tenants do.
# Sizes do not come from ConfigMap parameters: once the last policy that uses those is deleted, kube-apiserver serves
# stale ones until it restarts (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    objectSelector: {matchExpressions: [{key: metapilot.io/component, operator: Exists}]}
  matchConditions:
  # The master-operator tries a size in a dry run before it stores it.
  - name: not-a-size-check
    expression: "!(request.dryRun && has(object.metadata.annotations) && 'sizing.metapilot.io/check' in object.metadata.annotations)"
  variables:
  - {name: component, expression: "object.metadata.labels['metapilot.io/component']"}
  - {name: annotations, expression: "has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"}
  - {name: sizes, expression: "variables.annotations"}
  - {name: key, expression: "'sizing.metapilot.io/' + variables.component"}
  - {name: cpu, expression: "variables.key + '.limits.cpu'"}
  - {name: memory, expression: "variables.key + '.limits.memory'"}
  - {name: softLimit, expression: "variables.key + '.gomemlimit'"}
  mutations:
  - patchType: ApplyConfiguration
    # Every size has requests of both and a limit of memory (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.containers.filter(c, c.name == variables.component && variables.memory in variables.sizes).map(c,
          Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {
              "cpu": variables.sizes[variables.key + ".requests.cpu"],
              "memory": variables.sizes[variables.key + ".requests.memory"]
            },
            limits: variables.cpu in variables.sizes
              ? {"cpu": variables.sizes[variables.cpu], "memory": variables.sizes[variables.memory]}
              : {"memory": variables.sizes[variables.memory]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # A Go program learns its soft limit at its start, so it goes with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.containers.filter(c, c.name == variables.component && variables.softLimit in variables.sizes).map(c,
          Object.spec.containers{name: c.name, env: [Object.spec.containers.env{name: "GOMEMLIMIT", value: variables.sizes[variables.softLimit]}]}
        )}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  policyName: sizing.metapilot.io
  matchResources:
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: metapilot
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    release: prometheus
spec:
  groups:
  - name: cluster-scaler
    rules:
    - alert: MetapilotScalerDown
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotscalerdown
        summary: No cluster-scaler is scraped. A tenant that is OOM-killed stays at
          its size.
      expr: absent(controller_runtime_reconcile_total{controller="clusterscaler"})
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotGrowthHeld
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotgrowthheld
        summary: '{{ $labels.component }} of {{ $labels.namespace }}/{{ $labels.name
          }} needs more than it has, and guard {{ $labels.guard }} holds it.'
      expr: metapilot_scaler_held{guard!~"cause|tolerance|hpa"} == 1
      for: 10m
      labels:
        severity: warning
    - alert: MetapilotOOMKillsRepeat
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoomkillsrepeat
        summary: '{{ $labels.component }} was OOM-killed {{ $value | humanize }} times
          within half an hour.'
      expr: sum by (component) (increase(metapilot_scaler_oom_kills_total[30m])) > 5
      for: 0m
      labels:
        severity: warning
    - alert: MetapilotFleetStopped
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetstopped
        summary: Many tenants fail their probe, or of most nobody knows. Nothing is
          made smaller.
      expr: metapilot_scaler_fleet_stopped == 1
      for: 10m
      labels:
        severity: critical
    - alert: MetapilotFleetDownsStopped
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetdownsstopped
        summary: Nothing shrinks in group {{ $labels.group }}, because too many steps
          down were taken back.
      expr: metapilot_scaler_fleet_downs_stopped == 1
      for: 1h
      labels:
        severity: info
  - name: kvass
    rules:
    - alert: KvassNoLeader
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
        summary: No coordinator of kvass leads. Shards scrape on, and new targets wait.
      expr: sum(metapilot_kvass_leader) == 0 or absent(metapilot_kvass_leader)
      for: 5m
      labels:
        severity: warning
    - alert: KvassTargetsUncovered
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
        summary: 'Targets that no shard scrapes: {{ $value }}.'
      expr: metapilot_kvass_targets{stage="uncovered"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: critical
    - alert: KvassTargetsNotConfirmed
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
        summary: 'Targets that their shards have not scraped yet: {{ $value }}.'
      expr: sum by (instance) (metapilot_kvass_targets{stage=~"planned|ordered"}) >
        0 and on (instance) metapilot_kvass_leader == 1
      for: 10m
      labels:
        severity: warning
    - alert: KvassShardsLost
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
        summary: 'Shards that do not answer: {{ $value }}. Others scrape their targets.'
      expr: metapilot_kvass_shards{state="lost"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: warning
  - name: master-operator
    rules:
    - alert: MetapilotOperatorDown
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatordown
        summary: No master-operator is scraped. Tenants run on, and nothing mends them.
      expr: absent(controller_runtime_reconcile_total{controller="tenantcluster"})
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotOperatorFailing
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
        summary: More than a fifth of what the master-operator does for {{ $labels.controller
          }} fails.
      expr: sum by (controller) (rate(controller_runtime_reconcile_errors_total{controller=~"tenantcluster(-size)?"}[10m]))
        > 0.2 * sum by (controller) (rate(controller_runtime_reconcile_total{controller=~"tenantcluster(-size)?"}[10m]))
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotTenantNotReady
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotready
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} cannot be used.
      expr: metapilot_tenant_ready == 0
      for: 10m
      labels:
        severity: critical
    - alert: MetapilotTenantCertificateEnds
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantcertificateends
        summary: A certificate of tenant {{ $labels.namespace }}/{{ $labels.name }}
          ends in {{ $value | humanizeDuration }}.
      expr: metapilot_tenant_certificate_not_after_timestamp_seconds - time() < 2 *
        86400
      for: 1h
      labels:
        severity: critical
  - name: workload-recommender
    rules:
    - alert: MetapilotRecommenderSilent
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommendersilent
        summary: The workload-recommender has not looked at usage for ten minutes.
      expr: sum(increase(metapilot_recommender_pass_seconds_count[10m])) == 0 or absent(metapilot_recommender_pass_seconds_count)
      for: 5m
      labels:
        severity: warning
    - alert: MetapilotRecommenderBlind
      annotations:
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommenderblind
        summary: The workload-recommender looks for usage and gets no sample that it
          can use.
      expr: sum(increase(metapilot_recommender_pass_seconds_count[10m])) > 0 unless
        sum(increase(metapilot_recommender_samples_total{fault="None"}[10m])) > 0
      for: 10m
      labels:
        severity: warning
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  endpoints:
  - port: metrics
    honorLabels: true # metrics of tenants have a namespace of their own
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
  endpoints:
  - port: web
    honorLabels: true # metrics of tenants have a namespace of their own
    authorization:
      credentials:
        name: kvass
        key: token
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  endpoints:
  - port: metrics
    honorLabels: true # metrics of tenants have a namespace of their own
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  endpoints:
  - port: metrics
    honorLabels: true # metrics of tenants have a namespace of their own
