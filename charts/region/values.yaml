# Of all objects: what ScalingPolicies and reports tell them apart by.
labels: {}

# `tenants` installs tenants, and scalers that decide and do nothing yet. `autopilot` lets those of the same namespace act: a release of its own, to be installed when the first one is ready. `kvass` installs shards of a Prometheus that scrape all tenants of the meta cluster.
stage: tenants

# Of each tenant that says nothing else. Flags (`extraArgs`) add up by their names, other lists are replaced as a whole.
defaults:
  # One of `presets`. It goes before `spec`, and what the tenant itself says before both.
  preset: small
  labels: {}
  # Of TenantClusters: docs/concepts/tenants.md.
  spec: {}
  # Of ClusterScalers: docs/reference/clusterscaler.md.
  scaler: {}

# Specs of TenantClusters by the size that their clusters will have. Sizes of pods are not among them: those are decided. A tenant cannot go from one to another that has other
# `etcd.members` or `etcd.storage`, which are for life: keep its preset, and write what else is to change into its `spec`.
presets:
  # Up to 100 nodes: as TenantClusters are by themselves.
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

# By name, each with `preset`, `labels`, `spec` and `scaler` as `defaults` has them. One that is taken out stays in the cluster until somebody deletes it there.
tenants: {}

# Specs of ScalingPolicies of the namespace, by name: docs/reference/scalingpolicy.md.
policies: {}

# What the stage `autopilot` installs.
autopilot:
  mode: {up: Auto, down: DryRun}

# What the stage `kvass` installs.
kvass:
  # That of kvass; docs/getting-started/install.md says how to make it.
  image: ""
  # Of Prometheus, from 3.0 on.
  prometheus: quay.io/prometheus/prometheus:v3.14.0
  # Names of Secrets in the release's namespace, for registries that need a login.
  pullSecrets: []
  # Run the shards as user 65532. Set it to `false` on OpenShift, which assigns user and group IDs itself.
  fixedUserIDs: true
  # 0 leaves their number to the coordinator: write that if the chart `metapilot` has `kvass.maxShards`, or each upgrade takes away what that has added.
  shards: 2
  # Secret whose key `token` the coordinator knows, too.
  tokenSecret: kvass
  # The prometheus.yml that one Prometheus would have. The label `shard` is for Thanos; if all shards write to one storage, write `external_labels: null`, and give the
  # coordinator `--view=single` (`kvass.args` of the chart `metapilot`).
  config: {global: {scrape_interval: 30s, external_labels: {shard: "${POD_NAME}"}}, scrape_config_files: ["/tenants/*.yml"]}
  # Of each shard; the default class if that is empty.
  storage: {class: "", size: 50Gi}
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 8Gi}
