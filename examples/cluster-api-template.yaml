# The control plane of a ClusterClass; see docs/guides/cluster-api.md. The version comes from each Cluster.
apiVersion: metapilot.io/v1alpha1
kind: TenantClusterTemplate
metadata:
  name: hosted
spec:
  template:
    metadata:
      labels: {stage: production} # for UpgradePolicies and ScalingPolicies
    spec:
      replicas: 2
      etcd: {members: 3}
      expose: {type: LoadBalancer}
      workers: {}
