---
# Below every ordinary pod, but not below the -10 under which cluster-autoscaler adds no node.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-placeholder
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: -9
preemptionPolicy: Never
description: Placeholder pods of Metapilot's NodeGroups.
---
# No tenant preempts the controllers that would repair it, and a rollout of the controllers preempts no tenant.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: 1001000
preemptionPolicy: Never
description: Metapilot's controllers.
---
# Kept on uninstall, like the tenants: their pods could not be replaced without it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-control-plane
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: 1000000
description: Control planes of Metapilot's tenants.
---
# NetworkPolicies do not affect the kubelet's probes.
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
    helm.sh/chart: metapilot-0.3.0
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
# NetworkPolicies do not affect the kubelet's probes.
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
    helm.sh/chart: metapilot-0.3.0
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
# NetworkPolicies do not affect the kubelet's probes.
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
    helm.sh/chart: metapilot-0.3.0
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
# NetworkPolicies do not affect the kubelet's probes.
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
    helm.sh/chart: metapilot-0.3.0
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
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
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
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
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
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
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
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
---
# Kubelets are scraped with tokens of this account, so a compromised kubelet gains only read access to node metrics.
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
---
# ServiceMonitors and metapilot doctor scrape with tokens of this account, which can do nothing else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metrics-reader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
automountServiceAccountToken: false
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
    helm.sh/chart: metapilot-0.3.0
---
# The coordinator saves the last good configuration here, for a restart while the ConfigMap is invalid. The chart sets
# no data, so that upgrades keep it.
apiVersion: v1
kind: Secret
metadata:
  name: kvass-last-good
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
type: Opaque
---
apiVersion: v1
kind: Secret
metadata:
  name: metrics-reader
  namespace: metapilot-system
  annotations: {kubernetes.io/service-account.name: metrics-reader}
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
type: kubernetes.io/service-account-token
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
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  cluster-scaler.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the selected time range.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_scaler_oom_kills_total[$__range])) or vector(0)","legendFormat":"","refId":"A"}],"title":"OOM kills","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"From the OOM kill until the container runs with more memory, in the selected time range.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":4},{"color":"red","value":10}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (increase(metapilot_scaler_reaction_seconds_bucket{source=\"oom\", until=\"effect\"}[$__range])))","legendFormat":"","refId":"A"}],"title":"OOM recovery latency, p99","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Run metapilot explain for the guard and the reason.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":9,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_held) or vector(0)","legendFormat":"","refId":"A"}],"title":"Blocked scale-ups","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":14,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_probe_failing)","legendFormat":"","refId":"A"}],"title":"Tenants failing the API probe","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"0 while scale-down is suspended fleet-wide because API probes fail or have no result.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"green","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":19,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - max(metapilot_scaler_fleet_stopped)","legendFormat":"","refId":"A"}],"title":"Scale-down allowed","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Each has a ScalingRecord; see metapilot records.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (decision) (increase(metapilot_scaler_decisions_total{dry_run=\"false\", decision!=\"Hold\"}[$__rate_interval]))","legendFormat":"{{decision}}","refId":"A"}],"title":"Applied changes, by decision","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (component) (increase(metapilot_scaler_oom_kills_total[$__rate_interval]))","legendFormat":"{{component}}","refId":"A"}],"title":"OOM kills, by component","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"From the signal until the decision is recorded (decision), or until all containers have the new size (effect).","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, source, until) (rate(metapilot_scaler_reaction_seconds_bucket[$__rate_interval])))","legendFormat":"{{source}}, {{until}}","refId":"A"}],"title":"Reaction latency, p99","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (decision) (increase(metapilot_scaler_decisions_total{dry_run=\"true\", decision!=\"Hold\"}[$__rate_interval]))","legendFormat":"{{decision}}","refId":"A"}],"title":"Dry-run decisions","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The remedies are in docs/reference/causes.md.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (cause) (metapilot_scaler_causes)","legendFormat":"{{cause}}","refId":"A"}],"title":"Diagnosed root causes","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Scale-ups that are blocked now, and newly recorded blocks.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (guard) (metapilot_scaler_held)","legendFormat":"{{guard}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (guard) (increase(metapilot_scaler_holds_total[$__rate_interval]))","legendFormat":"{{guard}}: new","refId":"B"}],"title":"Blocked changes, by guard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":28},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_probe_tenants)","legendFormat":"probed","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_probe_failing)","legendFormat":"failing","refId":"B"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_scaler_probe_unknown)","legendFormat":"unknown","refId":"C"}],"title":"Probed tenants","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Per second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":28},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (rate(metapilot_scaler_probes_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"}],"title":"Probe results","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"open: may proceed; waiting: queued; stopped: suspended after rollbacks. See metapilot scale-downs.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":36},"id":14,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (state) (metapilot_scaler_fleet_candidates)","legendFormat":"{{state}}","refId":"A"}],"title":"Scale-down queue","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"1 while the rollback budget is exceeded. * is the whole fleet.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":36},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (group) (metapilot_scaler_fleet_downs_stopped)","legendFormat":"{{group}}","refId":"A"}],"title":"Groups with scale-down suspended","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Scrapes of tenant components and kubelets, per second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":44},"id":16,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source, result) (rate(metapilot_scaler_questions_total[$__rate_interval]))","legendFormat":"{{source}}: {{result}}","refId":"A"}],"title":"Metric scrapes","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":44},"id":17,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_scaler_events_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_scaler_events_waiting)","legendFormat":"waiting","refId":"B"}],"title":"CloudEvents delivery","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Error of the model that predicts resource needs from cluster scale.","fieldConfig":{"defaults":{"min":0,"unit":"percent"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":52},"id":18,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (component, resource) (metapilot_scaler_fit_error_percent)","legendFormat":"{{component}}, {{resource}}","refId":"A"}],"title":"Size model error, p90","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Tenants that the size model is fitted to, and scheduled FleetReports by result.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":52},"id":19,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (component, resource) (metapilot_scaler_fit_tenants)","legendFormat":"{{component}}, {{resource}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_scaler_reports_total[$__rate_interval]))","legendFormat":"FleetReports: {{result}}","refId":"B"}],"title":"Size model tenants, and FleetReports","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Only updates of informational fields are skipped. Sizes, OOM kills and probe failures are written immediately.","fieldConfig":{"defaults":{"min":0},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":60},"id":20,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_scaler_words_late_total[$__rate_interval]))","legendFormat":"skipped","refId":"A"}],"title":"Rate-limited status updates","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Targets that are read from Prometheus, scraped directly as a fallback, or not queried yet.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":60},"id":21,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (kind, path) (metapilot_scaler_metrics_targets)","legendFormat":"{{kind}}: {{path}}","refId":"A"}],"title":"Metric targets by path","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / scaling","uid":"metapilot-scaling"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: controllers-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  controllers.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Empty without shards.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":0},"id":1,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (program, shard) (metapilot_shard_tenants)","legendFormat":"{{program}}: {{shard}}","refId":"A"}],"title":"Tenants by shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Their label names no shard, their shard has no leader, or they are moving.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":0},"id":2,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (program) (metapilot_shard_fleet_tenants) - sum by (program) (max by (program, shard) (metapilot_shard_tenants))","legendFormat":"{{program}}","refId":"A"}],"title":"Tenants without a shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The soft limit is 90% of the container's memory limit.","fieldConfig":{"defaults":{"min":0,"unit":"percentunit"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":8},"id":3,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) ((go_gc_heap_live_bytes{job=~\"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?\"} + go_memory_classes_heap_stacks_bytes) / go_gc_gomemlimit_bytes)","legendFormat":"{{job}}","refId":"A"}],"title":"Live memory, as a share of the soft limit","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":8},"id":4,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) (rate(process_cpu_seconds_total{job=~\"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?\"}[$__rate_interval]))","legendFormat":"{{job}}","refId":"A"}],"title":"CPU cores of the busiest replica","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / controllers","uid":"metapilot-controllers"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  etcd.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_etcd_cluster_ready{namespace=~\"$namespace\", name=~\"$cluster\"})","legendFormat":"","refId":"A"}],"title":"Clusters","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Run metapilot etcd status -A for the causes.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_etcd_cluster_ready{namespace=~\"$namespace\", name=~\"$cluster\"} == 0) or vector(0)","legendFormat":"","refId":"A"}],"title":"Not ready","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":8,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_etcd_cluster_stalled{namespace=~\"$namespace\", name=~\"$cluster\"} == 1) or vector(0)","legendFormat":"","refId":"A"}],"title":"Stalled","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":12,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_etcd_backup_ready{namespace=~\"$namespace\", cluster=~\"$cluster\"} == 0) or vector(0)","legendFormat":"","refId":"A"}],"title":"Failing backups","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Run metapilot etcd inspect -A.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":16,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_etcd_inspection_findings{namespace=~\"$namespace\", cluster=~\"$cluster\", level=\"Critical\"}) or vector(0)","legendFormat":"","refId":"A"}],"title":"Critical findings","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":20,"y":0},"id":6,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_etcd_inspection_check_unknown{namespace=~\"$namespace\", cluster=~\"$cluster\"}) or vector(0)","legendFormat":"","refId":"A"}],"title":"Checks that cannot run","type":"stat"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":4},"id":7,"title":"Members","type":"row"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":5},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_cluster_stalled{namespace=~\"$namespace\", name=~\"$cluster\"} == 1","legendFormat":"{{namespace}}/{{name}}: {{reason}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - metapilot_etcd_cluster_has_quorum{namespace=~\"$namespace\", name=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}}: no quorum","refId":"B"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_member_alarm{namespace=~\"$namespace\", name=~\"$cluster\"} == 1","legendFormat":"{{namespace}}/{{name}} {{member}}: {{alarm}}","refId":"C"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - metapilot_etcd_cluster_quorum_spread{namespace=~\"$namespace\", name=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}}: quorum on one node or zone","refId":"D"}],"title":"Clusters that need attention","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":5},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_cluster_members_desired{namespace=~\"$namespace\", name=~\"$cluster\"} - metapilot_etcd_cluster_members_healthy{namespace=~\"$namespace\", name=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}}: missing","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - metapilot_etcd_member_healthy{namespace=~\"$namespace\", name=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}} {{member}}","refId":"B"}],"title":"Missing and unhealthy members","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"How often one member has gained or lost the leadership, as far as the operator saw.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":5},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (namespace, name) (changes(metapilot_etcd_member_leader{namespace=~\"$namespace\", name=~\"$cluster\"}[1h])) > 0","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Leader changes per hour","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":13},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (operation) (increase(metapilot_etcd_cluster_operations_total{namespace=~\"$namespace\", name=~\"$cluster\"}[1h]))","legendFormat":"{{operation}}","refId":"A"}],"title":"Repairs and maintenance per hour","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest. A restore shows as a spike.","fieldConfig":{"defaults":{"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":13},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, rate(metapilot_etcd_cluster_revision{namespace=~\"$namespace\", name=~\"$cluster\"}[$__rate_interval]))","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Revisions per second","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"percentunit"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":13},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, max by (namespace, name) (metapilot_etcd_member_db_size_bytes{namespace=~\"$namespace\", name=~\"$cluster\"}) / max by (namespace, name) (metapilot_etcd_cluster_quota_bytes{namespace=~\"$namespace\", name=~\"$cluster\"}))","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Quota used","type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":21},"id":14,"title":"Data","type":"row"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":22},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, max by (namespace, name) (metapilot_etcd_member_db_size_bytes{namespace=~\"$namespace\", name=~\"$cluster\"}))","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Database size","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"percentunit"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":22},"id":16,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, 1 - metapilot_etcd_member_db_size_in_use_bytes{namespace=~\"$namespace\", name=~\"$cluster\"} / metapilot_etcd_member_db_size_bytes{namespace=~\"$namespace\", name=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}} {{member}}","refId":"A"}],"title":"Unused share of the database file","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":22},"id":17,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_inspection_findings{namespace=~\"$namespace\", cluster=~\"$cluster\"}","legendFormat":"{{namespace}}/{{cluster}} {{check}}: {{level}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_inspection_check_unknown{namespace=~\"$namespace\", cluster=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{cluster}} {{check}}: Unknown","refId":"B"}],"title":"Findings","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest. Needs an EtcdInspection.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":30},"id":18,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_inspection_resource_keys{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{cluster}} {{resource}}","refId":"A"}],"title":"Keys by resource","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest. Needs an EtcdInspection.","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":30},"id":19,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_inspection_resource_bytes{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{cluster}} {{resource}}","refId":"A"}],"title":"Size by resource","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest. Needs an EtcdInspection.","fieldConfig":{"defaults":{"min":0,"unit":"wps"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":30},"id":20,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_inspection_resource_writes_per_second{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{cluster}} {{resource}}","refId":"A"}],"title":"Writes by resource","type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":38},"id":21,"title":"Backups","type":"row"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest. The operator refreshes the time every 30 seconds.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":39},"id":22,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, time() - metapilot_etcd_backup_backed_up_until_timestamp_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Age of the backed-up data (RPO)","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":39},"id":23,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, time() - metapilot_etcd_backup_last_snapshot_timestamp_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Age of the last snapshot","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":39},"id":24,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_backup_last_snapshot_bytes{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Snapshot size","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":47},"id":25,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - metapilot_etcd_backup_ready{namespace=~\"$namespace\", cluster=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}}: not ready","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_backup_suspended{namespace=~\"$namespace\", cluster=~\"$cluster\"} == 1","legendFormat":"{{namespace}}/{{name}}: suspended","refId":"B"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"1 - metapilot_etcd_backup_drill_succeeded{namespace=~\"$namespace\", cluster=~\"$cluster\"} > 0","legendFormat":"{{namespace}}/{{name}}: drill failed","refId":"C"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_etcd_restore_stalled{namespace=~\"$namespace\", cluster=~\"$cluster\"} == 1","legendFormat":"{{namespace}}/{{name}}: restore stalled","refId":"D"}],"title":"Backups and restores that need attention","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":47},"id":26,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, rate(metapilot_etcd_backup_revision{namespace=~\"$namespace\", cluster=~\"$cluster\"}[$__rate_interval]))","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Backed-up revisions per second","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 10 highest of each.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":47},"id":27,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, metapilot_etcd_backup_drill_duration_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}: duration","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, metapilot_etcd_backup_drill_rpo_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}: RPO","refId":"B"}],"title":"Restore drills","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":55},"id":28,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, time() - metapilot_etcd_backup_drill_timestamp_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Age of the last drill","type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":63},"id":29,"title":"Mirrors","type":"row"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":0,"y":64},"id":30,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_mirror_lag_seconds{namespace=~\"$namespace\", source=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Mirror lag","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":6,"y":64},"id":31,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_mirror_lag_revisions{namespace=~\"$namespace\", source=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Revisions not mirrored","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the latest consistency check; the 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":12,"y":64},"id":32,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_mirror_differences{namespace=~\"$namespace\", source=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Keys that differ","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"1 is ready; the 20 lowest.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":18,"y":64},"id":33,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"bottomk(20, metapilot_etcd_mirror_ready{namespace=~\"$namespace\", source=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Mirrors that are ready","type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":72},"id":39,"title":"Migrations","type":"row"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"EtcdMigrations, including splits.","fieldConfig":{"defaults":{"min":0,"unit":"none"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":0,"y":73},"id":40,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (phase) (metapilot_etcd_migration_phase{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{phase}}","refId":"A"}],"title":"Migrations by phase","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Revisions that are not replayed yet. The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"none"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":6,"y":73},"id":41,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_migration_lag_revisions{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Migration lag","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"How long clients were paused. The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":12,"y":73},"id":42,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_migration_pause_seconds{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Cutover pause","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"More than one means that a fence was given up. The 20 highest.","fieldConfig":{"defaults":{"min":0,"unit":"none"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":18,"y":73},"id":43,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(20, metapilot_etcd_migration_cutover_attempts{namespace=~\"$namespace\", cluster=~\"$cluster\"})","legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Cutover attempts","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"},{"allValue":".*","current":{"text":"All","value":"$__all"},"datasource":{"type":"prometheus","uid":"${datasource}"},"includeAll":true,"label":"Namespace","multi":true,"name":"namespace","query":"label_values(metapilot_etcd_cluster_ready, namespace)","refresh":2,"sort":1,"type":"query"},{"allValue":".*","current":{"text":"All","value":"$__all"},"datasource":{"type":"prometheus","uid":"${datasource}"},"includeAll":true,"label":"Cluster","multi":true,"name":"cluster","query":"label_values(metapilot_etcd_cluster_ready{namespace=~\"$namespace\"}, name)","refresh":2,"sort":1,"type":"query"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / etcd","uid":"metapilot-etcd"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gateways-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  gateways.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":0},"id":1,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, sum by (namespace, rule, action) (rate(metapilot_api_gateway_rule_hits_total[5m])))","legendFormat":"{{namespace}} {{rule}} {{action}}","refId":"A"}],"title":"API gateway: rule hits","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":0},"id":2,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, sum by (namespace, reason) (rate(metapilot_api_gateway_rejected_lists_total[5m])) > 0)","legendFormat":"{{namespace}} {{reason}}","refId":"A"}],"title":"API gateway: rejected lists","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":8},"id":3,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, sum by (namespace) (rate(metapilot_api_gateway_upstream_errors_total[5m])) > 0)","legendFormat":"{{namespace}}","refId":"A"}],"title":"API gateway: upstream errors","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":8},"id":4,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (namespace) (metapilot_api_gateway_rule_errors) > 0","legendFormat":"{{namespace}}","refId":"A"}],"title":"API gateway: invalid rule sources","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":16},"id":5,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, sum by (namespace, rule, result) (rate(metapilot_etcd_gateway_qos_requests_total{result!=\"passed\"}[5m])))","legendFormat":"{{namespace}} {{rule}} {{result}}","refId":"A"}],"title":"etcd gateway: limited requests","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":16},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"bottomk(10, min by (namespace, backend) (metapilot_etcd_gateway_healthy_members))","legendFormat":"{{namespace}} {{backend}}","refId":"A"}],"title":"etcd gateway: fewest healthy members","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / gateways","uid":"metapilot-gateways"}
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
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  kvass.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Not scraped by any shard. The coordinator's status page gives the reason.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_targets{stage=\"uncovered\"} and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Unassigned targets","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Shards that do not respond. Their targets are reassigned.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_shards{state=\"lost\"} and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Lost shards","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The coordinator's status page lists them.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":8,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_notes and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"","refId":"A"}],"title":"Warnings","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Should be 1.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"green","value":1},{"color":"red","value":2}]}},"overrides":[]},"gridPos":{"h":4,"w":4,"x":12,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_leader)","legendFormat":"","refId":"A"}],"title":"Leading coordinators","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Share of target time in which targets were scraped by their assigned shard, in the selected time range.","fieldConfig":{"defaults":{"decimals":3,"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":0.99},{"color":"green","value":0.999}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":4,"w":8,"x":16,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_kvass_target_seconds_total{stage=\"confirmed\"}[$__range])) / sum(increase(metapilot_kvass_target_seconds_total[$__range]))","legendFormat":"","refId":"A"}],"title":"Scrape coverage","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Highest usage ratio among the shard's caps. Above 1, targets are moved off the shard.","fieldConfig":{"defaults":{"min":0,"unit":"percentunit"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_load_ratio and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Shard load","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"wanted is the desired number of shards.","fieldConfig":{"defaults":{"decimals":0,"min":0},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (state) (metapilot_kvass_shards and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{state}}","refId":"A"}],"title":"Shards","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Series of the shard's current targets.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_series and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Series per shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Series that targets no longer expose on this shard. They use memory until Prometheus truncates its head block.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_kvass_shard_debt_series and on (job, instance) metapilot_kvass_leader == 1","legendFormat":"{{shard}}","refId":"A"}],"title":"Stale series per shard","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"uncovered: no shard; planned: assignment not yet accepted; ordered: accepted but not yet scraped.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (stage) (rate(metapilot_kvass_target_seconds_total{stage!=\"confirmed\"}[$__rate_interval]))","legendFormat":"{{stage}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(rate(metapilot_kvass_duplicate_target_seconds_total[$__rate_interval]))","legendFormat":"duplicated","refId":"B"}],"title":"Targets not scraped as planned","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Reassignments to another shard.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (reason) (increase(metapilot_kvass_moves_total[$__rate_interval]))","legendFormat":"{{reason}}","refId":"A"}],"title":"Target moves, by reason","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":28},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_kvass_plan_duration_seconds_bucket[$__rate_interval])))","legendFormat":"p50","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_kvass_plan_duration_seconds_bucket[$__rate_interval])))","legendFormat":"p99","refId":"B"}],"title":"Planning duration","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":28},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (stage) (metapilot_kvass_targets and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{stage}}","refId":"A"}],"title":"Targets by stage","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The coordinator's log has the errors.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":6,"w":24,"x":0,"y":36},"id":14,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (scrape_job, reason) (metapilot_kvass_job_undiscovered and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{scrape_job}}: {{reason}}","refId":"A"}],"title":"Jobs that cannot be discovered","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":42},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (reason) (metapilot_kvass_targets_down and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"down: {{reason}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_kvass_targets_isolated and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"isolated","refId":"B"}],"title":"Failing targets","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The status page has the errors.","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":42},"id":16,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source) (metapilot_kvass_config_errors and on (job, instance) metapilot_kvass_leader == 1)","legendFormat":"{{source}}","refId":"A"}],"title":"Configuration errors","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot","prometheus"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-3h","to":"now"},"timezone":"browser","title":"Metapilot / kvass","uid":"metapilot-kvass"}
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
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  master-operator.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":4,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_tenant_ready)","legendFormat":"","refId":"A"}],"title":"Tenants","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Run metapilot status for the cause.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":4,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"count(metapilot_tenant_ready == 0) or vector(0)","legendFormat":"","refId":"A"}],"title":"Unusable tenants","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"By default, certificates are renewed when a third of their validity is left.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":172800},{"color":"green","value":518400}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":9,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"min(metapilot_tenant_certificate_not_after_timestamp_seconds) - time()","legendFormat":"","refId":"A"}],"title":"Next certificate expiry","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The quota is 2 GiB unless spec.etcd.extraArgs sets another.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1610612736},{"color":"red","value":1932735283}]},"unit":"bytes"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":14,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max(metapilot_tenant_etcd_database_bytes)","legendFormat":"","refId":"A"}],"title":"Largest etcd database","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Write, read and watch through each tenant's endpoint.","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"orange","value":1},{"color":"red","value":5}]},"unit":"s"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":19,"y":0},"id":5,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__range])))","legendFormat":"","refId":"A"}],"title":"Canary latency, p99","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (namespace) (metapilot_tenant_ready == bool 0)","legendFormat":"{{namespace}}","refId":"A"}],"title":"Unusable tenants, by namespace","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Write, read and watch through each tenant's endpoint.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__rate_interval])))","legendFormat":"p50","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_tenant_canary_seconds_bucket[$__rate_interval])))","legendFormat":"p99","refId":"B"}],"title":"Canary latency","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":0,"y":12},"id":8,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"metapilot_tenant_ready == 0","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Currently unusable tenants","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The largest member of each tenant.","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":8,"y":12},"id":9,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, metapilot_tenant_etcd_database_bytes)","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Largest etcd databases","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":9,"w":8,"x":16,"y":12},"id":10,"options":{"displayMode":"basic","orientation":"horizontal","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"bottomk(10, metapilot_tenant_certificate_not_after_timestamp_seconds - time())","instant":true,"legendFormat":"{{namespace}}/{{name}}","refId":"A"}],"title":"Certificates expiring first","type":"bargauge"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Per second.","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":21},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (rate(controller_runtime_reconcile_total[$__rate_interval]) and on (job, instance) controller_runtime_reconcile_total{controller=\"tenantcluster\"})","legendFormat":"{{controller}}","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (rate(controller_runtime_reconcile_errors_total[$__rate_interval]) and on (job, instance) controller_runtime_reconcile_total{controller=\"tenantcluster\"})","legendFormat":"{{controller}}: failed","refId":"B"}],"title":"Reconciles","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":21},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (controller) (workqueue_depth{controller!=\"\"} and on (job, instance) controller_runtime_reconcile_total{controller=\"tenantcluster\"})","legendFormat":"{{controller}}","refId":"A"}],"title":"Work queue depth","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":29},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (condition) (metapilot_tenant_feature_not_ready)","legendFormat":"{{condition}}","refId":"A"}],"title":"Tenants with a feature that is not ready","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":29},"id":14,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (operation) (metapilot_tenant_operation_in_progress)","legendFormat":"{{operation}}","refId":"A"}],"title":"Upgrades and rotations in progress","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":37},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (namespace) (metapilot_tenant_hibernated)","legendFormat":"{{namespace}}","refId":"A"}],"title":"Hibernated tenants","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":37},"id":16,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"60 * sum by (strategy) (rate(metapilot_node_operation_moves_total[5m]))","legendFormat":"{{strategy}}","refId":"A"}],"title":"Pods moved by NodeOperations, per minute","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":24,"x":0,"y":45},"id":17,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (name, state) (metapilot_node_group_nodes)","legendFormat":"{{name}} {{state}}","refId":"A"}],"title":"Nodes of node groups","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"The queue prober-slow has the objects whose last probe was slow, such as unreachable tenants.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":53},"id":18,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (job, name) (rate(workqueue_queue_duration_seconds_sum{name=~\"prober(-slow)?\"}[$__rate_interval])) / sum by (job, name) (rate(workqueue_queue_duration_seconds_count{name=~\"prober(-slow)?\"}[$__rate_interval]))","legendFormat":"{{job}}: {{name}}","refId":"A"}],"title":"Wait for a probe, mean","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"A check that finds a change starts a reconcile.","fieldConfig":{"defaults":{"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":53},"id":19,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (rate(metapilot_operator_checks_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"}],"title":"Checks of objects at rest","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / tenants","uid":"metapilot-tenants"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tenants-dashboard
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  tenants.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":0},"id":1,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (code) (rate(apiserver_request_total{fleet=\"$fleet\", tenant=\"$tenant\"}[5m]))","legendFormat":"{{code}}","refId":"A"}],"title":"API requests by status","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":0},"id":2,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (verb, group, resource) (rate(apiserver_request_total{fleet=\"$fleet\", tenant=\"$tenant\", code=~\"5..\"}[5m]))","legendFormat":"{{verb}} {{group}} {{resource}}","refId":"A"}],"title":"API server errors","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":0},"id":3,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, flow_schema) (rate(apiserver_flowcontrol_request_execution_seconds_bucket{fleet=\"$fleet\", tenant=\"$tenant\", type=\"regular\"}[5m])))","legendFormat":"{{flow_schema}}","refId":"A"}],"title":"API latency, p99, without watches","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":8},"id":4,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (priority_level) (apiserver_flowcontrol_current_inqueue_requests{fleet=\"$fleet\", tenant=\"$tenant\"})","legendFormat":"{{priority_level}}","refId":"A"}],"title":"Queued requests","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":8},"id":5,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (flow_schema, reason) (rate(apiserver_flowcontrol_rejected_requests_total{fleet=\"$fleet\", tenant=\"$tenant\"}[5m]))","legendFormat":"{{flow_schema}} {{reason}}","refId":"A"}],"title":"Requests rejected with 429","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":8},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, name) (rate(apiserver_admission_webhook_admission_duration_seconds_bucket{fleet=\"$fleet\", tenant=\"$tenant\"}[5m])))","legendFormat":"{{name}}","refId":"A"}],"title":"Webhook latency, p99","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":16},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, operation) (rate(etcd_request_duration_seconds_bucket{fleet=\"$fleet\", tenant=\"$tenant\"}[5m])))","legendFormat":"{{operation}}","refId":"A"}],"title":"etcd latency seen by API servers, p99","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":16},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, pod) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{fleet=\"$fleet\", tenant=\"$tenant\"}[5m])))","legendFormat":"{{pod}}","refId":"A"}],"title":"etcd WAL sync, p99","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":16},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le, pod) (rate(etcd_disk_backend_commit_duration_seconds_bucket{fleet=\"$fleet\", tenant=\"$tenant\"}[5m])))","legendFormat":"{{pod}}","refId":"A"}],"title":"etcd backend commit, p99","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":24},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) (etcd_mvcc_db_total_size_in_bytes{fleet=\"$fleet\", tenant=\"$tenant\"})","legendFormat":"{{job}} size","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) (etcd_mvcc_db_total_size_in_use_in_bytes{fleet=\"$fleet\", tenant=\"$tenant\"})","legendFormat":"{{job}} in use","refId":"B"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) (etcd_server_quota_backend_bytes{fleet=\"$fleet\", tenant=\"$tenant\"})","legendFormat":"{{job}} quota","refId":"C"}],"title":"etcd database","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":24},"id":11,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"max by (job) (increase(etcd_server_leader_changes_seen_total{fleet=\"$fleet\", tenant=\"$tenant\"}[15m]))","legendFormat":"{{job}} changes in 15 minutes","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (job) (etcd_server_has_leader{fleet=\"$fleet\", tenant=\"$tenant\"})","legendFormat":"{{job}} members with a leader","refId":"B"}],"title":"etcd leadership","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":24},"id":12,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"etcd_server_proposals_pending{fleet=\"$fleet\", tenant=\"$tenant\"}","legendFormat":"{{pod}} pending","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"increase(etcd_server_proposals_failed_total{fleet=\"$fleet\", tenant=\"$tenant\"}[5m])","legendFormat":"{{pod}} failed in 5 minutes","refId":"B"}],"title":"etcd proposals","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":32},"id":13,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"topk(10, max by (resource) (apiserver_resource_objects{fleet=\"$fleet\", tenant=\"$tenant\"} or on (pod) apiserver_storage_objects{fleet=\"$fleet\", tenant=\"$tenant\"}))","legendFormat":"{{resource}}","refId":"A"}],"title":"Most numerous objects","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":32},"id":14,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"up{fleet=\"$fleet\", tenant=\"$tenant\"}","legendFormat":"{{pod}}","refId":"A"}],"title":"Scrapes succeeding","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":32},"id":15,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"scrape_samples_post_metric_relabeling{fleet=\"$fleet\", tenant=\"$tenant\"}","legendFormat":"{{pod}}","refId":"A"}],"title":"Series","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"label":"Namespace","name":"fleet","query":"label_values(up{job=\"kube-apiserver\"}, fleet)","refresh":2,"sort":1,"type":"query"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"label":"Tenant","name":"tenant","query":"label_values(up{job=\"kube-apiserver\", fleet=\"$fleet\"}, tenant)","refresh":2,"sort":1,"type":"query"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / tenant health","uid":"metapilot-tenants"}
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
    helm.sh/chart: metapilot-0.3.0
    grafana_dashboard: "1"
data:
  workload-recommender.json: |-
    {"editable":true,"graphTooltip":1,"panels":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":0,"y":0},"id":1,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(metapilot_recommender_profiles)","legendFormat":"","refId":"A"}],"title":"WorkloadProfiles","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Share of valid samples in the selected time range.","fieldConfig":{"defaults":{"decimals":1,"thresholds":{"mode":"absolute","steps":[{"color":"red","value":null},{"color":"orange","value":0.9},{"color":"green","value":0.99}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":6,"y":0},"id":2,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_samples_total{fault=\"None\"}[$__range])) / sum(increase(metapilot_recommender_samples_total[$__range]))","legendFormat":"","refId":"A"}],"title":"Accepted samples","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the selected time range.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":12,"y":0},"id":3,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_ooms_total[$__range]))","legendFormat":"","refId":"A"}],"title":"OOM kills observed","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"In the selected time range. Unsaved history is lost on restart.","fieldConfig":{"defaults":{"decimals":0,"thresholds":{"mode":"absolute","steps":[{"color":"green","value":null},{"color":"red","value":1}]},"unit":"short"},"overrides":[]},"gridPos":{"h":4,"w":6,"x":18,"y":0},"id":4,"options":{"colorMode":"value","reduceOptions":{"calcs":["lastNotNull"]}},"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_checkpoint_saves_total{result!=\"saved\"}[$__range])) or vector(0)","legendFormat":"","refId":"A"}],"title":"Failed checkpoint writes","type":"stat"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Time to query the sources and update all WorkloadProfiles.","fieldConfig":{"defaults":{"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":4},"id":5,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.5, sum by (le) (rate(metapilot_recommender_pass_seconds_bucket[$__rate_interval])))","legendFormat":"p50","refId":"A"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"histogram_quantile(0.99, sum by (le) (rate(metapilot_recommender_pass_seconds_bucket[$__rate_interval])))","legendFormat":"p99","refId":"B"}],"title":"Collection cycle duration","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Per second.","fieldConfig":{"defaults":{"min":0,"unit":"cps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":4},"id":6,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source) (rate(metapilot_recommender_samples_total[$__rate_interval]))","legendFormat":"{{source}}","refId":"A"}],"title":"Samples by source","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"Per second.","fieldConfig":{"defaults":{"min":0,"unit":"cps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":12},"id":7,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source, fault) (rate(metapilot_recommender_samples_total{fault!=\"None\"}[$__rate_interval]))","legendFormat":"{{source}}: {{fault}}","refId":"A"}],"title":"Discarded samples, by fault","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":12},"id":8,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (source) (increase(metapilot_recommender_source_faults_total[$__rate_interval]))","legendFormat":"{{source}}","refId":"A"}],"title":"Failed or incomplete source responses","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":20},"id":9,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum by (result) (increase(metapilot_recommender_checkpoint_saves_total[$__rate_interval]))","legendFormat":"{{result}}","refId":"A"}],"title":"Checkpoint writes","type":"timeseries"},{"datasource":{"type":"prometheus","uid":"${datasource}"},"description":"","fieldConfig":{"defaults":{"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":20},"id":10,"targets":[{"datasource":{"type":"prometheus","uid":"${datasource}"},"expr":"sum(increase(metapilot_recommender_ooms_total[$__rate_interval]))","legendFormat":"OOM kills","refId":"A"}],"title":"OOM kills observed","type":"timeseries"}],"refresh":"30s","schemaVersion":41,"tags":["metapilot"],"templating":{"list":[{"label":"Data source","name":"datasource","query":"prometheus","type":"datasource"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Metapilot / recommender","uid":"metapilot-recommender"}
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
    helm.sh/chart: metapilot-0.3.0
rules:
# The writes are for spec.discovery of ScalingPolicies.
- {apiGroups: [metapilot.io], resources: [clusterscalers], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/status, scalingrecords/status, scalingpolicies/status], verbs: [get, update, patch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/finalizers], verbs: [update]}
- {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [get, list, watch, create, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles, scalingpolicies], verbs: [get, list, watch]}
# For the target exceedance of a policy, and for discovered workloads.
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [create, patch]}
# For FleetReports.
- {apiGroups: [metapilot.io], resources: [nodegroups], verbs: [list]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, patch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [namespaces, resourcequotas, limitranges], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch]}
- {apiGroups: [metrics.k8s.io], resources: [pods, nodes], verbs: [get, list]}
# Only the client certificates for probing tenants and scraping their API servers.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler-probes, cluster-scaler], verbs: [get]}
# Events distinguish an OOM kill at a container's limit from a node-wide one, and from a kill after a failed probe.
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
# Needed only for plain workloads; the master-operator resizes tenant pods. A RoleBinding grants it in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-pods
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
# For the sizes of new pods. An admission policy denies every other change.
- {apiGroups: [""], resources: [namespaces], verbs: [patch]}
---
# Needed only for plain workloads; the master-operator resizes tenant pods. A RoleBinding grants it in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-workloads
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
# For the sizes of new pods. An admission policy denies every other change.
- {apiGroups: [""], resources: [namespaces], verbs: [patch]}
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
---
# Only the client certificates for scraping tenants.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass-tenants
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler], verbs: [list, watch]}
---
# For kubernetes_sd_configs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters/status, tenantclusters/finalizers], verbs: [get, update, patch]}
# It creates and deletes the EtcdCluster of each tenant.
- {apiGroups: [metapilot.io], resources: [etcdclusters], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [etcdbackups, etcdrestores], verbs: [get, list, watch, update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdinspections], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [etcdclusters/status, etcdbackups/status, etcdrestores/status, etcdinspections/status], verbs: [update, patch]}
# A mirror prepares its target with an EtcdRestore.
- {apiGroups: [metapilot.io], resources: [etcdmirrors], verbs: [get, list, watch, patch]}
- {apiGroups: [metapilot.io], resources: [etcdmirrors/status, etcdmirrors/finalizers], verbs: [update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdrestores], verbs: [create]}
# For owner references that block deletion.
- {apiGroups: [metapilot.io], resources: [etcdbackups/finalizers, etcdrestores/finalizers], verbs: [update]}
# A split is an EtcdMigration. A migration seeds its target with an EtcdRestore, and copies the source's EtcdBackups and EtcdInspections.
- {apiGroups: [metapilot.io], resources: [etcdmigrations], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [metapilot.io], resources: [etcdmigrations/status, etcdmigrations/finalizers], verbs: [update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdbackups, etcdinspections, etcdrestores], verbs: [create, delete]}
# To expand the volumes of etcd members, and to replace lost ones.
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, create, patch, delete]}
# For the zones of etcd members, and the number of tenants that may start at once.
- {apiGroups: [""], resources: [nodes], verbs: [get, list]}
- {apiGroups: [""], resources: [namespaces, services, configmaps], verbs: [get, list, watch, create, update, patch, delete]}
# The admission policy operator-scope.metapilot.io limits where.
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: ["metapilot:master-operator-secrets"], verbs: [bind]}
# To remove its own RoleBindings, also after access to Secrets has been widened again.
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], resourceNames: ["metapilot:master-operator-secrets"], verbs: [get, list, watch, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete, deletecollection]}
# For dry runs of replacement pods, the preflight pod that tries a new image of etcd, and the pods of restores.
- {apiGroups: [""], resources: [pods], verbs: [create]}
- {apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [resourcequotas], resourceNames: [metapilot-template], verbs: [create, update, patch, delete]}
# To hibernate with the pod template that was last ready.
- {apiGroups: [apps], resources: [replicasets], verbs: [get]}
# A StatefulSet reports rejected pods only in events.
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list]}
# A member keeps its volume if it could not get a new one.
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, update, patch, delete]}
# To expose tenants through TLS passthrough.
- {apiGroups: [gateway.networking.k8s.io], resources: [tlsroutes], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [route.openshift.io], resources: [routes], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [route.openshift.io], resources: [routes/custom-host], verbs: [create, update]}
- {apiGroups: [metapilot.io], resources: [upgradepolicies], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [upgradepolicies/status], verbs: [update, patch]}
# To drain nodes.
- {apiGroups: [metapilot.io], resources: [nodeoperations], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [nodeoperations/status], verbs: [update, patch]}
- {apiGroups: [""], resources: [nodes], verbs: [watch, patch]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [watch]}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
# NodeGroups label nodes, read blocked scale-ups, and scale and replace Machines.
- {apiGroups: [metapilot.io], resources: [nodegroups, clusterscalers], verbs: [get, list, watch]}
- {apiGroups: [storage.k8s.io], resources: [csinodes], verbs: [list, watch]}
- {apiGroups: [metapilot.io], resources: [nodegroups/status], verbs: [update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [list]}
- {apiGroups: [cluster.x-k8s.io], resources: [machinedeployments], verbs: [get]}
- {apiGroups: [cluster.x-k8s.io], resources: [machinedeployments/scale], verbs: [patch]}
- {apiGroups: [cluster.x-k8s.io], resources: [machines], verbs: [list, patch, delete]}
# To honor a paused Cluster of Cluster API.
- {apiGroups: [cluster.x-k8s.io], resources: [clusters], verbs: [get]}
# To skip preflight checks while an upgrade waits, and to give the infrastructure a tenant's endpoint.
- {apiGroups: [cluster.x-k8s.io], resources: [machinesets], verbs: [list, patch]}
- {apiGroups: [infrastructure.cluster.x-k8s.io], resources: ["awsclusters"], verbs: [get, patch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
# Lets Cluster API use TenantClusters as control planes. Without Cluster API, nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-api
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    cluster.x-k8s.io/aggregate-to-manager: "true"
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch, delete]}
# A ClusterClass owns its template, and creates tenants from it.
- {apiGroups: [metapilot.io], resources: [tenantclustertemplates], verbs: [get, list, watch, patch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:metrics-auth
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
- {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:metrics-reader
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {nonResourceURLs: [/metrics], verbs: [get]}
---
# The master-operator binds this role to itself in each namespace where it needs it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:master-operator-secrets
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, patch, delete]}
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles/status], verbs: [patch]}
- {apiGroups: [metapilot.io], resources: [workloadprofilecheckpoints], verbs: [get, list, create, update]}
# For the labels that assign tenants to shards.
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get]}
- {apiGroups: ["*"], resources: ["*/scale"], verbs: [get]}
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
  name: metapilot:metrics-auth
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metapilot:metrics-auth}
subjects:
- {kind: ServiceAccount, name: master-operator, namespace: metapilot-system}
- {kind: ServiceAccount, name: workload-recommender, namespace: metapilot-system}
- {kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:metrics-reader
  labels:
    app.kubernetes.io/name: metrics-reader
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:metrics-reader
subjects:
- kind: ServiceAccount
  name: metrics-reader
  namespace: metapilot-system
# The coordinator scrapes each target once to count its series; the region chart's shards run as prometheus.
- {kind: ServiceAccount, name: kvass, namespace: metapilot-system}
- {kind: ServiceAccount, name: prometheus, namespace: metapilot-system}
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cluster-scaler], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
# Token requests for that account and FleetReports are limited to the release namespace.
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kvass], verbs: [get, update]}
- {apiGroups: [""], resources: [secrets], resourceNames: [kvass-last-good], verbs: [get, patch]}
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [master-operator], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: master-operator-pull-secrets
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: ["mirror"], verbs: [get]}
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
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [workload-recommender], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
  name: master-operator-pull-secrets
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: master-operator-pull-secrets}
subjects:
- {kind: ServiceAccount, name: master-operator, namespace: metapilot-system}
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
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
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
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
          - --metrics-secure=true
          - --metrics-cert-dir=/etc/metapilot/metrics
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
            memory: 2Gi
          requests:
            cpu: 200m
            memory: 160Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
          - mountPath: /etc/metapilot/metrics
            name: metrics-cert
            readOnly: true
      volumes:
        - name: metrics-cert
          secret:
            secretName: metrics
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
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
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
          - --config.last-good-secret=metapilot-system/kvass-last-good
          - --shards.max=10
          - --label.tenant=tenant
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
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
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
          - --api-gateway-image=registry.example.org/metapilot/api-gateway:v1
          - --etcd-agent-image=registry.example.org/metapilot/etcd-agent:v1
          - --etcd-gateway-image=registry.example.org/metapilot/etcd-gateway:v1
          - --image=etcd@v3.6.14=registry.example.org/etcd:v3.6.14
          - --image=kubernetes@v1.36.3=registry.example.org/kubernetes:v1.36.3
          - --image-pull-secret=metapilot-system/mirror
          - --fleet-namespaces=eu-1,eu-2
          - --labeled-fleet-namespaces=true
          - --tenant-namespace-label=team=platform
          - --tenant-namespace-quota=requests.cpu=64
          - --tenant-namespace-quota=requests.memory=256Gi
          - --cluster-api=true
          - --follow-node-drains=true
          - --metrics-secure=true
          - --metrics-cert-dir=/etc/metapilot/metrics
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
        volumeMounts:
          - mountPath: /etc/metapilot/metrics
            name: metrics-cert
            readOnly: true
      volumes:
        - name: metrics-cert
          secret:
            secretName: metrics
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
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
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
          - --metrics-secure=true
          - --metrics-cert-dir=/etc/metapilot/metrics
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
          - mountPath: /etc/metapilot/metrics
            name: metrics-cert
            readOnly: true
          - mountPath: /token
            name: token
            readOnly: true
      volumes:
        - name: metrics-cert
          secret:
            secretName: metrics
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
# Sets the resources of each new tenant pod from the annotations of its namespace, even while Metapilot is down.
# Like the tenants, it is kept when the release is uninstalled.
# Sizes do not come from ConfigMap parameters: once the last policy that uses those is deleted, kube-apiserver serves
# stale ones until it restarts (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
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
  - {name: prefix, expression: "'sizing.metapilot.io/'"}
  mutations:
  # The component's own container and the sidecars of kube-apiserver each have a size under their name.
  - patchType: ApplyConfiguration
    # Every size has both requests and a memory limit (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: (has(object.spec.containers) ? object.spec.containers : []).filter(c, c.name == variables.component || c.name == 'api-gateway' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".limits.memory") in variables.sizes).map(c,
          Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {
              "cpu": variables.sizes[variables.prefix + c.name + ".requests.cpu"],
              "memory": variables.sizes[variables.prefix + c.name + ".requests.memory"]
            },
            limits: (variables.prefix + c.name + ".limits.cpu") in variables.sizes
              ? {"cpu": variables.sizes[variables.prefix + c.name + ".limits.cpu"], "memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
              : {"memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # GOMEMLIMIT is read at startup, so it is set together with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: (has(object.spec.containers) ? object.spec.containers : []).filter(c, c.name == variables.component || c.name == 'api-gateway' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".gomemlimit") in variables.sizes).map(c,
          Object.spec.containers{name: c.name, env: [Object.spec.containers.env{name: "GOMEMLIMIT", value: variables.sizes[variables.prefix + c.name + ".gomemlimit"]}]}
        )}}
  - patchType: ApplyConfiguration
    # Every size has both requests and a memory limit (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: (has(object.spec.initContainers) ? object.spec.initContainers : []).filter(c, c.name == 'konnectivity-server' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".limits.memory") in variables.sizes).map(c,
          Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {
              "cpu": variables.sizes[variables.prefix + c.name + ".requests.cpu"],
              "memory": variables.sizes[variables.prefix + c.name + ".requests.memory"]
            },
            limits: (variables.prefix + c.name + ".limits.cpu") in variables.sizes
              ? {"cpu": variables.sizes[variables.prefix + c.name + ".limits.cpu"], "memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
              : {"memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # GOMEMLIMIT is read at startup, so it is set together with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: (has(object.spec.initContainers) ? object.spec.initContainers : []).filter(c, c.name == 'konnectivity-server' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".gomemlimit") in variables.sizes).map(c,
          Object.spec.initContainers{name: c.name, env: [Object.spec.initContainers.env{name: "GOMEMLIMIT", value: variables.sizes[variables.prefix + c.name + ".gomemlimit"]}]}
        )}}
---
# Sizes the new pods of other operators' workloads from the annotations of their namespace, even while Metapilot is down.
# internal/sizing/podresize/stored.go describes the annotations. If anything fails, a pod keeps the size of its template.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: workloads.sizing.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {matchLabels: {sizing.metapilot.io/workloads: "true"}}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
  matchConditions:
  - name: not-a-size-check
    expression: "!(request.dryRun && 'sizing.metapilot.io/check' in object.metadata.?annotations.orValue({}))"
  - name: of-a-workload
    expression: object.metadata.?ownerReferences.orValue([]).exists(o, o.kind in ['ReplicaSet', 'StatefulSet'])
  - name: no-pod-level-resources
    expression: "!has(object.spec.resources)"
  variables:
  - name: owner
    expression: object.metadata.ownerReferences.filter(o, o.kind in ['ReplicaSet', 'StatefulSet'])[0]
  - name: workload
    expression: >-
      variables.owner.kind == 'StatefulSet' ? 'statefulset.' + variables.owner.name :
      'deployment.' + ('pod-template-hash' in object.metadata.?labels.orValue({})
        ? variables.owner.name.substring(0, variables.owner.name.lastIndexOf('-')) : variables.owner.name)
  # A LimitRange has already filled in what the template leaves unset.
  - name: defaulted
    expression: object.metadata.?annotations[?'kubernetes.io/limit-ranger'].orValue('').split(';')
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.?containers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('cpu.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'cpu'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {'cpu': s[2]}, limits: s[3] == '0' ? {} : {'cpu': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.?containers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('memory.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'memory'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {'memory': s[2]}, limits: s[3] == '0' ? {} : {'memory': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('cpu.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'cpu'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {'cpu': s[2]}, limits: s[3] == '0' ? {} : {'cpu': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('memory.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'memory'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {'memory': s[2]}, limits: s[3] == '0' ? {} : {'memory': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: sizing.metapilot.io
  matchResources:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: workloads.sizing.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: workloads.sizing.metapilot.io
---
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata:
  name: "general"
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxNodes: 10
  packing:
    mode: Auto
  provider:
    placeholders: {}
  scaleIn:
    belowPercent: 90
    mode: Auto
  selector:
    matchLabels:
      pool: general
  template:
    cpu: 16
    memory: 60Gi
---
# Packs the tenants' nodes that are in no other group, and is the default for groups without spec.packing.
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata:
  name: metapilot-savings
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  catchAll: true
  packing: {mode: Auto, window: 1m}
  provider:
    placeholders:
      image: "registry.k8s.io/pause:3.10"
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
    helm.sh/chart: metapilot-0.3.0
    release: prometheus
spec:
  groups:
  - name: cluster-scaler
    rules:
    - alert: MetapilotScalerDown
      annotations:
        description: No cluster-scaler metrics for 5 minutes. While it is down, OOM-killed
          components are not scaled up.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotscalerdown
        summary: The cluster-scaler is down or not being scraped.
      expr: absent(controller_runtime_reconcile_total{controller="clusterscaler"})
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotGrowthHeld
      annotations:
        description: The scale-up has been blocked for 10 minutes. Run metapilot -n
          {{ $labels.namespace }} explain {{ $labels.name }} for the reason.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotgrowthheld
        summary: Scale-up of {{ $labels.component }} in {{ $labels.namespace }}/{{ $labels.name
          }} is blocked by guard {{ $labels.guard }}.
      expr: metapilot_scaler_held{guard!~"cause|tolerance|hpa"} == 1
      for: 10m
      labels:
        severity: warning
    - alert: MetapilotOOMKillsRepeat
      annotations:
        description: The count covers all tenants. Either many tenants are affected,
          or one cannot be scaled up far enough.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoomkillsrepeat
        summary: '{{ $labels.component }} was OOM-killed {{ $value | humanize }} times
          in the last 30 minutes.'
      expr: sum by (component) (increase(metapilot_scaler_oom_kills_total[30m])) > 5
      for: 0m
      labels:
        severity: warning
    - alert: MetapilotFleetStopped
      annotations:
        description: Probes failed for at least 10% of tenants (two or more), or over
          half have no probe result. Scale-up continues. With shards, this concerns
          only the one that the label job names.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetstopped
        summary: Scale-down is suspended fleet-wide because tenant API probes are failing
          or have no result.
      expr: metapilot_scaler_fleet_stopped == 1
      for: 10m
      labels:
        severity: critical
    - alert: MetapilotFleetDownsStopped
      annotations:
        description: The rollback budget (regrets) has been exceeded for an hour. Group
          * is the whole fleet. Scale-up continues.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotfleetdownsstopped
        summary: Scale-down is suspended in group {{ $labels.group }} after too many
          rollbacks.
      expr: metapilot_scaler_fleet_downs_stopped == 1
      for: 1h
      labels:
        severity: info
  - name: controllers
    rules:
    - alert: MetapilotTenantsWithoutShard
      annotations:
        description: Their label metapilot.io/shard names no shard, or their shard has
          no leader. Run metapilot doctor.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantswithoutshard
        summary: No shard of the {{ $labels.program }} acts for {{ $value }} tenant(s).
      expr: max by (program) (metapilot_shard_fleet_tenants) - sum by (program) (max
        by (program, shard) (metapilot_shard_tenants)) > 0
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotDefaultShardDown
      annotations:
        description: Other shards are running, but work for the whole fleet and for
          objects without a tenant has stopped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotdefaultsharddown
        summary: The default shard of the {{ $labels.program }} has no leader, or is
          not being scraped.
      expr: count by (program) (metapilot_shard_tenants{shard=~"metapilot.io/shard=.+"})
        unless count by (program) (metapilot_shard_tenants{shard!~"metapilot.io/shard=.+"})
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotControllerMemoryHigh
      annotations:
        description: Near the limit, garbage collection slows it down, and then it is
          OOM-killed. Raise its memory.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollermemoryhigh
        summary: '{{ $labels.job }} needs {{ $value | humanizePercentage }} of its soft
          memory limit.'
      expr: |-
        max by (job) (
          (go_gc_heap_live_bytes{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}
            + go_memory_classes_heap_stacks_bytes)
          / go_gc_gomemlimit_bytes
        ) > 0.7
      for: 30m
      labels:
        severity: warning
    - alert: MetapilotControllerCPUHigh
      annotations:
        description: For 30 minutes it has used over 70% of its cores, or its goroutines
          have waited for one.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotcontrollercpuhigh
        summary: '{{ $labels.job }} is running out of CPU.'
      expr: |-
        max by (job) (
          rate(process_cpu_seconds_total{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}[10m])
          / go_sched_gomaxprocs_threads
        ) > 0.7 or max by (job) (histogram_quantile(0.9,
          rate(go_sched_latencies_seconds_bucket{job=~"(master-operator|workload-recommender|cluster-scaler)(-shard-.+)?"}[10m])
        )) > 0.02
      for: 30m
      labels:
        severity: warning
  - name: etcd
    rules:
    - alert: MetapilotTenantStalled
      annotations:
        description: It needs manual action, even if it still serves. Run metapilot
          -n {{ $labels.namespace }} status {{ $labels.name }} for the cause and the
          remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantstalled
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} is stalled.
      expr: metapilot_tenant_stalled == 1
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdStalled
      annotations:
        description: The operator cannot repair it alone. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.name }} for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdstalled
        summary: 'EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} is stalled:
          {{ $labels.reason }}.'
      expr: metapilot_etcd_cluster_stalled == 1
      for: 2m
      labels:
        severity: critical
    - alert: MetapilotEtcdNoQuorum
      annotations:
        description: It has accepted no writes for 5 minutes, or the operator cannot
          reach it. Run metapilot -n {{ $labels.namespace }} etcd status {{ $labels.name
          }}.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnoquorum
        summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} has no quorum.
      expr: metapilot_etcd_cluster_has_quorum == 0 unless on (namespace, name) metapilot_etcd_cluster_stalled
        == 1
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotEtcdGatewayDown
      annotations:
        description: Its clients cannot reach etcd. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.name }}.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewaydown
        summary: The gateway of EtcdCluster {{ $labels.namespace }}/{{ $labels.name
          }} is down.
      expr: metapilot_etcd_cluster_gateway_available == 0
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotEtcdMembersUnhealthy
      annotations:
        description: It has quorum, but tolerates fewer failures. Run metapilot -n {{
          $labels.namespace }} etcd status {{ $labels.name }}.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmembersunhealthy
        summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} has fewer healthy
          members than desired.
      expr: metapilot_etcd_cluster_members_healthy < metapilot_etcd_cluster_members_desired
        and on (namespace, name) metapilot_etcd_cluster_has_quorum == 1
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdRolloutSlow
      annotations:
        description: New settings, CAs or sizes do not reach them. The EtcdCluster's
          condition WorkloadReady says what they wait for.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrolloutslow
        summary: Members of EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} have
          been waiting for a restart for an hour.
      expr: metapilot_etcd_cluster_rolling_out == 1
      for: 1h
      labels:
        severity: warning
    - alert: MetapilotEtcdAlarm
      annotations:
        description: The cluster rejects writes until the alarm is cleared. Run metapilot
          -n {{ $labels.namespace }} etcd inspect {{ $labels.name }}.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdalarm
        summary: Member {{ $labels.member }} of EtcdCluster {{ $labels.namespace }}/{{
          $labels.name }} has the {{ $labels.alarm }} alarm.
      expr: metapilot_etcd_member_alarm == 1
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotEtcdNearQuota
      annotations:
        description: At 100% it rejects writes. Run metapilot -n {{ $labels.namespace
          }} etcd inspect {{ $labels.name }} to see what takes the space.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnearquota
        summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} uses more than
          80% of its quota.
      expr: max by (namespace, name) (metapilot_etcd_member_db_size_bytes) / max by
        (namespace, name) (metapilot_etcd_cluster_quota_bytes > 0) > 0.8
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdBackupFailing
      annotations:
        description: Recent changes could not be restored. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.cluster }} for the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackupfailing
        summary: EtcdBackup {{ $labels.namespace }}/{{ $labels.name }} is not current.
      expr: metapilot_etcd_backup_ready == 0
      for: 15m
      labels:
        severity: critical
    - alert: MetapilotEtcdDrillFailed
      annotations:
        description: The backup may not be restorable. Run metapilot -n {{ $labels.namespace
          }} etcd restore {{ $labels.cluster }} --backup {{ $labels.name }} --dry-run.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcddrillfailed
        summary: The last restore drill of EtcdBackup {{ $labels.namespace }}/{{ $labels.name
          }} failed.
      expr: metapilot_etcd_backup_drill_succeeded == 0
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotEtcdRestoreStalled
      annotations:
        description: The cluster may be stopped meanwhile. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.cluster }} for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrestorestalled
        summary: EtcdRestore {{ $labels.namespace }}/{{ $labels.name }} needs manual
          action.
      expr: metapilot_etcd_restore_stalled == 1
      for: 2m
      labels:
        severity: critical
    - alert: MetapilotEtcdMigrationStalled
      annotations:
        description: Run kubectl -n {{ $labels.namespace }} describe etcdmigration {{
          $labels.name }} for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmigrationstalled
        summary: EtcdMigration {{ $labels.namespace }}/{{ $labels.name }} needs manual
          action.
      expr: metapilot_etcd_migration_stalled == 1
      for: 10m
      labels:
        severity: warning
    - alert: MetapilotEtcdCriticalFinding
      annotations:
        description: Data or availability is at risk. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.cluster }} for the finding and its remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdcriticalfinding
        summary: The {{ $labels.check }} check of EtcdCluster {{ $labels.namespace }}/{{
          $labels.cluster }} has a critical finding.
      expr: metapilot_etcd_inspection_findings{level="Critical"} > 0
      for: 6m
      labels:
        severity: critical
    - alert: MetapilotEtcdWarningFinding
      annotations:
        description: It has lasted 30 minutes. Run metapilot -n {{ $labels.namespace
          }} etcd status {{ $labels.cluster }} for the finding and its remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdwarningfinding
        summary: The {{ $labels.check }} check of EtcdCluster {{ $labels.namespace }}/{{
          $labels.cluster }} has a warning.
      expr: metapilot_etcd_inspection_findings{level="Warning"} > 0
      for: 30m
      labels:
        severity: warning
    - alert: MetapilotEtcdChecksNotRunning
      annotations:
        description: They have not covered EtcdCluster {{ $labels.cluster }} for an
          hour. The status of the EtcdInspection has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdchecksnotrunning
        summary: Some checks of EtcdInspection {{ $labels.namespace }}/{{ $labels.name
          }} cannot run.
      expr: sum by (namespace, name, cluster) (metapilot_etcd_inspection_check_unknown)
        > 0
      for: 60m
      labels:
        severity: warning
    - alert: MetapilotEtcdInspectionOverdue
      annotations:
        description: Its findings about EtcdCluster {{ $labels.cluster }} are outdated.
          Check its Ready condition and the master-operator.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdinspectionoverdue
        summary: EtcdInspection {{ $labels.namespace }}/{{ $labels.name }} is overdue.
      expr: time() - metapilot_etcd_inspection_due_timestamp_seconds > 1800
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdMirrorLagging
      annotations:
        description: A promotion would lose more writes than spec.maxLag allows. Its
          Ready condition has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrorlagging
        summary: EtcdMirror {{ $labels.namespace }}/{{ $labels.name }} is lagging.
      expr: metapilot_etcd_mirror_lag_seconds > metapilot_etcd_mirror_max_lag_seconds
      for: 5m
      labels:
        severity: warning
    - alert: MetapilotEtcdMirrorNotPromotable
      annotations:
        description: The copy has not finished, differs from the source, or does not
          fit the target. Its Ready condition has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrornotpromotable
        summary: EtcdMirror {{ $labels.namespace }}/{{ $labels.name }} has no usable
          standby.
      expr: metapilot_etcd_mirror_promotable == 0
      for: 30m
      labels:
        severity: warning
    - alert: MetapilotEtcdBackupHistoryLost
      annotations:
        description: Objects were deleted from the storage, or a key was replaced. The
          condition HistoryIntact has the range and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackuphistorylost
        summary: EtcdBackup {{ $labels.namespace }}/{{ $labels.name }} can restore less
          than its retention keeps.
      expr: metapilot_etcd_backup_history_lost == 1
      for: 2m
      labels:
        severity: critical
    - alert: MetapilotEtcdNotSpread
      annotations:
        description: The condition QuorumSpread names the members that share it.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnotspread
        summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} would lose its
          quorum with one node or zone.
      expr: metapilot_etcd_cluster_quorum_spread == 0
      for: 15m
      labels:
        severity: warning
  - name: gateways
    rules:
    - alert: MetapilotAPIGatewayRulesInvalid
      annotations:
        description: The last valid rules stay in force. The gateway's log names the
          error.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotapigatewayrulesinvalid
        summary: The API gateway in namespace {{ $labels.namespace }} cannot load some
          rules.
      expr: max by (namespace) (metapilot_api_gateway_rule_errors) > 0
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdGatewayRulesInvalid
      annotations:
        description: The last valid rules stay in force. The gateway's log names the
          error.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrulesinvalid
        summary: An etcd gateway in namespace {{ $labels.namespace }} cannot load its
          rules.
      expr: min by (namespace) (metapilot_etcd_gateway_config_valid) == 0
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdGatewayRejecting
      annotations:
        description: It has rejected more than one request per second for 15 minutes.
          Find the client, or raise the limit.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrejecting
        summary: Rule {{ $labels.rule }} of the etcd gateway in namespace {{ $labels.namespace
          }} rejects requests.
      expr: sum by (namespace, rule) (rate(metapilot_etcd_gateway_qos_requests_total{result="rejected"}[5m]))
        > 1
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotEtcdGatewayFenced
      annotations:
        description: A migration has paused its clients for over a minute. Check that
          the master-operator runs.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayfenced
        summary: The etcd gateway in namespace {{ $labels.namespace }} holds writes
          at a fence.
      expr: sum by (namespace) (metapilot_etcd_gateway_fenced_writes) > 0
      for: 1m
      labels:
        severity: critical
  - name: kvass
    rules:
    - alert: KvassNoLeader
      annotations:
        description: Shards keep scraping their targets, but new targets and those of
          a failed shard are not assigned.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
        summary: No kvass coordinator is the leader.
      expr: sum(metapilot_kvass_leader) == 0 or absent(metapilot_kvass_leader)
      for: 5m
      labels:
        severity: warning
    - alert: KvassTargetsUncovered
      annotations:
        description: Some targets have been unassigned for 5 minutes. Their metrics
          are not being collected.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
        summary: 'Targets not assigned to any shard: {{ $value }}.'
      expr: metapilot_kvass_targets{stage="uncovered"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: critical
    - alert: KvassTargetsNotConfirmed
      annotations:
        description: Some assignments have been unconfirmed for 10 minutes. A moving
          target is still scraped by its old shard; a new one is not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
        summary: 'Assigned targets that their shards have not scraped yet: {{ $value
          }}.'
      expr: sum by (instance) (metapilot_kvass_targets{stage=~"planned|ordered"}) >
        0 and on (instance) metapilot_kvass_leader == 1
      for: 10m
      labels:
        severity: warning
    - alert: KvassShardsLost
      annotations:
        description: Their targets are reassigned to other shards, as far as capacity
          allows.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
        summary: 'Shards that do not respond to the coordinator: {{ $value }}.'
      expr: metapilot_kvass_shards{state="lost"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: warning
    - alert: KvassJobNotDiscovered
      annotations:
        description: The job's service discovery is unsupported or has not responded.
          Its new targets are not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassjobnotdiscovered
        summary: 'Targets of job {{ $labels.scrape_job }} cannot be discovered: {{ $labels.reason
          }}.'
      expr: metapilot_kvass_job_undiscovered == 1 and on (instance) metapilot_kvass_leader
        == 1
      for: 10m
      labels:
        severity: critical
    - alert: KvassDiscoveryFailing
      annotations:
        description: Known targets are still scraped, but changes to them are missed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassdiscoveryfailing
        summary: Service discovery {{ $labels.mechanism }} keeps failing{{ with $labels.config
          }} for job {{ . }}{{ end }}.
      expr: (sum by (instance, mechanism, config) (increase(prometheus_sd_refresh_failures_total[10m]))
        or label_replace(sum by (instance) (increase(prometheus_sd_consul_rpc_failures_total[10m])),
        "mechanism", "consul", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_dns_lookup_failures_total[10m])),
        "mechanism", "dns", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_file_read_errors_total[10m])),
        "mechanism", "file", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_kubernetes_failures_total[10m])),
        "mechanism", "kubernetes", "", "") or label_replace(sum by (instance) (increase(metapilot_kvass_pod_watch_failures_total[10m])),
        "mechanism", "tenants", "", "") ) > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 15m
      labels:
        severity: warning
    - alert: KvassConfigInvalid
      annotations:
        description: The last good version is in use. Other tenants are still added
          and removed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassconfiginvalid
        summary: A Prometheus configuration is invalid or was rejected ({{ $labels.source
          }}).
      expr: metapilot_kvass_config_errors > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 10m
      labels:
        severity: warning
    - alert: KvassShardOverCapacity
      annotations:
        description: It has been more than 10% over for 30 minutes, and may run out
          of memory.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardovercapacity
        summary: Shard {{ $labels.shard }} is over its capacity.
      expr: metapilot_kvass_shard_load_ratio > 1.1 and on (instance) metapilot_kvass_leader
        == 1
      for: 30m
      labels:
        severity: warning
    - alert: KvassTargetsOverLimit
      annotations:
        description: Their scrapes fail, and none of their series is stored.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsoverlimit
        summary: 'Targets that exceed their sample or size limit: {{ $value }}.'
      expr: metapilot_kvass_targets_down{reason="Limit"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: warning
    - alert: KvassTargetsIsolated
      annotations:
        description: They stay on the second shard, and are not scraped while it is
          down.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsisolated
        summary: 'Targets that are isolated because two shards crashed with them: {{
          $value }}.'
      expr: metapilot_kvass_targets_isolated > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 1m
      labels:
        severity: critical
  - name: kvass-shards
    rules:
    - alert: KvassShardStorageFailing
      annotations:
        description: WAL writes or compactions are failing. The volume may be full.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardstoragefailing
        summary: Shard {{ $labels.pod }} cannot write to its volume.
      expr: sum by (pod) (increase(prometheus_tsdb_wal_writes_failed_total{job="metapilot-shards"}[15m]))
        > 0 or sum by (pod) (increase(prometheus_tsdb_compactions_failed_total{job="metapilot-shards"}[15m]))
        > 0
      for: 5m
      labels:
        severity: critical
    - alert: KvassShardRemoteWriteFailing
      annotations:
        description: Samples have been rejected or retried for 15 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardremotewritefailing
        summary: Remote write of shard {{ $labels.pod }} is failing.
      expr: sum by (pod) (rate(prometheus_remote_storage_samples_failed_total{job="metapilot-shards"}[5m]))
        > 0 or sum by (pod) (rate(prometheus_remote_storage_samples_retried_total{job="metapilot-shards"}[5m]))
        > 0
      for: 15m
      labels:
        severity: warning
  - name: master-operator
    rules:
    - alert: MetapilotOperatorDown
      annotations:
        description: No master-operator metrics for 5 minutes. While it is down, tenants
          keep running but are not repaired or resized, and certificates are not renewed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatordown
        summary: The master-operator is down or not being scraped.
      expr: absent(controller_runtime_reconcile_total{controller="tenantcluster"})
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotOperatorFailing
      annotations:
        description: The master-operator has had this error rate for 15 minutes. Changes
          to the affected tenants are delayed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
        summary: More than 20% of the reconciles of controller {{ $labels.controller
          }} are failing.
      expr: sum by (job, controller) (rate(controller_runtime_reconcile_errors_total[10m])
        and on (job, instance) controller_runtime_reconcile_total{controller="tenantcluster"})
        > 0.2 * sum by (job, controller) (rate(controller_runtime_reconcile_total[10m]))
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotOperatorProbesDelayed
      annotations:
        description: It has more tenants than its probe rate or CPU allows, so it notices
          failures later.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorprobesdelayed
        summary: Probes of {{ $labels.job }} wait {{ $value | humanizeDuration }} for
          their turn.
      expr: sum by (job) (rate(workqueue_queue_duration_seconds_sum{name="prober"}[10m]))
        / sum by (job) (rate(workqueue_queue_duration_seconds_count{name="prober"}[10m]))
        > 3
      for: 30m
      labels:
        severity: warning
    - alert: MetapilotTenantNotReady
      annotations:
        description: Its control plane has failed health checks for 10 minutes. Run
          metapilot -n {{ $labels.namespace }} status {{ $labels.name }} for the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotready
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} is not usable.
      expr: metapilot_tenant_ready == 0
      for: 10m
      labels:
        severity: critical
    - alert: MetapilotTenantCertificateEnds
      annotations:
        description: The master-operator has not renewed it. When it expires, the component
          that uses it can no longer connect.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantcertificateends
        summary: A certificate of tenant {{ $labels.namespace }}/{{ $labels.name }}
          expires in {{ $value | humanizeDuration }}.
      expr: metapilot_tenant_certificate_not_after_timestamp_seconds - time() < 2 *
        86400
      for: 1h
      labels:
        severity: critical
    - alert: MetapilotTenantFeatureNotReady
      annotations:
        description: The control plane may serve while its workers or outside clients
          are affected. The condition's message has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantfeaturenotready
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} has {{ $labels.condition
          }}=False.
      expr: metapilot_tenant_feature_not_ready == 1
      for: 30m
      labels:
        severity: warning
    - alert: MetapilotNodeOperationStalled
      annotations:
        description: Its nodes may stay cordoned and half drained. The Stalled condition
          has the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationstalled
        summary: 'NodeOperation {{ $labels.namespace }}/{{ $labels.name }} is stalled:
          {{ $labels.reason }}.'
      expr: metapilot_node_operation_stalled == 1
      for: 10m
      labels:
        severity: warning
    - alert: MetapilotNodeOperationSlow
      annotations:
        description: It is paused, or waits for a budget, an etcd cluster or a limit.
          status.plan says what each pod waits for.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationslow
        summary: NodeOperation {{ $labels.namespace }}/{{ $labels.name }} has been draining
          for 6 hours.
      expr: metapilot_node_operation_remaining_pods > 0
      for: 6h
      labels:
        severity: warning
    - alert: MetapilotTenantOperationSlow
      annotations:
        description: It is paused or waits for something. The TenantCluster's status
          shows the phase and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantoperationslow
        summary: The {{ $labels.operation }} of tenant {{ $labels.namespace }}/{{ $labels.name
          }} has not finished in 6 hours.
      expr: metapilot_tenant_operation_in_progress == 1
      for: 6h
      labels:
        severity: warning
    - alert: MetapilotNodeGroupStalled
      annotations:
        description: It may not add, remove or repair nodes until the cause in its Stalled
          condition is fixed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupstalled
        summary: NodeGroup {{ $labels.name }} is stalled with the reason {{ $labels.reason
          }}.
      expr: metapilot_node_group_stalled{reason!="BreakerOpen"} == 1
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotNodeGroupLacksNodes
      annotations:
        description: Control-plane pods, scale-ups or headroom have waited for a node
          for 20 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegrouplacksnodes
        summary: NodeGroup {{ $labels.name }} lacks nodes.
      expr: metapilot_node_group_nodes{state="needed"} > 0
      for: 20m
      labels:
        severity: warning
    - alert: MetapilotNodeGroupBreakerOpen
      annotations:
        description: So many failures probably have a common cause, such as a zone or
          network outage.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupbreakeropen
        summary: Many nodes are not Ready, and NodeGroup {{ $labels.name }} repairs
          none.
      expr: metapilot_node_group_breaker_open == 1
      for: 5m
      labels:
        severity: critical
    - alert: MetapilotTenantEndpointDown
      annotations:
        description: Its API servers work, but workers and users are cut off. The condition
          EndpointReachable has the address and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantendpointdown
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} cannot be reached
          at its endpoint.
      expr: metapilot_tenant_safeguard_failing{reason="EndpointUnreachable"} == 1 or
        (metapilot_tenant_safeguard_failing{reason="NeverReached"} == 1 and on (namespace,
        name) metapilot_tenant_safeguard_failing{reason="NeverReached"} offset 10m)
      for: 2m
      labels:
        severity: critical
    - alert: MetapilotTenantSafeguardFailing
      annotations:
        description: Something that its spec relies on is missing. The condition's message
          has the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantsafeguardfailing
        summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} has {{ $labels.condition
          }}=False ({{ $labels.reason }}).
      expr: metapilot_tenant_safeguard_failing{reason!="EndpointUnreachable"} == 1
      for: 5m
      labels:
        severity: warning
  - name: tenants
    rules:
    - alert: MetapilotTenantAPIErrors
      annotations:
        description: Its API servers have returned this share of 5xx responses for 10
          minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapierrors
        summary: More than 5% of the API requests of tenant {{ $labels.fleet }}/{{ $labels.tenant
          }} fail.
      expr: sum by (fleet, tenant) (rate(apiserver_request_total{tenant!="", code=~"5.."}[5m]))
        / sum by (fleet, tenant) (rate(apiserver_request_total{tenant!=""}[5m])) > 0.05
      for: 10m
      labels:
        severity: critical
    - alert: MetapilotTenantAPISlow
      annotations:
        description: This has lasted for 15 minutes. Watches and the time in queues
          are not counted.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapislow
        summary: More than 5% of the API requests of tenant {{ $labels.fleet }}/{{ $labels.tenant
          }} take over a second.
      expr: sum by (fleet, tenant) (rate(apiserver_flowcontrol_request_execution_seconds_bucket{tenant!="",
        type="regular", le=~"1|1.0"}[5m])) / sum by (fleet, tenant) (rate(apiserver_flowcontrol_request_execution_seconds_count{tenant!="",
        type="regular"}[5m])) < 0.95
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotTenantEtcdDiskSlow
      annotations:
        description: More than 1% of its WAL syncs have taken over 256 ms for 15 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcddiskslow
        summary: The disk of {{ $labels.pod }} of tenant {{ $labels.fleet }}/{{ $labels.tenant
          }} is slow.
      expr: sum by (fleet, tenant, pod) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{tenant!="",
        le="0.256"}[5m])) / sum by (fleet, tenant, pod) (rate(etcd_disk_wal_fsync_duration_seconds_count{tenant!=""}[5m]))
        < 0.99
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotTenantEtcdLeaderChanges
      annotations:
        description: It has changed more than five times within 15 minutes. Writes stall
          during each election.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcdleaderchanges
        summary: The leader of {{ $labels.job }} of tenant {{ $labels.fleet }}/{{ $labels.tenant
          }} keeps changing.
      expr: max by (fleet, tenant, job) (increase(etcd_server_leader_changes_seen_total{tenant!=""}[15m]))
        > 5
      for: 10m
      labels:
        severity: warning
    - alert: MetapilotTenantScrapeFailing
      annotations:
        description: At least one pod has had no metrics for 15 minutes, so its other
          alerts cannot fire.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantscrapefailing
        summary: Scrapes of {{ $labels.job }} of tenant {{ $labels.fleet }}/{{ $labels.tenant
          }} are failing.
      expr: min by (fleet, tenant, job) (up{tenant!="", fleet!=""}) == 0
      for: 15m
      labels:
        severity: warning
    - alert: MetapilotTenantNotScraped
      annotations:
        description: It has been serving for 15 minutes, but no shard has its API servers
          as targets.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotscraped
        summary: Tenant {{ $labels.fleet }}/{{ $labels.tenant }} is not scraped.
      expr: max by (fleet, tenant) (label_join(label_join(metapilot_tenant_ready, "fleet",
        "", "namespace"), "tenant", "", "name")) == 1 unless on (fleet, tenant) up{job="kube-apiserver"}
        and on () count(max_over_time(up{job="kube-apiserver", tenant!=""}[1h]))
      for: 15m
      labels:
        severity: warning
  - name: workload-recommender
    rules:
    - alert: MetapilotRecommenderSilent
      annotations:
        description: It is down, stuck or not being scraped. Stale WorkloadProfiles
          block scale-down; scale-up for OOM kills and utilization continues.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommendersilent
        summary: The workload-recommender has not collected usage for 10 minutes.
      expr: sum by (job) (increase(metapilot_recommender_pass_seconds_count[10m])) ==
        0 or absent(metapilot_recommender_pass_seconds_count)
      for: 5m
      labels:
        severity: warning
    - alert: MetapilotRecommenderBlind
      annotations:
        description: Its sources return errors, no data or invalid data. Stale WorkloadProfiles
          block scale-down.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotrecommenderblind
        summary: The workload-recommender is running but receives no valid usage samples.
      expr: sum by (job) (increase(metapilot_recommender_pass_seconds_count[10m])) >
        0 unless sum by (job) (increase(metapilot_recommender_samples_total{fault="None"}[10m]))
        > 0 unless max by (job) (metapilot_shard_tenants) == 0 unless on () (count(metapilot_tenant_hibernated)
        unless count(metapilot_tenant_ready))
      for: 10m
      labels:
        severity: warning
---
# The weakest policy there can be, so that a mode set anywhere else wins. Only this namespace reaches the whole fleet.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: metapilot-savings
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  priority: -1000
  mode: {down: Auto}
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
    helm.sh/chart: metapilot-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  endpoints:
  - port: metrics
    honorLabels: true # keeps the tenant's namespace label
    scheme: https
    tlsConfig:
      ca: {secret: {name: "metrics", key: ca.crt}}
      serverName: cluster-scaler.metapilot-system.svc
    authorization:
      credentials:
        name: metrics-reader
        key: token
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
    helm.sh/chart: metapilot-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
  endpoints:
  - port: web
    honorLabels: true # keeps the tenant's namespace label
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
    helm.sh/chart: metapilot-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  endpoints:
  - port: metrics
    honorLabels: true # keeps the tenant's namespace label
    scheme: https
    tlsConfig:
      ca: {secret: {name: "metrics", key: ca.crt}}
      serverName: master-operator.metapilot-system.svc
    authorization:
      credentials:
        name: metrics-reader
        key: token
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
    helm.sh/chart: metapilot-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  endpoints:
  - port: metrics
    honorLabels: true # keeps the tenant's namespace label
    scheme: https
    tlsConfig:
      ca: {secret: {name: "metrics", key: ca.crt}}
      serverName: workload-recommender.metapilot-system.svc
    authorization:
      credentials:
        name: metrics-reader
        key: token
---
# Without this policy the master-operator could reach any Secret: by binding itself, or through a pod that mounts it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-scope.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: ["", apps, policy, rbac.authorization.k8s.io, networking.k8s.io, gateway.networking.k8s.io, route.openshift.io]
      apiVersions: ["*"]
      resources: ["*/*"]
      operations: [CREATE, UPDATE, DELETE]
      scope: "*"
  matchConditions:
  - name: master-operator
    expression: "request.userInfo.username == 'system:serviceaccount:metapilot-system:master-operator'"
  - {name: not-an-event, expression: "request.resource.resource != 'events'"}
  # Changing a node and evicting a pod reveal no Secret.
  - {name: not-a-node-update, expression: "request.resource.resource != 'nodes' || request.operation != 'UPDATE'"}
  - {name: not-an-eviction, expression: "request.kind.kind != 'Eviction'"}
  variables:
  - {name: isNamespace, expression: "request.resource.resource == 'namespaces'"}
  - {name: isBinding, expression: "request.resource.resource == 'rolebindings'"}
  - name: target
    expression: "variables.isNamespace ? (object != null ? object : oldObject).metadata.name : request.namespace"
  - {name: inTenant, expression: "variables.target.matches('^tc-.+-[0-9a-f]{8}$')"}
  - name: inFleet
    expression: >-
      !variables.isNamespace && (variables.target in ["eu-1","eu-2"]
      || has(namespaceObject.metadata.labels) && 'metapilot.io/fleet-namespace' in namespaceObject.metadata.labels
      && namespaceObject.metadata.labels['metapilot.io/fleet-namespace'] == 'true')
  # It may give up its access anywhere.
  - name: revokes
    expression: >-
      variables.isBinding && (object == null || oldObject != null && has(oldObject.metadata.deletionTimestamp) &&
      !has(object.metadata.finalizers))
  # A placeholder pod of a NodeGroup has no access to a Secret or a token.
  - name: isPlaceholder
    expression: >-
      request.kind.kind == 'Pod' && request.namespace == 'metapilot-system' &&
      'metapilot.io/placeholder' in (oldObject != null ? oldObject : object).metadata.?labels.orValue({}) &&
      (request.operation == 'DELETE' || request.operation == 'CREATE' &&
      !object.spec.?automountServiceAccountToken.orValue(true) && !has(object.spec.volumes) && !has(object.spec.initContainers) &&
      !object.spec.?hostPID.orValue(false) && !object.spec.?hostNetwork.orValue(false) && object.spec.securityContext.runAsNonRoot &&
      object.spec.containers.all(c, !has(c.env) && !has(c.envFrom) && !c.securityContext.allowPrivilegeEscalation &&
      !has(c.securityContext.capabilities.add)))
  - {name: level, expression: "'pod-security.kubernetes.io/enforce'"}
  validations:
  - expression: "variables.inTenant || variables.inFleet || variables.revokes || variables.isPlaceholder"
    messageExpression: "'the master-operator may write only in fleet and tenant namespaces, not in ' + variables.target"
    reason: Forbidden
  - expression: >-
      !variables.isBinding || variables.revokes ||
      object.metadata.name == 'metapilot:master-operator-secrets' && object.roleRef.kind == 'ClusterRole' &&
      object.roleRef.name == object.metadata.name && object.subjects.all(s,
      s.kind == 'ServiceAccount' && s.name == 'master-operator' && s.namespace == 'metapilot-system')
    message: the master-operator may bind only its own role, and only to itself
    reason: Forbidden
  # A privileged pod could read the Secrets of other pods on its node.
  - expression: >-
      !variables.isNamespace || object == null || object.metadata.?labels[variables.level].orValue('') in
      ['restricted', oldObject == null ? 'restricted' : oldObject.metadata.?labels[variables.level].orValue('')]
    message: the master-operator may not lower the Pod Security level of a namespace
    reason: Forbidden
---
# The master-operator acts on a TenantCluster with its own permissions. A value that an object already has stays allowed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenants.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [tenantclusters], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: "!(request.userInfo.username in [\"system:serviceaccount:metapilot-system:master-operator\",\"system:serviceaccount:metapilot-system:cluster-scaler\"]) \u0026\u0026 (!request.userInfo.?groups.orValue([]).exists(g, g in []) || 'cluster.x-k8s.io/cloned-from-name' in dyn(object).metadata.?annotations.orValue({}))"}
  variables:
  - {name: old, expression: "oldObject == null ? dyn({'spec': {}}) : dyn(oldObject)"}
  - {name: placement, expression: "object.spec.?placement.orValue({})"}
  - {name: oldPlacement, expression: "variables.old.spec.?placement.orValue({})"}
  - {name: images, expression: "[object.spec.?imageRepository, object.spec.?etcd.?image, object.spec.?apiServer.?image, object.spec.?scheduler.?image,\nobject.spec.?controllerManager.?image, object.spec.?workers.?konnectivity.?serverImage].map(i, i.orValue(''))"}
  - {name: oldImages, expression: "[variables.old.spec.?imageRepository, variables.old.spec.?etcd.?image, variables.old.spec.?apiServer.?image, variables.old.spec.?scheduler.?image,\nvariables.old.spec.?controllerManager.?image, variables.old.spec.?workers.?konnectivity.?serverImage].map(i, i.orValue(''))"}
  - {name: extras, expression: "object.spec.?extraComponents.orValue([])"}
  - {name: oldExtras, expression: "variables.old.spec.?extraComponents.orValue([])"}
  - {name: sizes, expression: "[object.spec.?sizing.orValue({})].map(s, s.filter(k, k != 'auxiliary').map(k, s[k]) +\ns.?auxiliary.orValue({}).map(k, s.auxiliary[k]))[0].map(c, c.?resources.orValue({}))"}
  - {name: oldSizes, expression: "[variables.old.spec.?sizing.orValue({})].map(s, s.filter(k, k != 'auxiliary').map(k, s[k]) +\ns.?auxiliary.orValue({}).map(k, s.auxiliary[k]))[0].map(c, c.?resources.orValue({}))"}
  - {name: metadata, expression: "[object.spec.?podMetadata.orValue([]) + [object.spec.?namespaceMetadata.orValue({})]].map(all,\nall.map(m, m.?labels.orValue({})) + all.map(m, m.?annotations.orValue({})))[0]"}
  - {name: oldMetadata, expression: "[variables.old.spec.?podMetadata.orValue([]) + [variables.old.spec.?namespaceMetadata.orValue({})]].map(all,\nall.map(m, m.?labels.orValue({})) + all.map(m, m.?annotations.orValue({})))[0]"}
  - {name: route, expression: "object.spec.expose.?route.orValue({})"}
  - {name: oldRoute, expression: "variables.old.spec.?expose.?route.orValue({})"}
  validations:
  - expression: >-
      !has(variables.placement.priorityClassName) || variables.placement.priorityClassName in ["metapilot-control-plane"] ||
      variables.placement.?priorityClassName == variables.oldPlacement.?priorityClassName
    message: "spec.placement.priorityClassName is not allowed; the chart's tenantPolicy.priorityClasses has [metapilot-control-plane]"
    reason: Forbidden
  - expression: >-
      !has(variables.placement.runtimeClassName) || variables.placement.runtimeClassName in [] ||
      variables.placement.?runtimeClassName == variables.oldPlacement.?runtimeClassName
    message: "spec.placement.runtimeClassName is not allowed; the chart's tenantPolicy.runtimeClasses has []"
    reason: Forbidden
  - expression: >-
      variables.placement.?tolerations.orValue([]).all(t,
      t.?key.orValue('') in ["node.kubernetes.io/not-ready","node.kubernetes.io/unreachable"] || t in variables.oldPlacement.?tolerations.orValue([]))
    message: "spec.placement.tolerations has a key that is not allowed; the chart's tenantPolicy.tolerations has [node.kubernetes.io/not-ready node.kubernetes.io/unreachable]"
    reason: Forbidden
  - expression: >-
      variables.images.all(i, i == '' || i in variables.oldImages ||
      [].exists(r, i == r || i.startsWith(r + '/')))
    message: "an image or spec.imageRepository is not from an allowed registry; the chart's tenantPolicy.registries allows []"
    reason: Forbidden
  - expression: >-
      variables.extras.all(c, variables.oldExtras.exists(old, old.image == c.image) ||
      [].exists(i, c.image == i ||
      !string(i).matches(':[^/]*$') && [':', '@'].exists(s, c.image.startsWith(string(i) + s))))
    message: "spec.extraComponents has an image that is not allowed; the chart's tenantPolicy.componentImages has []"
    reason: Forbidden
  - expression: >-
      variables.extras.all(c, variables.oldExtras.exists(old, old.name == c.name && old.?memoryLimit == c.?memoryLimit) ||
      !quantity(string(c.?memoryLimit.orValue('0'))).isGreaterThan(quantity("64Gi")))
    message: "a memoryLimit in spec.extraComponents exceeds the chart's tenantPolicy.max.memory of 64Gi"
    reason: Forbidden
  - expression: >-
      variables.metadata.all(m, m.all(key,
      key in ["elbv2.k8s.aws/pod-readiness-gate-inject"] || variables.oldMetadata.exists(old, key in old && old[key] == m[key])))
    message: "spec.podMetadata or spec.namespaceMetadata has a key that is not allowed; the chart's tenantPolicy.metadataKeys has [elbv2.k8s.aws/pod-readiness-gate-inject]"
    reason: Forbidden
  - expression: >-
      oldObject != null || object.spec.expose.type in ["ClusterIP","NodePort","LoadBalancer","TLSRoute","OpenShiftRoute"]
    message: "spec.expose.type is not allowed; the chart's tenantPolicy.exposeTypes has [ClusterIP NodePort LoadBalancer TLSRoute OpenShiftRoute]"
    reason: Forbidden
  - expression: >-
      !has(variables.route.gateway) || variables.route.?gateway == variables.oldRoute.?gateway ||
      variables.route.gateway.?namespace.orValue(request.namespace) + '/' + variables.route.gateway.name in ["edge/public"]
    message: "spec.expose.route.gateway is not allowed; the chart's tenantPolicy.gateways has [edge/public]"
    reason: Forbidden
  - expression: "oldObject == null || variables.route.?tunnelHostname == variables.oldRoute.?tunnelHostname"
    message: spec.expose.route.tunnelHostname is checked against other tenants' hostnames only at creation, so only the chart's tenantPolicy.exemptGroups can change it
    reason: Forbidden
  - expression: >-
      object.spec.?preset.orValue('S') in ["S","M","L","XL"] ||
      oldObject != null && object.spec.?preset == oldObject.spec.?preset
    message: "spec.preset is not allowed; the chart's tenantPolicy.presets has [S M L XL]"
    reason: Forbidden
  - expression: >-
      variables.sizes.all(s, s in variables.oldSizes || s.all(kind, s[kind].all(r,
      !quantity(string(s[kind][r])).isGreaterThan(quantity({"cpu":"16","memory":"64Gi"}[r])))))
    message: "spec.sizing exceeds the chart's tenantPolicy.max of 16 CPUs and 64Gi of memory"
    reason: Forbidden
  - expression: >-
      object.spec.?etcd.?storage.?size == variables.old.spec.?etcd.?storage.?size ||
      !quantity(string(object.spec.?etcd.?storage.?size.orValue('0'))).isGreaterThan(quantity("100Gi"))
    message: "spec.etcd.storage.size exceeds the chart's tenantPolicy.max.storage of 100Gi"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: overrides.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [clusterscalers], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: "!(request.userInfo.username in [\"system:serviceaccount:metapilot-system:master-operator\",\"system:serviceaccount:metapilot-system:cluster-scaler\"]) \u0026\u0026 (!request.userInfo.?groups.orValue([]).exists(g, g in []) || 'cluster.x-k8s.io/cloned-from-name' in dyn(object).metadata.?annotations.orValue({}))"}
  - {name: of-a-tenant, expression: "size(object.?spec.?workloads.orValue([])) == 0"}
  validations:
  - expression: >-
      object.?spec.?overrides.orValue([]).all(o, oldObject != null && o in oldObject.?spec.?overrides.orValue([]) ||
      ['cpu', 'memory'].all(r, !quantity(string(o[?r].orValue('0'))).isGreaterThan(quantity({"cpu":"16","memory":"64Gi"}[r]))))
    message: "an override exceeds the chart's tenantPolicy.max of 16 CPUs and 64Gi of memory"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdclusters.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [etcdclusters], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: "!(request.userInfo.username in [\"system:serviceaccount:metapilot-system:master-operator\",\"system:serviceaccount:metapilot-system:cluster-scaler\"]) \u0026\u0026 (!request.userInfo.?groups.orValue([]).exists(g, g in []) || 'cluster.x-k8s.io/cloned-from-name' in dyn(object).metadata.?annotations.orValue({}))"}
  variables:
  - {name: placement, expression: "object.spec.?managed.?placement.orValue({})"}
  - {name: oldPlacement, expression: "oldObject == null ? dyn({}) : dyn(oldObject.spec.?managed.?placement.orValue({}))"}
  validations:
  - expression: >-
      !has(variables.placement.priorityClassName) || variables.placement.priorityClassName in ["metapilot-control-plane"] ||
      variables.placement.?priorityClassName == variables.oldPlacement.?priorityClassName
    message: "spec.managed.placement.priorityClassName is not allowed; the chart's tenantPolicy.priorityClasses has [metapilot-control-plane]"
    reason: Forbidden
  - expression: >-
      !has(variables.placement.runtimeClassName) || variables.placement.runtimeClassName in [] ||
      variables.placement.?runtimeClassName == variables.oldPlacement.?runtimeClassName
    message: "spec.managed.placement.runtimeClassName is not allowed; the chart's tenantPolicy.runtimeClasses has []"
    reason: Forbidden
  - expression: >-
      variables.placement.?tolerations.orValue([]).all(t,
      t.?key.orValue('') in ["node.kubernetes.io/not-ready","node.kubernetes.io/unreachable"] || t in variables.oldPlacement.?tolerations.orValue([]))
    message: "spec.managed.placement.tolerations has a key that is not allowed; the chart's tenantPolicy.tolerations has [node.kubernetes.io/not-ready node.kubernetes.io/unreachable]"
    reason: Forbidden
---
# It compares with every tenant of a namespace, which is too slow for updates. It fails open, because API servers take
# up to 30 seconds to find a new CRD as a parameter.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: hostnames.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: metapilot.io/v1alpha1, kind: TenantCluster}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [tenantclusters], operations: [CREATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: "!(request.userInfo.username in [\"system:serviceaccount:metapilot-system:master-operator\",\"system:serviceaccount:metapilot-system:cluster-scaler\"]) \u0026\u0026 (!request.userInfo.?groups.orValue([]).exists(g, g in []) || 'cluster.x-k8s.io/cloned-from-name' in dyn(object).metadata.?annotations.orValue({}))"}
  variables:
  - {name: own, expression: "[object.spec.expose].filter(e, has(e.hostname) \u0026\u0026 e.type in ['LoadBalancer', 'TLSRoute', 'OpenShiftRoute']).map(e, e.hostname) +\n[object.spec.expose].filter(e, e.type in ['TLSRoute', 'OpenShiftRoute']).map(e, e.?route.?tunnelHostname.orValue('konnectivity-' + e.hostname))"}
  - {name: other, expression: "[params.spec.expose].filter(e, has(e.hostname) \u0026\u0026 e.type in ['LoadBalancer', 'TLSRoute', 'OpenShiftRoute']).map(e, e.hostname) +\n[params.spec.expose].filter(e, e.type in ['TLSRoute', 'OpenShiftRoute']).map(e, e.?route.?tunnelHostname.orValue('konnectivity-' + e.hostname))"}
  validations:
  - expression: >-
      params.metadata.namespace == request.namespace && params.metadata.name == object.metadata.name ||
      variables.own.all(h, !(h in variables.other))
    messageExpression: "'another tenant has the hostname ' + variables.own.filter(h, h in variables.other)[0] + '; choose another in spec.expose'"
    message: another tenant has this hostname; choose another in spec.expose
    reason: Forbidden
---
# Limits the cluster-scaler to its own metadata of a namespace, which RBAC cannot.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-scaler.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [namespaces], operations: [UPDATE], scope: "*"}
  matchConditions:
  - name: cluster-scaler
    expression: request.userInfo.?username.orValue('') == 'system:serviceaccount:metapilot-system:cluster-scaler'
  validations:
  - expression: >-
      [object, oldObject].all(o, o.metadata.?annotations.orValue({}).filter(k, !k.contains('.sizing.metapilot.io/')).all(k,
        object.metadata.?annotations[?k] == oldObject.metadata.?annotations[?k]))
    message: the cluster-scaler may change only its own annotations of a namespace
  - expression: >-
      [object, oldObject].all(o, o.metadata.?labels.orValue({}).filter(k, k != 'sizing.metapilot.io/workloads').all(k,
        object.metadata.?labels[?k] == oldObject.metadata.?labels[?k]))
    message: the cluster-scaler may change only its own labels of a namespace
  - expression: >-
      object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
      object.metadata.?finalizers == oldObject.metadata.?finalizers
    message: the cluster-scaler may not change the owners or finalizers of a namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-scope.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: operator-scope.metapilot.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenants.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: tenants.metapilot.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: overrides.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: overrides.metapilot.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdclusters.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: etcdclusters.metapilot.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: hostnames.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: hostnames.metapilot.io
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: eu-1.hostnames.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: hostnames.metapilot.io
  paramRef: {namespace: "eu-1", selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: eu-2.hostnames.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: hostnames.metapilot.io
  paramRef: {namespace: "eu-2", selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: eu-3.hostnames.metapilot.io
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: hostnames.metapilot.io
  paramRef: {namespace: "eu-3", selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-scaler.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: cluster-scaler.metapilot.io
  validationActions: [Deny]
