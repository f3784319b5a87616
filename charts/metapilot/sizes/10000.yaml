# Up to 10,000 tenants. See docs/operations/capacity.md for the figures behind the sizes.
#
# Label the tenants so that no shard, including the default one, has more than 3,000, and set monitoring.queryURL.
# The memory suffices for the whole fleet, which the default shard has until then. Afterwards, lower it by usage.
shards: [a, b, c]
apiPriority:
  enabled: true
masterOperator:
  resources:
    requests: {cpu: 2, memory: 4Gi}
    limits: {memory: 6Gi}
workloadRecommender:
  resources:
    requests: {cpu: 250m, memory: 1536Mi}
    limits: {memory: 3Gi}
clusterScaler:
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 3Gi}
# For the Prometheus shards, see docs/operations/capacity.md.
kvass:
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 2Gi}
  tenantsResources:
    requests: {cpu: 10m, memory: 256Mi}
