apiVersion: v1
kind: ConfigMap
metadata: {name: region-eu-1, namespace: flux-system, labels: {reconcile.fluxcd.io/watch: Enabled}}
data:
  values.yaml: |
    labels: {region: eu-1}
    defaults:
      backup:
        enabled: false # create the bucket and both Secrets in each cell's namespace, then set it to true
        storage:
          s3: {bucket: etcd-backups-eu-1, endpoint: https://s3.example.org, secretRef: {name: backup-s3}} # allowed only NAMESPACE/*
          encryptionSecretRef: {name: backup-key} # only "recipient", the public half of the namespace's own key
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: eu-1-general, namespace: flux-system}
spec:
  dependsOn: [{name: metapilot}]
  chart: {spec: {chart: ./charts/region, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: general
  targetNamespace: eu-1-general
  storageNamespace: eu-1-general
  timeout: 30m # must cover a rollout of all tenants, or a healthy upgrade is reported as failed
  install: {createNamespace: true, strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}} # no rollback: one unready tenant must not undo the change for the others
  healthCheckExprs:
  - apiVersion: metapilot.io/v1alpha1
    kind: TenantCluster
    failed: "status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')"
    current: "status.conditions.exists(c, c.type == 'Ready' && c.status == 'True') && !status.conditions.exists(c, c.type == 'RollingOut' && c.status == 'True')"
  # Wait for usage metrics only at installation, so that a later metrics API outage does not fail an upgrade.
  - apiVersion: metapilot.io/v1alpha1
    kind: ClusterScaler
    current: "status.conditions.exists(c, c.type == 'UsageKnown' && (c.status == 'True' || timestamp(c.lastTransitionTime) - timestamp(metadata.creationTimestamp) > duration('10m')))"
  valuesFrom: # later entries override earlier ones, and inline values override all
  - {kind: ConfigMap, name: product-general}
  - {kind: ConfigMap, name: version-1.36}
  - {kind: ConfigMap, name: environment-production}
  - {kind: ConfigMap, name: region-eu-1}
  values:
    tenants:
      first: {}
      second: {labels: {tier: gold}, spec: {replicas: 2}}
---
# Enables autoscaling once the release above is ready. Until then, the ClusterScalers apply no changes.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: eu-1-general-autopilot, namespace: flux-system}
spec:
  dependsOn: [{name: eu-1-general}]
  chart: {spec: {chart: ./charts/region, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: autopilot
  targetNamespace: eu-1-general
  storageNamespace: eu-1-general
  install: {strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}}
  valuesFrom:
  - {kind: ConfigMap, name: product-general}
  - {kind: ConfigMap, name: version-1.36}
  - {kind: ConfigMap, name: environment-production}
  - {kind: ConfigMap, name: region-eu-1}
  values: {stage: autopilot}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: eu-1-analytics, namespace: flux-system}
spec:
  dependsOn: [{name: metapilot}]
  chart: {spec: {chart: ./charts/region, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: analytics
  targetNamespace: eu-1-analytics
  storageNamespace: eu-1-analytics
  timeout: 30m # must cover a rollout of all tenants, or a healthy upgrade is reported as failed
  install: {createNamespace: true, strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}} # no rollback: one unready tenant must not undo the change for the others
  healthCheckExprs:
  - apiVersion: metapilot.io/v1alpha1
    kind: TenantCluster
    failed: "status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')"
    current: "status.conditions.exists(c, c.type == 'Ready' && c.status == 'True') && !status.conditions.exists(c, c.type == 'RollingOut' && c.status == 'True')"
  # Wait for usage metrics only at installation, so that a later metrics API outage does not fail an upgrade.
  - apiVersion: metapilot.io/v1alpha1
    kind: ClusterScaler
    current: "status.conditions.exists(c, c.type == 'UsageKnown' && (c.status == 'True' || timestamp(c.lastTransitionTime) - timestamp(metadata.creationTimestamp) > duration('10m')))"
  valuesFrom: # later entries override earlier ones, and inline values override all
  - {kind: ConfigMap, name: product-analytics}
  - {kind: ConfigMap, name: version-1.36}
  - {kind: ConfigMap, name: environment-production}
  - {kind: ConfigMap, name: region-eu-1}
  values:
    tenants:
      lake: {preset: L}
---
# Enables autoscaling once the release above is ready. Until then, the ClusterScalers apply no changes.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: eu-1-analytics-autopilot, namespace: flux-system}
spec:
  dependsOn: [{name: eu-1-analytics}]
  chart: {spec: {chart: ./charts/region, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: autopilot
  targetNamespace: eu-1-analytics
  storageNamespace: eu-1-analytics
  install: {strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}}
  valuesFrom:
  - {kind: ConfigMap, name: product-analytics}
  - {kind: ConfigMap, name: version-1.36}
  - {kind: ConfigMap, name: environment-production}
  - {kind: ConfigMap, name: region-eu-1}
  values: {stage: autopilot}
---
apiVersion: v1
kind: Namespace
metadata:
  name: eu-1-general
  labels: {metapilot.io/fleet-namespace: "true", pod-security.kubernetes.io/enforce: restricted}
  annotations: {kustomize.toolkit.fluxcd.io/prune: disabled} # deleting it would delete its tenants
---
apiVersion: v1
kind: Namespace
metadata:
  name: eu-1-analytics
  labels: {metapilot.io/fleet-namespace: "true", pod-security.kubernetes.io/enforce: restricted}
  annotations: {kustomize.toolkit.fluxcd.io/prune: disabled} # deleting it would delete its tenants
