# Each TenantControlPlane is one Deployment with three containers. Its datastore is shared, and is not covered.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: kamaji, namespace: metapilot-system}
spec:
  mode: {up: DryRun, down: DryRun}
  selector: {matchLabels: {operator: kamaji}}
  discovery:
    groupByLabel: kamaji.clastix.io/name
    workloads:
    - selector: {matchLabels: {kamaji.clastix.io/component: deployment}}
      container: kube-apiserver
      role: APIServer
    - selector: {matchLabels: {kamaji.clastix.io/component: deployment}}
      container: kube-controller-manager
      role: ControllerManager
    - selector: {matchLabels: {kamaji.clastix.io/component: deployment}}
      container: kube-scheduler
      role: Scheduler
