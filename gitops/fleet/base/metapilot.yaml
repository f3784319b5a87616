# The CRDs are installed first, then the controllers.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: metapilot-crds}
spec:
  chart: {spec: {chart: ./charts/metapilot-crds, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: metapilot-crds
  targetNamespace: metapilot-system
  storageNamespace: metapilot-system
  install: {createNamespace: true, strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: metapilot}
spec:
  dependsOn: [{name: metapilot-crds}]
  chart: {spec: {chart: ./charts/metapilot, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: metapilot
  targetNamespace: metapilot-system
  storageNamespace: metapilot-system
  install: {remediation: {retries: -1}}
  upgrade: {remediation: {retries: 1}} # roll back, then retry once
  waitStrategy: {name: legacy} # waits for pods, not NodeGroups: a hot node must not roll back an upgrade
  values:
    images: {repository: registry.example.org/metapilot}
    masterOperator:
      labeledFleetNamespaces: true # Secrets only in the namespaces of cells and tenants
      tenantNamespaces: # for each tenant; it also bounds autoscaling
        quota: {requests.cpu: 128, requests.memory: 512Gi, requests.storage: 1Ti}
    tenantPolicy: # an allow list for what authors write; a refusal names the value to extend
      enabled: true
      strict: true
      requireSecretLabel: true
      endpoints: [https://s3.example.org] # of the backups
      namespaces: [] # list the cells' namespaces once tenants have routes or load balancers, to keep hostnames unique
    monitoring: {secureMetrics: true}
    savings: {enabled: true} # scale-down, and packing of the nodes that run tenants
