{{- $policy := .Values.kvass.networkPolicy | default dict }}
{{- if and (eq .Values.stage "kvass") $policy.enabled }}
{{- $shards := "{matchLabels: {app.kubernetes.io/name: prometheus, app.kubernetes.io/part-of: metapilot-region}}" }}
{{- $coordinator := "{matchLabels: {app.kubernetes.io/name: kvass, app.kubernetes.io/part-of: metapilot}}" }}
{{- /* The coordinator scrapes targets too, so it has the same egress. The metapilot chart limits its ingress. */}}
{{- range $name, $pods := dict "prometheus" $shards "kvass-egress" $coordinator }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" $) | nindent 4 }}
spec:
  podSelector: {{ $pods }}
  {{- if eq $name "prometheus" }}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {{ $coordinator }}}]
    ports: [{port: 9090}, {port: 9095}]
  {{- with $policy.from }}
  - from: {{ toJson . }}
    ports: [{port: 9090}]
  {{- end }}
  {{- else }}
  policyTypes: [Egress]
  {{- end }}
  egress:
  # DNS, at any address, because a cache on the node is no pod. OpenShift's listens on 5353.
  - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
  # Tenants, Metapilot's controllers, and the shards.
  - to:
    - namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ $.Release.Namespace | quote }}}}
  # The meta cluster's API server.
  {{- with $policy.apiServerCIDRs }}
  - to:
    {{- range . }}
    - ipBlock: {cidr: {{ . | quote }}}
    {{- end }}
  {{- else }}
  - ports: [{port: 443}, {port: 6443}]
  {{- end }}
  {{- range $policy.egress }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
{{- end }}
