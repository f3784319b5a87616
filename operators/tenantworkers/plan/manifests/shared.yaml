{{- /*
Built-in add-ons read their CA only at startup. The bundle is an annotation of the pod template, so a change restarts
them, and no pod can start with an older one. kube-root-ca.crt is updated at an unrelated time.
*/ -}}
{{- define "caAnnotation" -}}
metapilot.io/ca-bundle: {{ json .CABundle }}
{{- end }}

{{- define "apiAccessMount" -}}
{name: api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}

{{- define "apiAccessVolume" -}}
name: api-access
        projected:
          sources:
          - serviceAccountToken: {path: token, expirationSeconds: 3600}
          - downwardAPI:
              items:
              - {path: ca.crt, fieldRef: {fieldPath: "metadata.annotations['metapilot.io/ca-bundle']"}}
              - {path: namespace, fieldRef: {fieldPath: metadata.namespace}}
{{- end }}

{{- /* Bypasses the kubernetes Service, which needs kube-proxy and sends no SNI. */ -}}
{{- define "endpointEnv" -}}
- {name: KUBERNETES_SERVICE_HOST, value: {{ json .Endpoint.Host }}}
        - {name: KUBERNETES_SERVICE_PORT, value: "{{ .Endpoint.Port }}"}
{{- end }}

{{ define "budget" -}}
{{ if .Budget -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: metapilot-{{ .App }}, namespace: kube-system}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {k8s-app: {{ .App }}}
{{ end -}}
{{ end }}
