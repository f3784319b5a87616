{{- with .Values.workloadRecommender }}
{{- if .enabled }}
{{- $source := deepCopy (.prometheus | default dict) }}
{{- if not (or $source.url (contains "--prometheus-url" (join " " .args))) }}
{{- $_ := set $source "url" ($.Values.monitoring.queryURL | default "") }}
{{- end }}
{{- $prometheus := include "metapilot.prometheus" (dict "prometheus" $source "args" .args) | fromJson }}
{{- $args := concat $prometheus.args (include "metapilot.logArgs" $ | fromYamlArray) }}
{{- range .extraKinds }}
{{- $args = append $args (printf "--extra-workload-kind=%s.%s.%s" .kind .version .group) }}
{{- end }}
{{- $program := dict "root" $ "name" "workload-recommender" "image" "workload-recommender" "values" . "args" $args
  "volumes" $prometheus.volumes "mounts" $prometheus.mounts
  "port" (dict "name" "metrics" "number" 8080) "healthPort" "health" "sharded" true }}
{{- include "metapilot.program" $program }}
---
{{- include "metapilot.leader" $program }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:workload-recommender
  {{- include "metapilot.labels" $program | nindent 2 }}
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
{{- range .extraKinds }}
- {apiGroups: [{{ quote .group }}], resources: [{{ quote .resource }}], verbs: [get, list, watch]}
{{- end }}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers/status], verbs: [patch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalercheckpoints], verbs: [get, create, update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
{{- include "metapilot.binding" $program }}
{{- end }}
{{- end }}
