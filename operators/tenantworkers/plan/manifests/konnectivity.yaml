apiVersion: v1
kind: ServiceAccount
metadata: {name: konnectivity-agent, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "metapilot:konnectivity-server"}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:konnectivity-server"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: "metapilot:konnectivity-server", namespace: kube-system}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, create, update, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: "metapilot:konnectivity-server", namespace: kube-system}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metapilot:konnectivity-server
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:konnectivity-server"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: "metapilot:konnectivity-agent", namespace: kube-system}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: "metapilot:konnectivity-agent", namespace: kube-system}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: metapilot:konnectivity-agent
subjects:
- {kind: ServiceAccount, name: konnectivity-agent, namespace: kube-system}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: konnectivity-agent
  namespace: kube-system
  labels: {k8s-app: konnectivity-agent}
spec:
  replicas: {{ .Replicas }}
  revisionHistoryLimit: 2
  minReadySeconds: 3
  selector:
    matchLabels: {k8s-app: konnectivity-agent}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}
  template:
    metadata:
      labels: {k8s-app: konnectivity-agent}
      annotations:
        {{ template "caAnnotation" . }}
    spec:
      serviceAccountName: konnectivity-agent
      automountServiceAccountToken: false
      priorityClassName: system-cluster-critical
      dnsPolicy: Default
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {k8s-app: konnectivity-agent}
        matchLabelKeys: [pod-template-hash]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      # After SIGTERM the agent gets no new connections, and serves the open ones until it is killed.
      terminationGracePeriodSeconds: 15
      containers:
      - name: konnectivity-agent
        image: {{ json .Image }}
        args:
        - {{ printf "--proxy-server-host=%s" .Tunnel.Host | json }}
        - --proxy-server-port={{ .Tunnel.Port }}
        - --ca-cert=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt
        - --service-account-token-path=/var/run/secrets/konnectivity/token
        - --count-server-leases=true
        - --lease-namespace=kube-system
        # The agent dials only while it has fewer connections than there are Leases.
        - --sync-interval=200ms
        - --sync-interval-cap=2s
        # The server closes connections that ping more often than every 30s.
        - --keepalive-time=40s
        - --health-server-port=8093
        # The default of 4 logs a line for every sync.
        - --v=1
        env:
        {{ template "endpointEnv" . }}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
          limits: {memory: 256Mi}
        livenessProbe:
          httpGet: {path: /healthz, port: 8093}
          timeoutSeconds: 10
          failureThreshold: 6
        readinessProbe:
          httpGet: {path: /readyz, port: 8093}
          periodSeconds: 3
          timeoutSeconds: 10
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - {{ template "apiAccessMount" }}
        - {name: tunnel-token, mountPath: /var/run/secrets/konnectivity, readOnly: true}
      volumes:
      - {{ template "apiAccessVolume" }}
      - name: tunnel-token
        projected:
          sources:
          - serviceAccountToken: {path: token, audience: "system:konnectivity-server", expirationSeconds: 3600}
{{ template "budget" . -}}
