{{- $policy := .Values.kvass.networkPolicy | default dict }}
{{- if and (eq .Values.stage "kvass") $policy.enabled }}
{{- $shards := "{matchLabels: {app.kubernetes.io/name: prometheus, app.kubernetes.io/part-of: metapilot-region}}" }}
{{- $coordinator := "{matchLabels: {app.kubernetes.io/name: kvass, app.kubernetes.io/part-of: metapilot}}" }}
{{- $query := "{matchLabels: {app.kubernetes.io/name: thanos-query, app.kubernetes.io/part-of: metapilot-region}}" }}
{{- $ruler := "{matchLabels: {app.kubernetes.io/name: thanos-ruler, app.kubernetes.io/part-of: metapilot-region}}" }}
{{- $recommender := "{matchLabels: {app.kubernetes.io/name: workload-recommender, app.kubernetes.io/part-of: metapilot}}" }}
{{- $scaler := "{matchLabels: {app.kubernetes.io/name: cluster-scaler, app.kubernetes.io/part-of: metapilot}}" }}
{{- $sharded := "{matchLabels: {app.kubernetes.io/part-of: metapilot}, matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [workload-recommender, cluster-scaler]}]}" }}
{{- $dns := "{ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]}" }}
{{- $thanos := dig "thanos" "enabled" false .Values.kvass }}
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
  {{- if dig "jobs" "metapilot" "enabled" false $.Values.kvass }}
  - from: [{podSelector: {{ $shards }}}]
    ports: [{port: 9090}]
  {{- end }}
  {{- if $thanos }}
  - from: [{podSelector: {{ $query }}}]
    ports: [{port: 10901}]
  {{- end }}
  {{- with $policy.from }}
  - from: {{ toJson . }}
    ports: [{port: 9090}]
  {{- end }}
  {{- else }}
  policyTypes: [Egress]
  {{- end }}
  egress:
  # DNS, at any address, because a cache on the node is no pod. OpenShift's listens on 5353.
  - {{ $dns }}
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
  {{- if dig "jobs" "cadvisor" "enabled" false $.Values.kvass }}
  # Kubelets.
  - ports: [{port: 10250}]
  {{- end }}
  {{- include "region.items" $policy.egress | indent 2 }}
{{- end }}
{{- if $thanos }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: thanos-query
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" .) | nindent 4 }}
spec:
  podSelector: {{ $query }}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports: [{port: 9090}]
    from:
    - podSelector: {{ $ruler }}
    - podSelector: {{ $recommender }}
    - podSelector: {{ $scaler }}
    - podSelector: {{ $sharded }} # their other shards
    {{- include "region.items" $policy.from | indent 4 }}
  egress:
  - {{ $dns }}
  - to: [{podSelector: {{ $shards }}}, {podSelector: {{ $ruler }}}]
    ports: [{port: 10901}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: thanos-ruler
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" .) | nindent 4 }}
spec:
  podSelector: {{ $ruler }}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {{ $query }}}]
    ports: [{port: 10901}]
  egress:
  - {{ $dns }}
  - to: [{podSelector: {{ $query }}}]
    ports: [{port: 9090}]
  # Alertmanagers at their default port.
  - ports: [{port: 9093}]
  {{- include "region.items" $policy.egress | indent 2 }}
{{- end }}
{{- end }}
