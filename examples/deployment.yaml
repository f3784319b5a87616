# Sizes an existing Deployment. The cluster-scaler needs a RoleBinding in its namespace: see docs/guides/other-workloads.md.
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: web}
spec:
  workloads:
  - {kind: Deployment, name: web}
