# Up to 100 tenants. See docs/operations/capacity.md for the figures behind the sizes.
masterOperator:
  resources:
    requests: {cpu: 100m, memory: 160Mi}
    limits: {memory: 320Mi}
workloadRecommender:
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 256Mi}
clusterScaler:
  resources:
    requests: {cpu: 200m, memory: 160Mi}
    limits: {memory: 512Mi}
# For the Prometheus shards, see docs/operations/capacity.md.
kvass:
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  tenantsResources:
    requests: {cpu: 10m, memory: 64Mi}
