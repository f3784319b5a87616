# No dependsOn: the coordinator in the metapilot release needs this release's ConfigMap to become ready.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: prometheus}
spec:
  chart: {spec: {chart: ./charts/region, sourceRef: {kind: GitRepository, name: flux-system}, reconcileStrategy: Revision}}
  interval: 10m
  releaseName: prometheus
  targetNamespace: metapilot-system
  storageNamespace: metapilot-system
  install: {createNamespace: true, strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}}
  values:
    stage: kvass
    kvass:
      image: "" # use the repository
      repository: registry.example.org/metapilot
      shards: 3
      jobs:
        cadvisor: {enabled: true} # add insecureSkipVerify: true if the kubelets' certificates are self-signed
        metapilot: {enabled: true, secureMetrics: true}
      thanos:
        enabled: true
        ruler:
          alertmanagers: [] # such as dns+http://alertmanager-operated.monitoring.svc:9093
