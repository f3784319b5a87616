{{- if and .Values.savings.enabled .Values.clusterScaler.enabled }}
# The weakest policy there can be, so that a mode set anywhere else wins. Only this namespace reaches the whole fleet.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: metapilot-savings
  namespace: metapilot-system
  {{- include "metapilot.labels" (dict "root" . "name" "cluster-scaler") | nindent 2 }}
spec:
  priority: -1000
  mode: {down: Auto}
{{- if (include "metapilot.runsOperator" $) }}
---
# Packs the tenants' nodes that are in no other group, and is the default for groups without spec.packing.
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata:
  name: metapilot-savings
  namespace: {{ .Release.Namespace }}
  {{- include "metapilot.labels" (dict "root" . "name" "master-operator") | nindent 2 }}
spec:
  catchAll: true
  packing: {mode: Auto, window: 1m}
  provider:
    placeholders:
      image: {{ printf "%s/pause:3.10" (.Values.masterOperator.tenantImages.repository | default "registry.k8s.io") | quote }}
{{- end }}
{{- end }}
