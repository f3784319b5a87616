# Clusters for batch workloads with many short-lived pods.
labels: {product: analytics}
defaults:
  preset: medium
  spec:
    apiServer: {extraArgs: [{name: event-ttl, value: 30m}]}
policies:
  bursts:
    components:
    - name: kube-apiserver
      cooldown: {up: 30s}
      bounds: {min: {memory: 1Gi}}
