apiVersion: v1
kind: Endpoints
metadata:
  name: kubernetes
  namespace: default
  labels: {endpointslice.kubernetes.io/skip-mirror: "true"}
subsets:
- ports: [{name: https, port: {{ .Endpoint.Port }}, protocol: TCP}]
  addresses:
  {{- range .Addresses }}
  - ip: {{ json . }}
  {{- end }}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: kubernetes
  namespace: default
  labels: {kubernetes.io/service-name: kubernetes, endpointslice.kubernetes.io/managed-by: metapilot.io}
addressType: {{ .Family }}
ports: [{name: https, port: {{ .Endpoint.Port }}, protocol: TCP}]
endpoints:
{{- range .Addresses }}
- {addresses: [{{ json . }}], conditions: {ready: true}}
{{- end }}
