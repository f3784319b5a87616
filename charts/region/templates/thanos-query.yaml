{{- if and (eq .Values.stage "kvass") (dig "thanos" "enabled" false .Values.kvass) }}
{{- $thanos := .Values.kvass.thanos }}
{{- $namespace := .Release.Namespace }}
{{- $labels := include "region.labels" (dict "root" .) }}
{{- $select := "{app.kubernetes.io/name: thanos-query, app.kubernetes.io/part-of: metapilot-region}" }}
{{- $endpoints := list (dict "address" (printf "dns+prometheus.%s.svc:10901" $namespace)) }}
{{- if $thanos.ruler.replicas }}
{{- $endpoints = append $endpoints (dict "address" (printf "dns+thanos-ruler.%s.svc:10901" $namespace)) }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: thanos-query
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selector: {{ $select }}
  ports: [{name: http, port: 9090}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thanos-query
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: {{ $thanos.query.replicas }}
  selector: {matchLabels: {{ $select }}}
  template:
    metadata:
      labels: {{ $select }}
    spec:
      automountServiceAccountToken: false
      {{- include "region.podSecurity" .Values.kvass | nindent 6 }}
      {{- include "region.placement" .Values.kvass | indent 6 }}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $select }}}}
      containers:
      - name: query
        image: {{ $thanos.image | quote }}
        args:
        - query
        - --http-address=:9090
        - --grpc-address=127.0.0.1:10901
        - {{ printf "--endpoint.sd-config=%s" (dict "endpoints" $endpoints | toJson) | quote }}
        # A new shard must be known before the old one marks the series of a moved target as stale.
        - --store.sd-dns-interval=5s
        - --query.replica-label=prometheus_replica
        - --query.replica-label=ruler_replica
        - --deduplication.func={{ gt (int .Values.kvass.replicas) 1 | ternary "penalty" $thanos.query.deduplication }}
        {{- include "region.items" $thanos.query.args | indent 8 }}
        ports: [{name: http, containerPort: 9090}]
        readinessProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 5}
        livenessProbe: {httpGet: {path: /-/healthy, port: http}, periodSeconds: 30}
        resources: {{ toJson $thanos.query.resources }}
        securityContext: {{ include "region.containerSecurity" . }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: thanos-query
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $select }}}
{{- end }}
