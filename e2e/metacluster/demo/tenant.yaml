apiVersion: v1
kind: Namespace
metadata: {name: fleet}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: demo, namespace: fleet}
spec:
  version: v1.36.3
  expose: {type: NodePort, hostname: NODE_ADDRESS}
---
# The autopilot. Left empty it works with its defaults; here its checks come sooner, so that the story is told within minutes.
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: demo, namespace: fleet}
spec:
  defaults:
    outcome: {early: 20s, late: 10m}
    listStorms: {mode: Auto}
    restarts: {quietFor: 3m}
    scaleDown: {window: 30s, history: 30s}
    cooldown: {down: 30s}
