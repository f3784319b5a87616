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
    host: kube-apiserver.tc-released-f8b1d3ba.svc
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
      ca: 3334edc7a10890ba
      etcd-client-ca: 2669a76bdb9422cc
      etcd-peer-ca: e02cea1331663f45
      front-proxy-ca: ebb678137d24cfa0
      keyring: wxozkb5ka4vze37s
      service-account: 77b251ad10525d01
    namespace: tc-released-f8b1d3ba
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
