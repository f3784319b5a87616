images: {repository: registry.example.org/metapilot, tag: v1, pullSecrets: [registry]}
pods:
  priorityClassName: system-cluster-critical
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
networkPolicy:
  from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
monitoring: {secureMetrics: true, certSecret: metrics, serviceMonitors: true, alerts: true, dashboards: true, labels: {release: prometheus}}
tenantPolicy: {enabled: true, gateways: [edge/public], namespaces: [eu-3]}
masterOperator:
  tenantNamespaces: {labels: {team: platform}, quota: {requests.cpu: 64, requests.memory: 256Gi}}
  fleetNamespaces: [eu-1, eu-2]
  followNodeDrains: true
  clusterAPI: {enabled: true, infrastructureResources: [awsclusters]}
  labeledFleetNamespaces: true
  tenantImages:
    repository: ""
    pullSecrets: [mirror]
    exact: {kubernetes@v1.36.3: "registry.example.org/kubernetes:v1.36.3", etcd@v3.6.14: "registry.example.org/etcd:v3.6.14"}
workloadRecommender:
  image: registry.example.org/own:1
  args: [--source=prometheus, --prometheus-url=https://prometheus.monitoring, --prometheus-token-file=/token/token]
  volumes: [{name: token, secret: {secretName: prometheus}}]
  volumeMounts: [{name: token, mountPath: /token, readOnly: true}]
clusterScaler: {workloads: true}
kvass:
  enabled: true
  configMap: prometheus
  tokenSecret: kvass
  statefulSets: [prometheus-a, prometheus-b]
  maxShards: 10
  kubernetesDiscovery: true
  tenants: true
nodeGroups:
  general: {selector: {matchLabels: {pool: general}}, template: {cpu: 16, memory: 60Gi}, maxNodes: 10, provider: {placeholders: {}}}
savings: {enabled: true}
