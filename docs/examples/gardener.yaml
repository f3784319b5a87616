# Apply this to a seed, where each shoot has a namespace. Containers that Gardener's VPAs resize are only reported on.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: gardener, namespace: metapilot-system}
spec:
  mode: {up: DryRun, down: DryRun}
  selector: {matchLabels: {operator: gardener}}
  discovery:
    workloads:
    - selector: {matchLabels: {gardener.cloud/role: controlplane, role: apiserver}}
      container: kube-apiserver
      role: APIServer
    - selector: {matchLabels: {gardener.cloud/role: controlplane, role: controller-manager}}
      container: kube-controller-manager
      role: ControllerManager
    - selector: {matchLabels: {gardener.cloud/role: controlplane, role: scheduler}}
      container: kube-scheduler
      role: Scheduler
    - selector: {matchLabels: {gardener.cloud/role: controlplane, role: main}}
      container: etcd
      role: Etcd
    - selector: {matchLabels: {gardener.cloud/role: controlplane, role: events}}
      container: etcd
      role: EtcdEvents
