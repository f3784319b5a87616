---
# Below every ordinary pod, but not below the -10 under which cluster-autoscaler adds no node.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-placeholder
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: -9
preemptionPolicy: Never
description: Placeholder pods of Metapilot's NodeGroups.
---
# No tenant preempts the controllers that would repair it, and a rollout of the controllers preempts no tenant.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: 1001000
preemptionPolicy: Never
description: Metapilot's controllers.
---
# Kept on uninstall, like the tenants: their pods could not be replaced without it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-control-plane
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
value: 1000000
description: Control planes of Metapilot's tenants.
---
# NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
---
# NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
---
# NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
---
# Kubelets are scraped with tokens of this account, so a compromised kubelet gains only read access to node metrics.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-scaler-kubelets
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
# The writes are for spec.discovery of ScalingPolicies.
- {apiGroups: [metapilot.io], resources: [clusterscalers], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/status, scalingrecords/status, scalingpolicies/status], verbs: [get, update, patch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/finalizers], verbs: [update]}
- {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [get, list, watch, create, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles, scalingpolicies], verbs: [get, list, watch]}
# For the target exceedance of a policy, and for discovered workloads.
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [create, patch]}
# For FleetReports.
- {apiGroups: [metapilot.io], resources: [nodegroups], verbs: [list]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, patch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [namespaces, resourcequotas, limitranges], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch]}
- {apiGroups: [metrics.k8s.io], resources: [pods, nodes], verbs: [get, list]}
# Only the client certificates for probing tenants and scraping their API servers.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler-probes, cluster-scaler], verbs: [get]}
# Events distinguish an OOM kill at a container's limit from a node-wide one, and from a kill after a failed probe.
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
# Needed only for plain workloads; the master-operator resizes tenant pods. A RoleBinding grants it in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-pods
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
# For the sizes of new pods. An admission policy denies every other change.
- {apiGroups: [""], resources: [namespaces], verbs: [patch]}
---
# Needed only for plain workloads; the master-operator resizes tenant pods. A RoleBinding grants it in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-workloads
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
# For the sizes of new pods. An admission policy denies every other change.
- {apiGroups: [""], resources: [namespaces], verbs: [patch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-kubelets
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:master-operator
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters/status, tenantclusters/finalizers], verbs: [get, update, patch]}
# It creates and deletes the EtcdCluster of each tenant.
- {apiGroups: [metapilot.io], resources: [etcdclusters], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [etcdbackups, etcdrestores], verbs: [get, list, watch, update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdinspections], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [etcdclusters/status, etcdbackups/status, etcdrestores/status, etcdinspections/status], verbs: [update, patch]}
# A mirror prepares its target with an EtcdRestore.
- {apiGroups: [metapilot.io], resources: [etcdmirrors], verbs: [get, list, watch, patch]}
- {apiGroups: [metapilot.io], resources: [etcdmirrors/status, etcdmirrors/finalizers], verbs: [update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdrestores], verbs: [create]}
# For owner references that block deletion.
- {apiGroups: [metapilot.io], resources: [etcdbackups/finalizers, etcdrestores/finalizers], verbs: [update]}
# A split is an EtcdMigration. A migration seeds its target with an EtcdRestore, and copies the source's EtcdBackups and EtcdInspections.
- {apiGroups: [metapilot.io], resources: [etcdmigrations], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [metapilot.io], resources: [etcdmigrations/status, etcdmigrations/finalizers], verbs: [update, patch]}
- {apiGroups: [metapilot.io], resources: [etcdbackups, etcdinspections, etcdrestores], verbs: [create, delete]}
# To expand the volumes of etcd members, and to replace lost ones.
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, create, patch, delete]}
# For the zones of etcd members, and the number of tenants that may start at once.
- {apiGroups: [""], resources: [nodes], verbs: [get, list]}
- {apiGroups: [""], resources: [namespaces, services, configmaps], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, patch, delete]}
# To remove its own RoleBindings, also after access to Secrets has been widened again.
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], resourceNames: ["metapilot:master-operator-secrets"], verbs: [get, list, watch, patch, delete]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete, deletecollection]}
# For dry runs of replacement pods, the preflight pod that tries a new image of etcd, and the pods of restores.
- {apiGroups: [""], resources: [pods], verbs: [create]}
- {apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [resourcequotas], resourceNames: [metapilot-template], verbs: [create, update, patch, delete]}
# To hibernate with the pod template that was last ready.
- {apiGroups: [apps], resources: [replicasets], verbs: [get]}
# A StatefulSet reports rejected pods only in events.
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list]}
# A member keeps its volume if it could not get a new one.
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, update, patch, delete]}
# To expose tenants through TLS passthrough.
- {apiGroups: [gateway.networking.k8s.io], resources: [tlsroutes], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [route.openshift.io], resources: [routes], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [route.openshift.io], resources: [routes/custom-host], verbs: [create, update]}
- {apiGroups: [metapilot.io], resources: [upgradepolicies], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [upgradepolicies/status], verbs: [update, patch]}
# To drain nodes.
- {apiGroups: [metapilot.io], resources: [nodeoperations], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [nodeoperations/status], verbs: [update, patch]}
- {apiGroups: [""], resources: [nodes], verbs: [watch, patch]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [watch]}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
# NodeGroups label nodes, read blocked scale-ups, and scale and replace Machines.
- {apiGroups: [metapilot.io], resources: [nodegroups, clusterscalers], verbs: [get, list, watch]}
- {apiGroups: [storage.k8s.io], resources: [csinodes], verbs: [list, watch]}
- {apiGroups: [metapilot.io], resources: [nodegroups/status], verbs: [update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [list]}
- {apiGroups: [cluster.x-k8s.io], resources: [machinedeployments], verbs: [get]}
- {apiGroups: [cluster.x-k8s.io], resources: [machinedeployments/scale], verbs: [patch]}
- {apiGroups: [cluster.x-k8s.io], resources: [machines], verbs: [list, patch, delete]}
# To honor a paused Cluster of Cluster API.
- {apiGroups: [cluster.x-k8s.io], resources: [clusters], verbs: [get]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
# Lets Cluster API use TenantClusters as control planes. Without Cluster API, nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-api
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
    cluster.x-k8s.io/aggregate-to-manager: "true"
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles/status], verbs: [patch]}
- {apiGroups: [metapilot.io], resources: [workloadprofilecheckpoints], verbs: [get, list, create, update]}
# For the labels that assign tenants to shards.
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get]}
- {apiGroups: ["*"], resources: ["*/scale"], verbs: [get]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers/status], verbs: [patch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalercheckpoints], verbs: [get, create, update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:cluster-scaler
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:cluster-scaler
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:cluster-scaler-kubelets
  labels:
    app.kubernetes.io/name: cluster-scaler-kubelets
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:cluster-scaler-kubelets
subjects:
- kind: ServiceAccount
  name: cluster-scaler-kubelets
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:master-operator
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:master-operator
subjects:
- kind: ServiceAccount
  name: master-operator
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:workload-recommender
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-scaler-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cluster-scaler], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
# Token requests for that account and FleetReports are limited to the release namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [cluster-scaler-kubelets], verbs: [create]}
- {apiGroups: [metapilot.io], resources: [fleetreports], verbs: [get, list, create, delete]}
- {apiGroups: [metapilot.io], resources: [fleetreports/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: master-operator-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [master-operator], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [workload-recommender], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-scaler-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-scaler-leader
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-scaler
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: master-operator-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: master-operator-leader
subjects:
- kind: ServiceAccount
  name: master-operator
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: workload-recommender-leader
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: v1
kind: Service
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  selector:
    app.kubernetes.io/name: cluster-scaler
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  selector:
    app.kubernetes.io/name: master-operator
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  selector:
    app.kubernetes.io/name: workload-recommender
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cluster-scaler
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-scaler
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: cluster-scaler
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: cluster-scaler
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: cluster-scaler
        image: registry.example.org/metapilot/cluster-scaler:0.3.0
        imagePullPolicy: IfNotPresent
        args:
          - --kubelet-metrics-account=metapilot-system/cluster-scaler-kubelets
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 2Gi
          requests:
            cpu: 200m
            memory: 160Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      priorityClassName: metapilot-system
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: cluster-scaler
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: master-operator
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: master-operator
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: master-operator
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: master-operator
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: master-operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: master-operator
        image: registry.example.org/metapilot/master-operator:0.3.0
        imagePullPolicy: IfNotPresent
        args:
          - --image-repository=registry.k8s.io
          - --sizing-policy=true
          - --api-gateway-image=registry.example.org/metapilot/api-gateway:0.3.0
          - --etcd-agent-image=registry.example.org/metapilot/etcd-agent:0.3.0
          - --etcd-gateway-image=registry.example.org/metapilot/etcd-gateway:0.3.0
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 320Mi
          requests:
            cpu: 100m
            memory: 160Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      priorityClassName: metapilot-system
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: master-operator
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: workload-recommender
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: workload-recommender
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: workload-recommender
        image: registry.example.org/metapilot/workload-recommender:0.3.0
        imagePullPolicy: IfNotPresent
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
      priorityClassName: metapilot-system
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: workload-recommender
---
# Sets the resources of each new tenant pod from the annotations of its namespace, even while Metapilot is down.
# Like the tenants, it is kept when the release is uninstalled.
# Sizes do not come from ConfigMap parameters: once the last policy that uses those is deleted, kube-apiserver serves
# stale ones until it restarts (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    objectSelector: {matchExpressions: [{key: metapilot.io/component, operator: Exists}]}
  matchConditions:
  # The master-operator tries a size in a dry run before it stores it.
  - name: not-a-size-check
    expression: "!(request.dryRun && has(object.metadata.annotations) && 'sizing.metapilot.io/check' in object.metadata.annotations)"
  variables:
  - {name: component, expression: "object.metadata.labels['metapilot.io/component']"}
  - {name: annotations, expression: "has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"}
  - {name: sizes, expression: "variables.annotations"}
  - {name: prefix, expression: "'sizing.metapilot.io/'"}
  mutations:
  # The component's own container and the sidecars of kube-apiserver each have a size under their name.
  - patchType: ApplyConfiguration
    # Every size has both requests and a memory limit (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: (has(object.spec.containers) ? object.spec.containers : []).filter(c, c.name == variables.component || c.name == 'api-gateway' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".limits.memory") in variables.sizes).map(c,
          Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {
              "cpu": variables.sizes[variables.prefix + c.name + ".requests.cpu"],
              "memory": variables.sizes[variables.prefix + c.name + ".requests.memory"]
            },
            limits: (variables.prefix + c.name + ".limits.cpu") in variables.sizes
              ? {"cpu": variables.sizes[variables.prefix + c.name + ".limits.cpu"], "memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
              : {"memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # GOMEMLIMIT is read at startup, so it is set together with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: (has(object.spec.containers) ? object.spec.containers : []).filter(c, c.name == variables.component || c.name == 'api-gateway' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".gomemlimit") in variables.sizes).map(c,
          Object.spec.containers{name: c.name, env: [Object.spec.containers.env{name: "GOMEMLIMIT", value: variables.sizes[variables.prefix + c.name + ".gomemlimit"]}]}
        )}}
  - patchType: ApplyConfiguration
    # Every size has both requests and a memory limit (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: (has(object.spec.initContainers) ? object.spec.initContainers : []).filter(c, c.name == 'konnectivity-server' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".limits.memory") in variables.sizes).map(c,
          Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {
              "cpu": variables.sizes[variables.prefix + c.name + ".requests.cpu"],
              "memory": variables.sizes[variables.prefix + c.name + ".requests.memory"]
            },
            limits: (variables.prefix + c.name + ".limits.cpu") in variables.sizes
              ? {"cpu": variables.sizes[variables.prefix + c.name + ".limits.cpu"], "memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
              : {"memory": variables.sizes[variables.prefix + c.name + ".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # GOMEMLIMIT is read at startup, so it is set together with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: (has(object.spec.initContainers) ? object.spec.initContainers : []).filter(c, c.name == 'konnectivity-server' || c.name.startsWith('sidecar-')).filter(c, (variables.prefix + c.name + ".gomemlimit") in variables.sizes).map(c,
          Object.spec.initContainers{name: c.name, env: [Object.spec.initContainers.env{name: "GOMEMLIMIT", value: variables.sizes[variables.prefix + c.name + ".gomemlimit"]}]}
        )}}
---
# Sizes the new pods of other operators' workloads from the annotations of their namespace, even while Metapilot is down.
# internal/sizing/podresize/stored.go describes the annotations. If anything fails, a pod keeps the size of its template.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: workloads.sizing.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {matchLabels: {sizing.metapilot.io/workloads: "true"}}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
  matchConditions:
  - name: not-a-size-check
    expression: "!(request.dryRun && 'sizing.metapilot.io/check' in object.metadata.?annotations.orValue({}))"
  - name: of-a-workload
    expression: object.metadata.?ownerReferences.orValue([]).exists(o, o.kind in ['ReplicaSet', 'StatefulSet'])
  - name: no-pod-level-resources
    expression: "!has(object.spec.resources)"
  variables:
  - name: owner
    expression: object.metadata.ownerReferences.filter(o, o.kind in ['ReplicaSet', 'StatefulSet'])[0]
  - name: workload
    expression: >-
      variables.owner.kind == 'StatefulSet' ? 'statefulset.' + variables.owner.name :
      'deployment.' + ('pod-template-hash' in object.metadata.?labels.orValue({})
        ? variables.owner.name.substring(0, variables.owner.name.lastIndexOf('-')) : variables.owner.name)
  # A LimitRange has already filled in what the template leaves unset.
  - name: defaulted
    expression: object.metadata.?annotations[?'kubernetes.io/limit-ranger'].orValue('').split(';')
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.?containers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('cpu.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'cpu'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {'cpu': s[2]}, limits: s[3] == '0' ? {} : {'cpu': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.?containers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('memory.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'memory'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {'memory': s[2]}, limits: s[3] == '0' ? {} : {'memory': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('cpu.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'cpu'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('cpu.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'cpu'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {'cpu': s[2]}, limits: s[3] == '0' ? {} : {'cpu': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{initContainers: object.spec.?initContainers.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('memory.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            && (quantity(string(c.?resources.?requests[?'memory'].orValue('0'))) == quantity(s[0]) || s[0] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* request for (init )?container ' + c.name + '$')))
            && (quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity(s[1]) || s[1] == '0' &&
              variables.defaulted.exists(d, d.matches('memory.* limit for (init )?container ' + c.name + '$')))
            && (s[3] == '0' ? quantity(string(c.?resources.?limits[?'memory'].orValue('0'))) == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.initContainers{name: c.name, resources: Object.spec.initContainers.resources{
            requests: {'memory': s[2]}, limits: s[3] == '0' ? {} : {'memory': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: sizing.metapilot.io
  matchResources:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: workloads.sizing.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: workloads.sizing.metapilot.io
---
# Limits the cluster-scaler to its own metadata of a namespace, which RBAC cannot.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-scaler.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [namespaces], operations: [UPDATE], scope: "*"}
  matchConditions:
  - name: cluster-scaler
    expression: request.userInfo.?username.orValue('') == 'system:serviceaccount:metapilot-system:cluster-scaler'
  validations:
  - expression: >-
      [object, oldObject].all(o, o.metadata.?annotations.orValue({}).filter(k, !k.contains('.sizing.metapilot.io/')).all(k,
        object.metadata.?annotations[?k] == oldObject.metadata.?annotations[?k]))
    message: the cluster-scaler may change only its own annotations of a namespace
  - expression: >-
      [object, oldObject].all(o, o.metadata.?labels.orValue({}).filter(k, k != 'sizing.metapilot.io/workloads').all(k,
        object.metadata.?labels[?k] == oldObject.metadata.?labels[?k]))
    message: the cluster-scaler may change only its own labels of a namespace
  - expression: >-
      object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
      object.metadata.?finalizers == oldObject.metadata.?finalizers
    message: the cluster-scaler may not change the owners or finalizers of a namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-scaler.metapilot.io
  labels:
    app.kubernetes.io/name: cluster-scaler
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  policyName: cluster-scaler.metapilot.io
  validationActions: [Deny]
