{{- if (include "metapilot.runsOperator" $) }}
{{- $program := dict "root" . "name" "master-operator" }}
# Below every ordinary pod, but not below the -10 under which cluster-autoscaler adds no node.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: metapilot-placeholder
  {{- include "metapilot.labels" $program | nindent 2 }}
value: -9
preemptionPolicy: Never
description: Placeholder pods of Metapilot's NodeGroups.
{{- range $name, $spec := .Values.nodeGroups }}
{{- if $.Values.savings.enabled }}
{{- $spec = merge (deepCopy $spec) (dict "packing" (dict "mode" "Auto")) }}
{{- if $spec.provider }}
{{- $spec = merge $spec (dict "scaleIn" (dict "mode" "Auto" "belowPercent" 90)) }}
{{- end }}
{{- end }}
---
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
