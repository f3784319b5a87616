# Labels on all objects, for ScalingPolicy selectors and report groupings.
labels: {}

# What to install. `tenants`: TenantClusters, and ClusterScalers in dry-run mode. `autopilot`: a ScalingPolicy that
# activates the ClusterScalers of the namespace; install it as a second release once the tenants are ready. `kvass`:
# Prometheus shards that scrape all tenants of the meta cluster.
stage: tenants

# Defaults for every tenant. `extraArgs` are merged by flag name; other lists are replaced.
defaults:
  # Turn on the production set: two API servers, standby controllers, three etcd members,
  # encryption at rest, NetworkPolicies, the API
  # gateway, the control plane's PriorityClass, inspections, weekly restore drills, and a backup before each upgrade and
  # deletion. It requires an encrypted `backup`. All other values override it; see docs/guides/production.md.
  production: false
  # Fields of the spec that the production set leaves out, because no value turns them off: `apiGateway`, `encryption`,
  # `networkPolicy` or `placement`, which has the PriorityClass.
  productionExcept: []
  # A key of `presets`. The preset overrides `defaults.spec`, and a tenant's own `spec` overrides both.
  preset: small
  # Labels on the objects of each tenant and etcd cluster.
  labels: {}
  # TenantCluster spec, such as `deletionPolicy`, `initialData` and `etcd.members` (1, 3 or 5); see
  # docs/reference/api/tenantcluster.md.
  spec: {}
  # ClusterScaler spec; see docs/reference/api/clusterscaler.md.
  scaler: {}
  # EtcdBackup spec without `clusterRef`, also for `etcdClusters`. A cluster is backed up once `storage` is set, unless
  # `enabled` is `false`. `/<namespace>/<name>` is appended to a `storage.prefix` that is set here. `drillSchedule`
  # turns on restore drills.
  backup: {}
  # EtcdInspection spec without `clusterRef`, also for `etcdClusters`. Set `enabled: true` or any field to inspect a
  # cluster, and `enabled: false` to exempt one.
  inspection: {}
  # Specs of a tenant's own EtcdClusters, such as `main: {gateway: {presets: [Events]}}`. The keys are `main` and, for a
  # tenant with dedicated etcds, their resources, such as `events`. For a tenant that exists already, Helm needs
  # `--take-ownership`.
  etcdClusters: {}

# TenantCluster specs by expected cluster size. They do not set pod resources, which the ClusterScaler decides.
# Volumes do not shrink, so a tenant that switches to a smaller preset keeps its `etcd.storage.size` in its `spec`.
# `S` to `XL` are for new tenants: their pod ranges, which cannot be changed later, fit their number of nodes. The
# default range of `small`, `medium` and `large` is enough for 256 nodes.
presets:
  # Up to 100 nodes.
  S: {preset: S}
  # Up to 500 nodes.
  M: {preset: M, replicas: 2, etcd: {members: 3, storage: {size: 16Gi}}, network: {podCIDRs: [10.128.0.0/15]}}
  # Up to 2,000 nodes.
  L: {preset: L, replicas: 3, etcd: {members: 3, storage: {size: 32Gi}}, network: {podCIDRs: [10.128.0.0/13]}}
  # Up to 5,000 nodes.
  XL: {preset: XL, replicas: 3, etcd: {members: 3, storage: {size: 32Gi}}, network: {podCIDRs: [10.128.0.0/11]}}
  # Up to 100 nodes: the TenantCluster defaults.
  small: {}
  # Up to 500 nodes.
  medium:
    replicas: 2
    etcd:
      members: 3
      storage: {size: 16Gi}
      extraArgs:
      - {name: quota-backend-bytes, value: "4294967296"}
    apiServer:
      extraArgs:
      - {name: max-requests-inflight, value: "600"}
      - {name: max-mutating-requests-inflight, value: "300"}
      - {name: goaway-chance, value: "0.001"}
      - {name: delete-collection-workers, value: "4"}
    controllerManager:
      extraArgs:
      - {name: kube-api-qps, value: "100"}
      - {name: kube-api-burst, value: "200"}
    scheduler:
      extraArgs:
      - {name: kube-api-qps, value: "170"}
      - {name: kube-api-burst, value: "170"}
  # Up to 2,000 nodes.
  large:
    replicas: 3
    etcd:
      members: 3
      storage: {size: 32Gi}
      extraArgs:
      - {name: quota-backend-bytes, value: "8589934592"}
    apiServer:
      extraArgs:
      - {name: max-requests-inflight, value: "1200"}
      - {name: max-mutating-requests-inflight, value: "600"}
      - {name: goaway-chance, value: "0.001"}
      - {name: delete-collection-workers, value: "16"}
      - {name: min-request-timeout, value: "3600"}
    controllerManager:
      extraArgs:
      - {name: kube-api-qps, value: "300"}
      - {name: kube-api-burst, value: "400"}
      - {name: concurrent-deployment-syncs, value: "20"}
      - {name: concurrent-gc-syncs, value: "35"}
    scheduler:
      extraArgs:
      - {name: kube-api-qps, value: "300"}
      - {name: kube-api-burst, value: "300"}

# Tenants by name, each with `production`, `productionExcept`, `preset`, `labels`, `spec`, `scaler`, `backup`,
# `inspection` and `etcdClusters` as in `defaults`. Removing an entry does not delete the tenant.
tenants: {}

# Standalone and imported etcd clusters by name, each with an EtcdCluster `spec` (`managed` or `imported`), and with
# `labels`, `backup` and `inspection` as in `defaults`. Removing an entry does not delete the cluster.
etcdClusters: {}

# ScalingPolicy specs for the namespace, by name; see docs/reference/api/scalingpolicy.md.
policies: {}

# UpgradePolicy specs for the namespace, by name; see docs/reference/api/upgradepolicy.md.
upgradePolicies: {}

# Settings of the `autopilot` stage.
autopilot:
  # Scaling mode for the namespace. An unset `down` is `DryRun`, or `Auto` with `savings.enabled` in the `metapilot` chart.
  mode: {up: Auto}

# Settings of the `kvass` stage.
kvass:
  # The kvass image; see docs/getting-started/install.md. Required unless `repository` is set.
  image: ""
  # Registry and path of the Metapilot images. If `image` is empty, it is `<repository>/kvass:<appVersion>`.
  repository: ""
  # The Prometheus image, version 3.0 or later.
  prometheus: quay.io/prometheus/prometheus:v3.16.0
  # Names of image pull Secrets in the release namespace.
  pullSecrets: []
  # Run the shards as user 65532. Set it to `false` on OpenShift, which assigns user and group IDs itself.
  fixedUserIDs: true
  # Number of shards. Set it to 0 if the `metapilot` chart sets `kvass.maxShards`; otherwise each upgrade removes the
  # shards that the coordinator added.
  shards: 2
  # Copies of each shard, from 1 to 3, each on another node. Add the StatefulSets `prometheus-b` and `prometheus-c` to
  # `kvass.statefulSets` of the `metapilot` chart. With replicas, Thanos deduplicates by `penalty`.
  replicas: 1
  # Number or percentage of the shards' pods that may be evicted at once. Above 1, that can be all replicas of a shard.
  maxUnavailable: 1
  # Where the shards and Thanos run.
  placement:
    # Labels that their nodes must have.
    nodeSelector: {}
    # Taints that they tolerate.
    tolerations: []
    # Their PriorityClass.
    priorityClassName: ""
  # Secret with the token shared with the coordinator, in the key `token`.
  tokenSecret: kvass
  # The unsharded `prometheus.yml`. The default external label `shard` is removed if `thanos` or `remoteWrite` is used.
  config: {global: {scrape_interval: 30s, external_labels: {shard: "${POD_NAME}"}}, scrape_config_files: ["/tenants/*.yml"]}
  # Scrape jobs that are added to `config`.
  jobs:
    # Container usage and pressure from the kubelets, for the workload-recommender, the cluster-scaler and reports. Requires
    # `kvass.kubernetesDiscovery` in the `metapilot` chart.
    cadvisor:
      # Add the job.
      enabled: false
      # Do not verify the kubelets' certificates. Needed where they are self-signed, as kubeadm's are by default.
      insecureSkipVerify: false
    # Metapilot's controllers, the coordinator and the shards, for the alerts and dashboards.
    metapilot:
      # Add the jobs.
      enabled: false
      # Must equal `monitoring.secureMetrics` of the `metapilot` chart. The controllers' certificates are not verified.
      secureMetrics: false
  # One query endpoint, `http://thanos-query.<namespace>:9090`, and rules that see the series of all shards.
  thanos:
    # Add a Thanos sidecar to each shard, which restarts it, and install Thanos Query and Thanos Ruler.
    enabled: false
    # The Thanos image.
    image: quay.io/thanos/thanos:v0.42.0
    sidecar:
      # Extra flags; see `thanos sidecar --help`.
      args: []
      # Requests and limits.
      resources:
        requests: {cpu: 50m, memory: 128Mi}
        limits: {memory: 2Gi}
    query:
      # Number of pods.
      replicas: 2
      # How the series of a moved target are joined: `chain` or `penalty`; see docs/concepts/kvass.md.
      deduplication: chain
      # Extra flags; see `thanos query --help`.
      args: []
      # Requests and limits.
      resources:
        requests: {cpu: 100m, memory: 256Mi}
        limits: {memory: 4Gi}
    ruler:
      # Number of pods. Each evaluates all rules. 0 installs no ruler.
      replicas: 2
      # Rule groups, in the format of a Prometheus rule file.
      groups: []
      # ConfigMaps with more rule files (`*.yaml` or `*.yml`), reloaded on change. They need not exist yet. The default is
      # what `monitoring.ruleConfigMap` of the `metapilot` chart creates.
      configMaps: [metapilot-rules]
      # URLs of Alertmanagers, such as `dns+http://alertmanager-operated.monitoring.svc:9093`. If empty, alerts are
      # evaluated but not sent.
      alertmanagers: []
      # Interval of groups that set none.
      evaluationInterval: 30s
      # How long the results of rules are kept.
      retention: 15d
      # Size of each pod's volume, of the class `kvass.storage.class`.
      storageSize: 5Gi
      # Image of the container that reloads changed rule files.
      reloaderImage: quay.io/prometheus-operator/prometheus-config-reloader:v0.95.2
      # Extra flags; see `thanos rule --help`.
      args: []
      # Requests and limits.
      resources:
        requests: {cpu: 50m, memory: 128Mi}
        limits: {memory: 2Gi}
      # Extra volumes of the pod, such as credentials for Alertmanager.
      volumes: []
      # Extra volume mounts of the ruler.
      volumeMounts: []
  # Entries of `remote_write`, to send all series to an existing store instead of using `thanos`. Also add
  # `--storage.mode=single` to `kvass.args` of the `metapilot` chart.
  remoteWrite: []
  # Use the configuration that the Prometheus Operator generates instead of `config`. Set the same in the `metapilot`
  # chart; see docs/guides/prometheus-operator.md.
  operator:
    # Name of a Prometheus resource in the release namespace.
    prometheus: ""
    # Its `spec.secrets`.
    secrets: []
    # Its `spec.configMaps`.
    configMaps: []
  # Extra flags of Prometheus, such as `--storage.tsdb.retention.time=30d`.
  args: []
  # Extra containers of each shard. They can mount the volume `data`.
  containers: []
  # Extra volumes of each shard.
  volumes: []
  # Extra volume mounts of Prometheus, the kvass sidecar and the Thanos sidecar.
  volumeMounts: []
  # NetworkPolicies that deny all traffic of the shards and Thanos, and all egress of the coordinator, that they do not
  # need.
  networkPolicy:
    # Create them.
    enabled: false
    # Peers that may query the shards and Thanos Query, such as Grafana, in the format of `ingress.from`.
    from: []
    # Addresses of the meta cluster's API servers. If empty, ports 443 and 6443 are allowed at any address.
    apiServerCIDRs: []
    # Further rules in the format of `egress`, for remote write, service discovery, targets outside tenants, and
    # Alertmanagers on another port than 9093.
    egress: []
  # Volume of each shard. An empty `class` uses the default StorageClass.
  storage: {class: "", size: 50Gi}
  # Requests and limits of each kvass sidecar.
  sidecarResources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {}
  # Requests and limits of each Prometheus container.
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 8Gi}
