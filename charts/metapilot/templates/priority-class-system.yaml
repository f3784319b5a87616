{{- with include "metapilot.ownPriorityClass" . }}
# No tenant preempts the controllers that would repair it, and a rollout of the controllers preempts no tenant.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ . }}
  {{- include "metapilot.labels" (dict "root" $ "name" "master-operator") | nindent 2 }}
value: {{ min (add (int64 $.Values.priorityClass.value) 1000) 1000000000 }}
preemptionPolicy: Never
description: Metapilot's controllers.
{{- end }}
