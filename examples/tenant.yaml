# The smallest tenant: one API server and one etcd member. Reach it with: metapilot connect dev
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: dev}
spec:
  version: v1.36.3
---
# This sizes the tenant of the same name. By default it scales up by itself, and only reports possible savings.
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: dev}
spec: {}
