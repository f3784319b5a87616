# Up to 1,000 tenants. See docs/operations/capacity.md for the figures behind the sizes.
apiPriority:
  enabled: true
masterOperator:
  resources:
    requests: {cpu: 700m, memory: 768Mi}
    limits: {memory: 1Gi}
workloadRecommender:
  resources:
    requests: {cpu: 100m, memory: 384Mi}
    limits: {memory: 768Mi}
clusterScaler:
  resources:
    requests: {cpu: 250m, memory: 384Mi}
    limits: {memory: 1Gi}
# For the Prometheus shards, see docs/operations/capacity.md.
kvass:
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  tenantsResources:
    requests: {cpu: 10m, memory: 96Mi}
