# Entry point for Flux in this meta cluster: flux bootstrap ... --path=clusters/main
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: base, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./base
  interval: 10m
  timeout: 10m
  prune: true
  wait: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: regions, namespace: flux-system}
spec:
  dependsOn: [{name: base}]
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./regions # or ./regions/<region>, if each region has its own meta cluster
  interval: 10m
  prune: true
## Describe your nodes in nodes/main, then uncomment this. Nothing depends on it, so a stalled group delays no tenant.
# ---
# apiVersion: kustomize.toolkit.fluxcd.io/v1
# kind: Kustomization
# metadata: {name: nodes, namespace: flux-system}
# spec:
#   dependsOn: [{name: base}]
#   sourceRef: {kind: GitRepository, name: flux-system}
#   path: ./nodes/main
#   interval: 10m
#   prune: true
