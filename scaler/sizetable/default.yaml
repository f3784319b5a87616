# The minimum size of each control-plane component, by cluster scale. A cluster matches the first row whose upTo it
# does not exceed in any dimension; the last row has no upTo. cpu is the container's request, memory its limit.
#
# The request rate is left out, because a start or a storm would turn it into a lasting size.
#
# These are floors, so each row uses the lowest figure among its sources. Published figures for 100 nodes alone range
# from 0.8 to 32 GiB.
version: 1
components:
  kube-apiserver:
  - upTo: {nodes: 10, pods: 100, objects: 3000, bytes: 50Mi}
    floor: {cpu: 20m, memory: 256Mi}
    source: "measured on an idle tenant: 194 MiB, plus 20% headroom (bench/README.md, tenant)"
  - upTo: {nodes: 100, pods: 3000, objects: 30000, bytes: 300Mi}
    floor: {cpu: 250m, memory: 640Mi}
    source: "Kubermatic 2.15, 'resource usage' at 100 nodes and 500 pods: 260 to 510m and 640 to 783 MiB each; Gardener starts with 250m and 500 MiB"
  - upTo: {nodes: 500, pods: 15000, objects: 150000, bytes: 1Gi}
    floor: {cpu: 500m, memory: 2Gi}
    source: "kubernetes/perf-tests, density with 100 nodes: at most 2.2 cores and 1.2 GB; OpenShift, hosted control planes: 2.5 GiB for each 1,000 requests/s"
  - upTo: {nodes: 2000, pods: 60000, objects: 600000, bytes: 4Gi}
    floor: {cpu: 2, memory: 8Gi}
    source: "OpenShift, master node sizing at 250 nodes: 96 GiB of which half may be used; kube-up: 60 MiB for each node"
  - floor: {cpu: 4, memory: 16Gi}
    source: "kube-up, config-common.sh: 64 cores for the whole control plane above 3,000 nodes; etcd documentation 3.5: 16 cores and 64 GiB for 3,000 nodes"
  etcd:
  - upTo: {nodes: 10, pods: 100, objects: 3000, bytes: 50Mi}
    floor: {cpu: 20m, memory: 64Mi}
    source: "measured on an idle tenant: 20 MiB; the database is mapped into memory (bench/README.md, tenant)"
  - upTo: {nodes: 100, pods: 3000, objects: 30000, bytes: 300Mi}
    floor: {cpu: 60m, memory: 288Mi}
    source: "Kubermatic 2.15, 'resource usage' at 100 nodes and 500 pods: 63 to 86m and 285 to 351 MiB each"
  - upTo: {nodes: 500, pods: 15000, objects: 150000, bytes: 1Gi}
    floor: {cpu: 250m, memory: 1Gi}
    source: "Gardener starts etcd main with 150m and 500 MB; etcd documentation 3.5: 100 MB of data at 50 nodes, 500 MB at 250"
  - upTo: {nodes: 2000, pods: 60000, objects: 600000, bytes: 4Gi}
    floor: {cpu: 1, memory: 4Gi}
    source: "etcd documentation 3.5, hardware: 1 GB of data at 1,000 nodes; a database of 4 GiB is mapped into memory"
  - floor: {cpu: 2, memory: 8Gi}
    source: "etcd documentation 3.5, hardware at 3,000 nodes: 16 cores and 64 GiB for the machine"
  kube-controller-manager:
  - upTo: {nodes: 100, pods: 3000, objects: 30000}
    floor: {cpu: 10m, memory: 64Mi}
    source: "measured on an idle tenant (bench/README.md, tenant)"
  - upTo: {nodes: 500, pods: 15000, objects: 150000}
    floor: {cpu: 100m, memory: 256Mi}
    source: "kubernetes/perf-tests, density with 100 nodes: at most 1.1 cores and 300 MB"
  - floor: {cpu: 500m, memory: 1Gi}
    source: "kubernetes/perf-tests, density with 100 nodes, in proportion to the objects that its informers keep"
  kube-scheduler:
  - upTo: {nodes: 100, pods: 3000}
    floor: {cpu: 10m, memory: 48Mi}
    source: "measured on an idle tenant (bench/README.md, tenant)"
  - upTo: {nodes: 500, pods: 15000}
    floor: {cpu: 50m, memory: 128Mi}
    source: "kubernetes/perf-tests, density with 100 nodes: at most 0.35 cores and 120 MB"
  - floor: {cpu: 250m, memory: 512Mi}
    source: "kubernetes/perf-tests, density with 100 nodes, in proportion to the pods and nodes that it keeps"
