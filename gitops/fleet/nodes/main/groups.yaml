# Without a provider, a group only reports the nodes that it needs or could free.
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata: {name: general, namespace: metapilot-system}
spec:
  selector: {matchLabels: {kubernetes.io/arch: amd64}} # replace with the label of a node pool
  template: {cpu: 15500m, memory: 60Gi, architecture: amd64} # allocatable
  minNodes: 3
  maxNodes: 40
  headroom: {pods: 2, cpu: "1", memory: 2Gi}
  scaleIn: {mode: Auto, belowPercent: 90} # a dry run until there is a provider
  # provider: {machineDeployment: {name: general, namespace: capi}} # Cluster API
  # provider: {placeholders: {}}                                    # cluster-autoscaler or Karpenter
