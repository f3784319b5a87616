{{- with .Values.masterOperator }}
{{- if (include "metapilot.runsOperator" $) }}
{{- $args := list (printf "--image-repository=%s" .tenantImages.repository) (printf "--sizing-policy=%s" (include "metapilot.sizing" $)) }}
{{- range $name, $override := dict "etcd-agent" .agentImage "api-gateway" .apiGatewayImage "etcd-gateway" .etcdGatewayImage }}
{{- with include "metapilot.operandImage" (dict "root" $ "name" $name "override" $override) }}
{{- $args = append $args (printf "--%s-image=%s" $name .) }}
{{- end }}
{{- end }}
{{- range $of, $image := .tenantImages.exact }}
{{- $args = append $args (printf "--image=%s=%s" $of $image) }}
{{- end }}
{{- range .tenantImages.pullSecrets }}
{{- $args = append $args (printf "--image-pull-secret=%s/%s" $.Release.Namespace .) }}
{{- end }}
{{- if not (dig "fixedUserIDs" true $.Values.pods) }}
{{- $args = append $args "--fixed-user-ids=false" }}
{{- end }}
{{- with .fleetNamespaces }}
{{- $args = append $args (printf "--fleet-namespaces=%s" (join "," .)) }}
{{- end }}
{{- if .labeledFleetNamespaces }}
{{- $args = append $args "--labeled-fleet-namespaces=true" }}
{{- end }}
{{- range $kind, $pairs := dict "label" (dig "tenantNamespaces" "labels" dict .) "quota" (dig "tenantNamespaces" "quota" dict .) }}
{{- range $key, $value := $pairs }}
{{- $args = append $args (printf "--tenant-namespace-%s=%s=%v" $kind $key $value) }}
{{- end }}
{{- end }}
{{- if dig "requireSecretLabel" false ($.Values.tenantPolicy | default dict) }}
{{- $args = append $args "--require-secret-label=true" }}
{{- end }}
{{- $clusterAPI := .clusterAPI | default dict }}
{{- if $clusterAPI.enabled }}
{{- $args = append $args "--cluster-api=true" }}
{{- else if $clusterAPI.infrastructureResources }}
{{- fail "masterOperator.clusterAPI.infrastructureResources needs masterOperator.clusterAPI.enabled" }}
{{- end }}
{{- if .followNodeDrains }}
{{- $args = append $args "--follow-node-drains=true" }}
{{- end }}
{{- $args = concat $args (include "metapilot.logArgs" $ | fromYamlArray) }}
{{- $program := dict "root" $ "name" "master-operator" "image" "master-operator" "values" . "args" $args
  "port" (dict "name" "metrics" "number" 8080) "healthPort" "health" "sharded" true }}
{{- include "metapilot.program" $program }}
---
{{- include "metapilot.leader" $program }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:master-operator
  {{- include "metapilot.labels" $program | nindent 2 }}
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
{{- if include "metapilot.narrowed" $ }}
# The admission policy operator-scope.metapilot.io limits where.
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: ["metapilot:master-operator-secrets"], verbs: [bind]}
{{- else }}
- {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, patch, delete]}
{{- end }}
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
{{- if $clusterAPI.enabled }}
# To skip preflight checks while an upgrade waits, and to give the infrastructure a tenant's endpoint.
- {apiGroups: [cluster.x-k8s.io], resources: [machinesets], verbs: [list, patch]}
{{- with $clusterAPI.infrastructureResources }}
- {apiGroups: [infrastructure.cluster.x-k8s.io], resources: {{ toJson . }}, verbs: [get, patch]}
{{- end }}
{{- end }}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
{{- include "metapilot.binding" $program }}
---
# Lets Cluster API use TenantClusters as control planes. Without Cluster API, nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-api
  {{- include "metapilot.labels" $program | nindent 2 }}
    cluster.x-k8s.io/aggregate-to-manager: "true"
rules:
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, update, patch, delete]}
{{- if $clusterAPI.enabled }}
# A ClusterClass owns its template, and creates tenants from it.
- {apiGroups: [metapilot.io], resources: [tenantclustertemplates], verbs: [get, list, watch, patch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [create]}
{{- end }}
{{- end }}
{{- end }}
