# Each hosted control plane has a namespace. Its containers have no limits, so a rescue raises the memory request.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: hypershift, namespace: metapilot-system}
spec:
  mode: {up: DryRun, down: DryRun}
  selector: {matchLabels: {operator: hypershift}}
  discovery:
    workloads:
    - selector: {matchLabels: {hypershift.openshift.io/control-plane-component: kube-apiserver}}
      container: kube-apiserver
      role: APIServer
    - selector: {matchLabels: {hypershift.openshift.io/control-plane-component: kube-controller-manager}}
      container: kube-controller-manager
      role: ControllerManager
    - selector: {matchLabels: {hypershift.openshift.io/control-plane-component: kube-scheduler}}
      container: kube-scheduler
      role: Scheduler
    - selector: {matchLabels: {hypershift.openshift.io/control-plane-component: etcd}}
      container: etcd
      role: Etcd
