# Clusters for batch workloads with many short-lived pods.
labels: {product: analytics}
defaults:
  preset: M
  spec:
    workers: {} # the tunnel, CoreDNS and kube-proxy; nodes can join a tenant that sets expose
    encryption: {} # Secrets in etcd
    networkPolicy: {} # denies what the control plane does not need; OIDC issuers and URL webhooks need egress
    placement: {priorityClassName: metapilot-control-plane}
    apiServer: {extraArgs: [{name: event-ttl, value: 30m}]}
policies:
  bursts:
    components:
    - name: kube-apiserver
      cooldown: {up: 30s}
      bounds: {min: {memory: 1Gi}}
