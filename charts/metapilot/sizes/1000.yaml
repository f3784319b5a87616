# Up to 1,000 tenants. See docs/operations/capacity.md for the figures behind the sizes.
apiPriority:
  enabled: true
masterOperator:
  resources:
    requests: {cpu: 500m, memory: 256Mi}
    limits: {memory: 512Mi}
workloadRecommender:
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}
clusterScaler:
  resources:
    requests: {cpu: 250m, memory: 384Mi}
    limits: {memory: 1Gi}
