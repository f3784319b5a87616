# A gateway before each API server measures what every client costs.
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: protected}
spec:
  version: v1.36.3
  apiGateway: {}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: protected}
spec:
  defaults:
    listStorms: {mode: Auto}  # limit a client that overloads the tenant, instead of only reporting it
