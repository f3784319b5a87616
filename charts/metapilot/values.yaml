images:
  # Registry and folder of the images: `<repository>/<program>:<tag>`. Needed, unless each program has an `image`.
  repository: ""
  # The chart's `appVersion` if empty.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets in the release's namespace.
  pullSecrets: []

# Of all programs.
pods:
  priorityClassName: ""
  nodeSelector: {}
  tolerations: []
  # Run these pods and those of tenants as user 65532. Set it to `false` on OpenShift, which assigns user and group IDs itself.
  fixedUserIDs: true

networkPolicy:
  enabled: true
  # Who may reach metrics and kvass's API, as `from` of a NetworkPolicy; everybody in the cluster if empty.
  from: []

monitoring:
  # For the Prometheus operator, which has to be installed.
  serviceMonitors: false
  # A PrometheusRule with the alerts of `alerts/`; docs/operations/runbooks.md says what to do about each.
  alerts: false
  # ConfigMaps with the dashboards of `dashboards/`, where the sidecar of Grafana's chart finds them.
  dashboards: false
  # Of ServiceMonitors and the PrometheusRule, for a Prometheus that selects them by labels.
  labels: {}

# Runs tenants.
masterOperator:
  enabled: true
  # In the place of `images`.
  image: ""
  # One works, the others take over.
  replicas: 2
  # More flags: `master-operator --help`.
  args: []
  # 143 MiB were measured with 500 tenants.
  resources:
    requests: {cpu: 100m, memory: 160Mi}
    limits: {memory: 320Mi}
  # More volumes of the pod, such as files that flags name.
  volumes: []
  volumeMounts: []
  # Whether to install the admission policy that lets tenants be resized in place: `enabled`, `disabled`, or `auto` for Kubernetes 1.36 and later.
  sizingPolicy: auto
  # Of tenants' own programs.
  tenantImages:
    # Where they come from; empty for none but `exact`.
    repository: registry.k8s.io
    # Images of single versions, such as `kubernetes@v1.36.3: example.org/kubernetes:v1.36.3`. Keys start with `kubernetes`, `etcd` or one component, such as `kube-apiserver`.
    exact: {}
    # Names of Secrets in the release's namespace. They are copied to the namespace of every tenant.
    pullSecrets: []

# Learns what workloads use.
workloadRecommender:
  enabled: true
  image: ""
  replicas: 2
  # More flags: `workload-recommender --help`.
  args: []
  # 391 MiB of heap were measured with 100,000 containers; a Go program may have twice its heap.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  volumes: []
  volumeMounts: []

# Sizes tenants. It does nothing without ClusterScalers.
clusterScaler:
  enabled: true
  image: ""
  replicas: 2
  # More flags: `cluster-scaler --help`.
  args: []
  # Lets ClusterScalers name plain Deployments and StatefulSets in every namespace. Tenants do not need it, and a RoleBinding gives it in one namespace (docs/getting-started/install.md).
  workloads: false
  # 161 MiB and 0.28 cores were measured with 1,000 tenants.
  resources:
    requests: {cpu: 200m, memory: 160Mi}
    limits: {memory: 512Mi}
  volumes: []
  volumeMounts: []

# Coordinates the shards of a Prometheus. Your StatefulSets of Prometheus servers with sidecars have to be in the release's namespace.
kvass:
  enabled: false
  image: ""
  replicas: 2
  # More flags: `kvass coordinator --help`.
  args: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  volumes: []
  volumeMounts: []
  # ConfigMap with `prometheus.yml`. It is at `/etc/prometheus`.
  configMap: ""
  # Secret whose key `token` the sidecars know, too.
  tokenSecret: ""
  # StatefulSets whose pods are the shards; several are replicas of each other.
  statefulSets: []
  # Up to so many shards are made; 0 leaves their number as it is.
  maxShards: 0
  # The right to look at what `kubernetes_sd_configs` find.
  kubernetesDiscovery: false
  # Know the control planes of all tenants. `prometheus.yml` has to say `scrape_config_files: [/tenants/*.yml]`.
  tenants: false
