images: {repository: registry.example.org/metapilot}
log: {level: debug, encoding: console}
masterOperator: {enabled: false}
clusterScaler: {enabled: false}
workloadRecommender:
  prometheus:
    url: https://mimir.monitoring/prometheus
    tenant: platform
    timeout: 1m
    username: metapilot
    passwordSecret: mimir-login
    caSecret: mimir-ca
    clientCertSecret: mimir-client
