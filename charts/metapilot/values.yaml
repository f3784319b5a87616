images:
  # Registry and path of the images, as in `<repository>/<component>:<tag>`. Required unless every enabled component
  # sets `image`.
  repository: ""
  # Image tag. Defaults to the chart's `appVersion`.
  tag: ""
  # Image pull policy.
  pullPolicy: IfNotPresent
  # Names of image pull Secrets in the release namespace.
  pullSecrets: []

# Autoscale the control planes of another operator: install no master-operator, and let the cluster-scaler resize pods in
# all namespaces, but not write workloads or read Secrets. See docs/guides/other-operators.md.
autopilotOnly: false

# Settings for the pods of all components.
pods:
  # Name of a PriorityClass. Defaults to `metapilot-system` if the chart creates it.
  priorityClassName: ""
  # Node selector.
  nodeSelector: {}
  # Tolerations.
  tolerations: []
  # Run Metapilot's pods, tenant pods and etcd pods as user 65532. Set it to `false` on OpenShift, which assigns user
  # and group IDs itself.
  fixedUserIDs: true

# Names of shards, such as `[a, b]`. Each gets its own master-operator, workload-recommender and cluster-scaler for the
# TenantClusters with the label `metapilot.io/shard=<name>`. The default shard keeps those without the label. See
# docs/guides/shard-controllers.md.
shards: []

# API Priority and Fairness on the meta cluster's API server.
apiPriority:
  # Give resizes and leader election a priority level of their own, so that they do not queue behind other requests.
  enabled: false
  # The `nominalConcurrencyShares` of that level. Kubernetes' own levels have 245 in total.
  shares: 20

# Logging of the master-operator, the workload-recommender and the cluster-scaler.
log:
  # `trace`, `debug`, `info` or `error`. Empty means `info`.
  level: ""
  # `json` or `console`. Empty means `json`.
  encoding: ""

networkPolicy:
  # Create a NetworkPolicy for each component that allows ingress only to its metrics or API port.
  enabled: true
  # Peers that may reach those ports, in the format of `ingress.from`. Empty allows all sources.
  from: []

# The PriorityClass `metapilot-control-plane`, for tenants that name it in their spec. Metapilot's own pods get the
# higher class `metapilot-system`, so that no tenant preempts them.
priorityClass:
  # Create it. It is kept when the release is uninstalled.
  create: true
  # Its priority. Kubernetes does not allow changing it later.
  value: 1000000

# An admission policy that limits what the author of a TenantCluster gets; see docs/operations/security.md.
tenantPolicy:
  # Install it. Existing tenants keep the values that they have.
  enabled: false
  # Groups whose members are not checked, except on tenants that Cluster API creates from a template.
  exemptGroups: []
  # Allowed PriorityClasses.
  priorityClasses: [metapilot-control-plane]
  # Allowed RuntimeClasses.
  runtimeClasses: []
  # Keys of the taints that may be tolerated.
  tolerations: [node.kubernetes.io/not-ready, node.kubernetes.io/unreachable]
  # Keys of the labels and annotations in `spec.podMetadata` and `spec.namespaceMetadata`.
  metadataKeys: [elbv2.k8s.aws/pod-readiness-gate-inject]
  # Registries, with an optional path, of images that run in the meta cluster, besides `tenantImages.repository`.
  registries: []
  # Images of `spec.extraComponents`, with their registry. One without a tag or digest allows all its versions.
  componentImages: []
  # Allowed values of `spec.expose.type`.
  exposeTypes: [ClusterIP, NodePort, LoadBalancer, TLSRoute, OpenShiftRoute]
  # Gateways that routes may attach to, as `<namespace>/<name>`.
  gateways: []
  # Allowed presets.
  presets: [S, M, L, XL]
  # The largest CPU and memory of a container in `spec.sizing` or an override, and the largest volume of an etcd member.
  max: {cpu: 16, memory: 64Gi, storage: 100Gi}
  # Namespaces whose tenants' hostnames no new tenant may take, besides its own and `masterOperator.fleetNamespaces`.
  namespaces: []
  # Use a Secret as a tenant's file or add-on only if it has the label `metapilot.io/tenant-readable=true`. Label those
  # in use first: their tenants are otherwise `Stalled`, and keep their pods.
  requireSecretLabel: false
  # Also require `spec.networkPolicy`, apply `registries` and `max` to the etcd kinds, keep authors from writing any
  # status, and allow only the values in the following lists.
  strict: false
  # Address ranges that `spec.networkPolicy.egress` must stay within.
  egressRanges: []
  # Namespaces that `spec.networkPolicy.egress` may name.
  egressNamespaces: []
  # Keys of the annotations of load balancers. Those of ExternalDNS would let a tenant claim another's name.
  loadBalancerAnnotations: []
  # Allowed load balancer classes.
  loadBalancerClasses: []
  # Keys of node selectors.
  nodeLabels: [kubernetes.io/arch, kubernetes.io/os, topology.kubernetes.io/zone]
  # StorageClasses that may be named. The default class needs no name.
  storageClasses: []
  # Names of the components' environment variables.
  env: [GOGC, GOMAXPROCS]
  # URLs of S3 services other than Amazon's, of the members of imported etcd clusters, and of learners.
  endpoints: []
  # ServiceAccounts that backups and restores may run as.
  serviceAccounts: []
  # Folders of a bucket, besides its top, in which each namespace may use the prefix `<namespace>/`.
  backupPrefixes: []

savings:
  # Run tenants on fewer nodes: `mode.down` and packing default to `Auto`, and so does scale-in for `nodeGroups` with a
  # provider. Modes that you have set still win. See docs/guides/pack-nodes.md.
  enabled: false

# NodeGroup specs, by name; see docs/guides/node-groups.md.
nodeGroups: {}

monitoring:
  # Serve the controllers' metrics over TLS, and only to clients with the ClusterRole `metapilot:metrics-reader`. The
  # ServiceMonitors follow; other scrape configurations need `scheme: https` and a token.
  secureMetrics: false
  # Secret with `tls.crt`, `tls.key` and `ca.crt` for `secureMetrics`, valid for `*.<release namespace>.svc`. If empty,
  # certificates are self-signed and the ServiceMonitors do not verify them.
  certSecret: ""
  # Create ServiceMonitors. Requires the Prometheus Operator.
  serviceMonitors: false
  # Create a PrometheusRule from `alerts/`. The runbooks are in docs/operations/runbooks.md.
  alerts: false
  # Create the ConfigMap `metapilot-rules` from `alerts/`, which the region chart's Thanos Ruler loads.
  ruleConfigMap: false
  # Prometheus API with the series of all shards, such as `http://thanos-query.metapilot-system:9090`. It is the default
  # of `workloadRecommender.prometheus.url` and `clusterScaler.prometheus.url`, and with `dashboards` their Grafana data
  # source.
  queryURL: ""
  # Create ConfigMaps from `dashboards/`, labeled for the dashboard sidecar of Grafana's chart.
  dashboards: false
  # Extra labels on the ServiceMonitors and the PrometheusRule, to match your Prometheus's selectors.
  labels: {}

# Runs the control planes of TenantClusters, and etcd clusters with their backups, restores and inspections.
masterOperator:
  # Install the master-operator.
  enabled: true
  # Full image reference. Overrides `images.repository` and `images.tag`.
  image: ""
  # Full image reference of etcd-agent, which runs backups and restores. Defaults to `etcd-agent` in
  # `images.repository`, or else next to `image` with the same tag.
  agentImage: ""
  # Full image reference of api-gateway, for tenants with `spec.apiGateway`. Defaults like `agentImage`.
  apiGatewayImage: ""
  # Full image reference of etcd-gateway, for etcd clusters with `spec.gateway`. Defaults like `agentImage`.
  etcdGatewayImage: ""
  # One replica is the leader; the others are standbys.
  replicas: 2
  # Extra flags; see `master-operator --help`.
  args: []
  # See docs/operations/capacity.md for the memory that a fleet needs.
  resources:
    requests: {cpu: 100m, memory: 160Mi}
    limits: {memory: 320Mi}
  # Extra volumes of the pod.
  volumes: []
  # Extra volume mounts of the container.
  volumeMounts: []
  # Namespaces that may contain TenantClusters and EtcdClusters; they need not exist yet. If set, the master-operator
  # can access Secrets and create pods only there and in tenant namespaces. See docs/operations/security.md.
  fleetNamespaces: []
  # Like `fleetNamespaces`, for all namespaces with the label `metapilot.io/fleet-namespace=true`.
  labeledFleetNamespaces: false
  # Template of the namespace in which each tenant runs.
  tenantNamespaces:
    # Labels.
    labels: {}
    # `hard` of a ResourceQuota, such as `{requests.cpu: 64, requests.memory: 256Gi}`. It also bounds autoscaling.
    quota: {}
  # Move tenants off nodes that are cordoned, or that cluster-autoscaler or Karpenter is emptying. Single API servers and
  # etcd members then always have a PodDisruptionBudget. See docs/guides/drain-nodes.md.
  followNodeDrains: false
  # Tenants as control planes of Cluster API; see docs/guides/cluster-api.md.
  clusterAPI:
    # Let a ClusterClass create tenants, and MachineSets scale up and remediate while a tenant's upgrade waits.
    enabled: false
    # Resources of `infrastructure.cluster.x-k8s.io` that get their tenant's endpoint, such as `[awsclusters]`.
    infrastructureResources: []
  # Whether to install the MutatingAdmissionPolicy for in-place resizing of tenants: `enabled`, `disabled`, or `auto`
  # (on Kubernetes 1.36 and later).
  sizingPolicy: auto
  # Images of tenant control planes and standalone etcd clusters.
  tenantImages:
    # Registry of the images. If empty, only versions listed in `exact` can run.
    repository: registry.k8s.io
    # Images for specific versions, such as `kubernetes@v1.36.3: example.org/kubernetes:v1.36.3`. A key starts with
    # `kubernetes`, `etcd`, a component name such as `kube-apiserver`, `kube-proxy`, `coredns`, `konnectivity-server` or
    # `konnectivity-agent`.
    exact: {}
    # Names of image pull Secrets in the release namespace. They are copied to the namespace of every tenant,
    # standalone etcd cluster and etcd-agent. Set them if the etcd-agent image is private.
    pullSecrets: []

# Collects resource usage and writes recommendations to WorkloadProfiles.
workloadRecommender:
  # Install the workload-recommender.
  enabled: true
  # Full image reference. Overrides `images.repository` and `images.tag`.
  image: ""
  # One replica is the leader; the others are standbys.
  replicas: 2
  # Extra flags; see `workload-recommender --help`.
  args: []
  # More kinds whose workloads get a profile automatically, such as
  # `{group: argoproj.io, version: v1alpha1, kind: Rollout, resource: rollouts}`. They must have a scale subresource.
  extraKinds: []
  # The heap grows with the containers; see docs/operations/capacity.md. Allow twice the heap for garbage collection.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  # Extra volumes of the pod.
  volumes: []
  # Extra volume mounts of the container.
  volumeMounts: []
  # Prometheus as a usage source. Secrets must be in the release namespace; they are mounted as files, so they can be
  # rotated.
  prometheus:
    # Base URL, such as `http://prometheus.monitoring:9090`. Adds Prometheus as a source after metrics-server, unless
    # `args` sets `--source`.
    url: ""
    # Value of the `X-Scope-OrgID` header, for a multi-tenant backend such as Mimir or Cortex.
    tenant: ""
    # Timeout of one query, such as `1m`. Empty uses the flag's default.
    timeout: ""
    # User name for basic authentication. Requires `passwordSecret`.
    username: ""
    # Secret with the basic authentication password in the key `password`.
    passwordSecret: ""
    # Secret with a bearer token in the key `token`. Cannot be combined with basic authentication.
    tokenSecret: ""
    # Secret with the CA bundle for the server's certificate in the key `ca.crt`.
    caSecret: ""
    # Secret with a client certificate for mTLS in the keys `tls.crt` and `tls.key`.
    clientCertSecret: ""

# Resizes control planes. It acts only on targets that have a ClusterScaler.
clusterScaler:
  # Install the cluster-scaler.
  enabled: true
  # Full image reference. Overrides `images.repository` and `images.tag`.
  image: ""
  # One replica is the leader; the others are standbys.
  replicas: 2
  # Extra flags; see `cluster-scaler --help`.
  args: []
  # Grant RBAC permissions to resize plain Deployments and StatefulSets in all namespaces. Not needed for
  # TenantClusters. To grant them in one namespace, bind the ClusterRole `metapilot:cluster-scaler-workloads` with a
  # RoleBinding instead.
  workloads: false
  # Prometheus with the series of tenants and kubelets, read in place of direct scrapes. It has the keys of
  # `workloadRecommender.prometheus`; `url` defaults to `monitoring.queryURL`.
  prometheus: {}
  # Memory usage grows with the fleet; 10,000 tenants need at least 1.5 GiB. Raise the request to match your fleet; see
  # docs/operations/capacity.md.
  resources:
    requests: {cpu: 200m, memory: 160Mi}
    limits: {memory: 2Gi}
  # Extra volumes of the pod.
  volumes: []
  # Extra volume mounts of the container.
  volumeMounts: []

# Coordinator of a sharded Prometheus. The StatefulSets of the shards (Prometheus with the kvass sidecar) must be in the
# release namespace.
kvass:
  # Install the kvass coordinator.
  enabled: false
  # Full image reference. Overrides `images.repository` and `images.tag`.
  image: ""
  # One replica is the leader; the others are standbys.
  replicas: 2
  # Extra flags; see `kvass coordinator --help`.
  args: []
  # Requests and limits of the coordinator.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  # Extra volumes of the pod.
  volumes: []
  # Extra volume mounts of the container.
  volumeMounts: []
  # ConfigMap with `prometheus.yml`, mounted at `/etc/prometheus`. Required unless `operator.prometheus` is set.
  configMap: ""
  # Use the configuration that the Prometheus Operator generates instead of `configMap`. Implies `kubernetesDiscovery`;
  # see docs/guides/prometheus-operator.md.
  operator:
    # Name of a Prometheus resource in the release namespace.
    prometheus: ""
    # Its `spec.secrets`.
    secrets: []
    # Its `spec.configMaps`.
    configMaps: []
  # Environment variables of the coordinator, such as credentials for cloud service discovery.
  env: []
  # Annotations of the coordinator's ServiceAccount, such as the cloud role for service discovery.
  serviceAccountAnnotations: {}
  # Secret with the token shared with the sidecars, in the key `token`. Required.
  tokenSecret: ""
  # StatefulSets whose pods are the shards. Several StatefulSets are replicas of each other. Required.
  statefulSets: []
  # Maximum number of shards when autoscaling. 0 disables autoscaling of shards.
  maxShards: 0
  # Grant the RBAC permissions that `kubernetes_sd_configs` need.
  kubernetesDiscovery: false
  # Generate scrape configurations for all tenant control planes. `prometheus.yml` must set `scrape_config_files:
  # [/tenants/*.yml]`; with `operator`, kvass adds that.
  tenants: false
  # Which series of tenants are kept, such as `{set: Minimal}`; see docs/guides/monitor-tenants.md. Empty keeps all.
  tenantMetrics: {}
  # Requests and limits of the container that generates the tenants' jobs.
  tenantsResources:
    requests: {cpu: 10m, memory: 32Mi}

# The read-only web UI. Viewers sign in with a Kubernetes token; see docs/guides/console.md.
console:
  # Install the console.
  enabled: false
  # Full image reference. Overrides `images.repository` and `images.tag`.
  image: ""
  # Each replica has a cache of its own.
  replicas: 1
  # Extra flags; see `console --help`.
  args: []
  # Memory usage grows with the fleet.
  resources:
    requests: {cpu: 50m, memory: 96Mi}
    limits: {memory: 1Gi}
  # Extra volumes of the pod.
  volumes: []
  # Extra volume mounts of the container.
  volumeMounts: []
  # Name of this meta cluster in the UI.
  region: ""
  # Secret with `tls.crt` and `tls.key`. If empty, the certificate is self-signed.
  certSecret: ""
  # Peers that may reach the console, such as an ingress controller. If empty, `networkPolicy.from` applies.
  ingressFrom: []
  # Let the console connect to every tenant's etcd, for the key browser. This gives its ServiceAccount full access to
  # the tenants' data. Viewers also need the ClusterRole `metapilot:console-key-browser`.
  tenantKeys: false
  # URL of kvass's status page as browsers reach it, for a link.
  kvassURL: ""
  # Prometheus with container usage, for charts. It has the keys of `workloadRecommender.prometheus`.
  prometheus: {}
