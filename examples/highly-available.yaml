# A tenant for up to 500 worker nodes. expose.type, network and etcd.storage.class cannot be changed later.
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: shop}
spec:
  version: v1.36.3
  preset: M
  replicas: 2                                            # API servers
  standbyControllers: true
  etcd: {members: 3, storage: {size: 8Gi}}
  expose: {type: NodePort, hostname: nodes.example.org}  # must resolve to the meta cluster's nodes
  network: {podCIDRs: [10.128.0.0/15]}                   # a /24 for each worker
  certificates: {serviceAccountKeyType: RSA}             # accepted by the clouds' workload identity
  workers: {}                                            # install the tunnel, CoreDNS and kube-proxy
  encryption: {}                                         # encrypt Secrets in etcd
  networkPolicy: {}                                      # deny other traffic of the control plane
  placement:
    priorityClassName: metapilot-control-plane
    nodeSpread: Required                                 # needs three nodes
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: shop}
spec:
  defaults:
    bounds: {max: {cpu: "8", memory: 32Gi}}  # for each container; there is no bound by default
