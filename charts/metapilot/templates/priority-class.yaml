{{- if and (include "metapilot.runsOperator" $) (dig "create" false (.Values.priorityClass | default dict)) }}
# Kept on uninstall, like the tenants: their pods could not be replaced without it.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-control-plane
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  {{- include "metapilot.labels" (dict "root" . "name" "master-operator") | nindent 2 }}
value: {{ int64 .Values.priorityClass.value }}
description: Control planes of Metapilot's tenants.
{{- end }}
