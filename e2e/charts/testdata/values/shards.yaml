images: {repository: registry.example.org/metapilot}
shards: [a]
apiPriority: {enabled: true}
monitoring: {secureMetrics: true, certSecret: metrics, serviceMonitors: true}
console: {enabled: true}
