# Turns on scale-down for ClusterScalers with the label stage=dev. A policy in metapilot-system applies to all namespaces.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: scale-down-dev, namespace: metapilot-system}
spec:
  selector: {matchLabels: {stage: dev}}
  mode: {down: Auto}
  components:
  - {name: etcd, bounds: {min: {memory: 512Mi}}}
