{{- /* One tenant as the master-operator, the kubelets, the recommender and the cluster-scaler leave it after a quiet week: every document with its status. */ -}}
{{- define "pod" -}}
terminationGracePeriodSeconds: 60, containers: [{
    name: {{.Name}}, image: registry.example.org/control-plane/{{.Name}}:v1.36.3, command: [{{.Name}}],
    args: [{{range $i, $_ := .Arguments}}{{if $i}}, {{end}}--a-flag-of-the-program-{{$i}}=/etc/kubernetes/pki/a-file-that-it-needs-{{$i}}{{end}}],
    env: [{name: GOMEMLIMIT, value: "{{.GoMemLimit}}"}, {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}],
    ports: [{name: https, containerPort: 6443}],
    resources: {requests: {cpu: {{.CPU}}, memory: {{.Memory}}}, limits: {memory: {{.Limit}}}},
    readinessProbe: {httpGet: {path: /readyz, port: 6443, scheme: HTTPS}, periodSeconds: 2},
    livenessProbe: {httpGet: {path: /livez, port: 6443, scheme: HTTPS}, periodSeconds: 10},
    volumeMounts: [{name: pki, mountPath: /etc/kubernetes/pki, readOnly: true}, {name: config, mountPath: /etc/kubernetes/config, readOnly: true}]}],
  volumes: [{name: pki, secret: {secretName: {{.Name}}-pki}}, {name: config, configMap: {name: {{.Name}}-config}}]
{{- end -}}
apiVersion: v1
kind: Namespace
metadata: {name: {{.Namespace}}, labels: {metapilot.io/tenant: {{.Name}}, metapilot.io/fleet: {{.Fleet}}, app.kubernetes.io/managed-by: master-operator}}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {namespace: {{.Fleet}}, name: {{.Name}}, labels: {team: blue, tier: gold}}
spec: {version: v1.36.3, expose: {type: NodePort, hostname: "10.0.0.1"}, controlPlaneEndpoint: {host: "{{.Endpoints.Host}}", port: {{.Endpoints.Port}}}}
status:
  observedGeneration: 1
  namespace: {{.Namespace}}
  version: v1.36.3
  replicas: 1
  readyReplicas: 1
  selector: metapilot.io/tenant={{.Name}},metapilot.io/component=kube-apiserver
  etcd: {members: 1, readyMembers: 1/1, leader: etcd-0}
  initialization: {controlPlaneInitialized: true}
  externalManagedControlPlane: true
  kubeconfigSecretRef: {name: {{.Name}}-kubeconfig}
  sizes:
{{- range .Components}}
  - {name: {{.Name}}, replicas: 1, size: {requests: {cpu: {{.CPU}}, memory: {{.Memory}}}, limits: {memory: {{.Limit}}}}}
{{- end}}
  certificates: [{name: ca, notAfter: "2036-11-24T00:00:00Z"}, {name: etcd-ca, notAfter: "2036-11-24T00:00:00Z"}, {name: front-proxy-ca, notAfter: "2036-11-24T00:00:00Z"}]
  conditions:
{{- range .TenantConditions}}
  - {type: {{.}}, status: "True", reason: Succeeded, message: "every part of it is as it should be", lastTransitionTime: "{{$.LastWeek}}", observedGeneration: 1}
{{- end}}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {namespace: {{.Fleet}}, name: {{.Name}}}
spec: {}
status:
  observedGeneration: 1
  mode: {up: Auto, down: DryRun}
  probe: {state: Answers, since: "{{.LastWeek}}"}
  conditions:
  - {type: Ready, status: "True", reason: Watching, message: managing 4 components, lastTransitionTime: "{{.LastWeek}}", observedGeneration: 1}
  - {type: NodesFit, status: "True", reason: Fit, message: the nodes have capacity for all pods, lastTransitionTime: "{{.LastWeek}}", observedGeneration: 1}
  - {type: UsageKnown, status: "True", reason: Known, message: usage metrics are available, lastTransitionTime: "{{.LastWeek}}", observedGeneration: 1}
  components:
{{- range .Components}}
  - name: {{.Name}}
    replicas: 1
    grown: "{{$.LastWeek}}"
    kills: [{container: "containerd://0123456789abcdef0123456789abcdef", limit: 134217728, pod: {{.Pod}}, time: "{{$.LastWeek}}"}]
    targetUID: $(TenantCluster)
    size: {requests: {cpu: {{.CPU}}, memory: {{.Memory}}}, limits: {memory: {{.Limit}}}}
    idle: {cpu: {since: "{{$.LastWeek}}", seen: "{{$.Now}}", highest: {{.Uses.cpu}}}, memory: {since: "{{$.LastWeek}}", seen: "{{$.Now}}", highest: {{.Uses.memory}}}}
{{- end}}
{{- range $name, $tls := .Secrets}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: {{$.Namespace}}, name: {{$name}}, labels: {metapilot.io/tenant: {{$.Name}}, metapilot.io/fleet: {{$.Fleet}}, app.kubernetes.io/managed-by: master-operator}}
type: kubernetes.io/tls
data: {tls.crt: {{$tls.Cert}}, tls.key: {{$tls.Key}}, ca.crt: {{$tls.CA}}}
{{- end}}
{{- range $c := .Components}}
---
apiVersion: apps/v1
kind: {{$c.Kind}}
metadata:
  namespace: {{$.Namespace}}
  name: {{$c.Name}}
  labels: {app.kubernetes.io/name: {{$c.Name}}, app.kubernetes.io/managed-by: master-operator, metapilot.io/tenant: {{$.Name}}, metapilot.io/fleet: {{$.Fleet}}, metapilot.io/component: {{$c.Name}}}
spec:
  replicas: 1
  selector: {matchLabels: {metapilot.io/component: {{$c.Name}}}}
  template: {metadata: {labels: {metapilot.io/tenant: {{$.Name}}, metapilot.io/fleet: {{$.Fleet}}, metapilot.io/component: {{$c.Name}}}}, spec: { {{- template "pod" $c -}} }}
status: {observedGeneration: 1, replicas: 1, readyReplicas: 1, updatedReplicas: 1, availableReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  namespace: {{$.Namespace}}
  name: {{$c.Pod}}
  labels:
    app.kubernetes.io/name: {{$c.Name}}
    app.kubernetes.io/component: control-plane
    app.kubernetes.io/instance: {{$.Name}}
    app.kubernetes.io/managed-by: master-operator
    app.kubernetes.io/part-of: metapilot
    metapilot.io/tenant: {{$.Name}}
    metapilot.io/fleet: {{$.Fleet}}
    metapilot.io/component: {{$c.Name}}
    pod-template-hash: 6f7d9c5b8d
  annotations:
    metapilot.io/certificates: 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    metapilot.io/config: 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
spec: {nodeName: {{$.Node}}, {{template "pod" $c}}}
status:
  phase: Running
  observedGeneration: 1
  hostIP: 10.1.0.1
  podIP: {{$.Endpoints.PodIP}}
  podIPs: [{ip: {{$.Endpoints.PodIP}}}]
  qosClass: Burstable
  startTime: "{{$.LastWeek}}"
  conditions:
{{- range $.PodConditions}}
  - {type: {{.}}, status: "True", observedGeneration: 1, lastTransitionTime: "{{$.LastWeek}}"}
{{- end}}
  containerStatuses:
  - name: {{$c.Name}}
    image: registry.example.org/control-plane/{{$c.Name}}:v1.36.3
    imageID: registry.example.org/control-plane/{{$c.Name}}@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    containerID: containerd://{{$.Name}}-{{$c.Name}}-0123456789abcdef0123456789abcdef
    ready: true
    started: true
    restartCount: 0
    allocatedResources: {cpu: {{$c.CPU}}, memory: {{$c.Memory}}}
    resources: {requests: {cpu: {{$c.CPU}}, memory: {{$c.Memory}}}, limits: {memory: {{$c.Limit}}}}
    state: {running: {startedAt: "{{$.LastWeek}}"}}
---
apiVersion: metapilot.io/v1alpha1
kind: WorkloadProfile
metadata: {namespace: {{$.Namespace}}, name: {{$c.Name}}, labels: {metapilot.io/tenant: {{$.Name}}, metapilot.io/fleet: {{$.Fleet}}, metapilot.io/component: {{$c.Name}}}}
spec: {targetRef: {apiVersion: apps/v1, kind: {{$c.Kind}}, name: {{$c.Name}}}}
status:
  observedGeneration: 1
  algorithm: auto
  replicas: 1
  lastSample: "{{$.Now}}"
  sources: [{name: metrics-server, lastSample: "{{$.Now}}"}]
  conditions:
{{- range $.ProfileConditions}}
  - {type: {{.}}, status: "True", reason: Succeeded, message: "it is as it should be", lastTransitionTime: "{{$.LastWeek}}", observedGeneration: 1}
{{- end}}
  containers:
  - name: {{$c.Name}}
    recommended: {requests: {cpu: {{$c.Uses.cpu}}, memory: {{$c.Uses.memory}}}, limits: {memory: {{$c.Limit}}}}
{{- range $resource, $amount := $c.Uses}}
    {{$resource}}:
      target: {{$amount}}
      lower: {{$amount}}
      upper: {{$amount}}
      uncapped: {{$amount}}
      reason: the peak of three days and a fifth more
      samples: 40320
      since: "{{$.LastWeek}}"
      gapsPercent: 0
      usage:
{{- range $.Windows}}
      - {window: {{.}}, p50: {{$amount}}, p90: {{$amount}}, p95: {{$amount}}, p99: {{$amount}}, max: {{$amount}}}
{{- end}}
      growthPerHour: "0"
      recent: [{{range $i, $_ := $.Recent}}{{if $i}}, {{end}}100{{end}}]
      algorithms:
{{- range $.Algorithms}}
      - {name: {{.}}, target: {{$amount}}, lower: {{$amount}}, upper: {{$amount}}, score: 350m, idlePercent: 31, exceeded: 1m, changesPerDay: 200m, reason: "the peak of three days and a fifth more"}
{{- end}}
{{- end}}
{{- range $n, $_ := $.Records}}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingRecord
metadata:
  namespace: {{$.Fleet}}
  name: {{$.Name}}-{{$n}}-{{$c.Name}}
  labels: {metapilot.io/scaler: {{$.Name}}, metapilot.io/component: {{$c.Name}}}
  ownerReferences: [{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, name: {{$.Name}}, uid: $(ClusterScaler)}]
spec:
  scaler: {{$.Name}}
  targetUID: $(TenantCluster)
  component: {{$c.Name}}
  decision: Up
  reason: "memory 128Mi -> {{$c.Limit}}: OOM-killed at a memory limit of 128Mi"
  source: oom
  signalAt: "{{$.LastWeekMicro}}"
  seenAt: "{{$.LastWeekMicro}}"
  decidedAt: "{{$.LastWeekMicro}}"
  from: {requests: {cpu: {{$c.CPU}}, memory: {{$c.Memory}}}, limits: {memory: 128Mi}}
  to: {requests: {cpu: {{$c.CPU}}, memory: {{$c.Memory}}}, limits: {memory: {{$c.Limit}}}}
  kills: [{pod: {{$c.Pod}}, container: "containerd://0123456789abcdef0123456789abcdef", time: "{{$.LastWeek}}", limit: 134217728}]
  evidence:
  - {source: oom, pod: {{$c.Pod}}, at: "{{$.LastWeek}}", says: "OOM-killed at a memory limit of 128Mi"}
  - {source: utilization, pod: {{$c.Pod}}, at: "{{$.LastWeek}}", says: "uses 20m of CPU and 120Mi of memory (64 samples)"}
  - {source: profile, at: "{{$.LastWeek}}", says: "recommends 120Mi of memory: the peak of three days and a fifth more"}
  proposals: [{estimator: oom, resource: memory, value: {{$c.Limit}}, says: "half as much again after the first kill"}, {estimator: memory-profile, resource: memory, value: {{$c.Limit}}, says: "it needs no less"}]
  guards: [{{range $i, $guard := $.Guards}}{{if $i}}, {{end}}{guard: {{$guard}}, resource: memory}{{end}}]
status:
  phase: Verified
  message: no OOM kill at this size
  appliedAt: "{{$.LastWeekMicro}}"
  effectiveAt: "{{$.LastWeekMicro}}"
  signalToDecisionMilliseconds: 300
  decisionToEffectMilliseconds: 900
  signalToEffectMilliseconds: 1200
  outcomes: [{check: early, at: "{{$.LastWeek}}", good: true, says: "no OOM kill at this size"}, {check: late, at: "{{$.LastWeek}}", good: true, says: "no OOM kill at this size"}]
{{- end}}
{{- end}}
