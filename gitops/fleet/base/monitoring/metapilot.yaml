apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: metapilot}
spec:
  values:
    monitoring:
      queryURL: http://thanos-query.metapilot-system:9090
      ruleConfigMap: true
      dashboards: true
    kvass:
      enabled: true
      configMap: prometheus
      tokenSecret: kvass
      statefulSets: [prometheus]
      tenants: true
      tenantMetrics: {set: Minimal, sampleLimit: 20000}
      kubernetesDiscovery: true
