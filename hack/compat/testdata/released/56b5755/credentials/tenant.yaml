metadata:
  finalizers:
  - metapilot.io/tenantcluster
  generation: 3
  name: released
  namespace: default
spec:
  apiServer: {}
  certificates:
    leafValidity: 8760h0m0s
  controlPlaneEndpoint:
    host: kube-apiserver.tc-released-2b42ae5c.svc
    port: 6443
  controllerManager: {}
  encryption: {}
  etcd:
    members: 1
    storage:
      size: 8Gi
  expose:
    type: ClusterIP
  identity:
    credentials:
      ca: add4c55238acdfd4
      etcd-client-ca: ffba013252e8bba2
      etcd-peer-ca: bc6f95ccc6c0235b
      front-proxy-ca: 0933b08e573ccca7
      keyring: wdd3ahto4jvnczl7
      service-account: 1778dbff07910dd9
    namespace: tc-released-2b42ae5c
  network:
    clusterDomain: cluster.local
    podCIDRs:
    - 10.244.0.0/16
    serviceCIDRs:
    - 10.96.0.0/16
  replicas: 1
  scheduler: {}
  sizing: {}
  version: v1.36.3
status:
  etcd: {}
  initialization: {}
