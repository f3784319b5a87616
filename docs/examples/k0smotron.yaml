# Each Cluster has two StatefulSets. The container "controller" runs the API server and all controllers.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: k0smotron, namespace: metapilot-system}
spec:
  mode: {up: DryRun, down: DryRun}
  selector: {matchLabels: {operator: k0smotron}}
  discovery:
    groupByLabel: cluster
    workloads:
    - selector: {matchLabels: {app: k0smotron, component: cluster}}
      container: controller
      role: APIServer
    - selector: {matchLabels: {app: k0smotron, component: etcd}}
      container: etcd
      role: Etcd
