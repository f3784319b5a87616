# General-purpose clusters.
labels: {product: general}
defaults:
  preset: S
  spec:
    workers: {} # the tunnel, CoreDNS and kube-proxy; nodes can join a tenant that sets expose
    encryption: {} # Secrets in etcd
    networkPolicy: {} # denies what the control plane does not need; OIDC issuers and URL webhooks need egress
    placement: {priorityClassName: metapilot-control-plane}
