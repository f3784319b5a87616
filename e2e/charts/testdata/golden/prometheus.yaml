---
# NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: metrics
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles/status], verbs: [patch]}
- {apiGroups: [metapilot.io], resources: [workloadprofilecheckpoints], verbs: [get, list, create, update]}
# For the labels that assign tenants to shards.
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [list]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [get, list, watch]}
- {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get]}
- {apiGroups: ["*"], resources: ["*/scale"], verbs: [get]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [get, list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers/status], verbs: [patch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalercheckpoints], verbs: [get, create, update]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:workload-recommender
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:workload-recommender
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [workload-recommender], verbs: [get, update, patch]}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: workload-recommender-leader
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: workload-recommender-leader
subjects:
- kind: ServiceAccount
  name: workload-recommender
  namespace: metapilot-system
---
apiVersion: v1
kind: Service
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  selector:
    app.kubernetes.io/name: workload-recommender
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: workload-recommender
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: workload-recommender
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: workload-recommender
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: workload-recommender
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: workload-recommender
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: workload-recommender
        image: registry.example.org/metapilot/workload-recommender:0.3.0
        imagePullPolicy: IfNotPresent
        args:
          - --source=metrics-server,prometheus
          - --prometheus-url=https://mimir.monitoring/prometheus
          - --prometheus-tenant=platform
          - --prometheus-timeout=1m
          - --prometheus-username=metapilot
          - --prometheus-ca-file=/etc/metapilot/prometheus-ca-secret/ca.crt
          - --prometheus-cert-file=/etc/metapilot/prometheus-client-cert-secret/tls.crt
          - --prometheus-key-file=/etc/metapilot/prometheus-client-cert-secret/tls.key
          - --prometheus-password-file=/etc/metapilot/prometheus-password-secret/password
          - --log-encoding=console
          - --log-level=debug
        ports:
        - name: metrics
          containerPort: 8080
        - name: health
          containerPort: 8081
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
          - mountPath: /etc/metapilot/prometheus-ca-secret
            name: prometheus-ca-secret
            readOnly: true
          - mountPath: /etc/metapilot/prometheus-client-cert-secret
            name: prometheus-client-cert-secret
            readOnly: true
          - mountPath: /etc/metapilot/prometheus-password-secret
            name: prometheus-password-secret
            readOnly: true
      volumes:
        - name: prometheus-ca-secret
          secret:
            items:
            - key: ca.crt
              path: ca.crt
            secretName: mimir-ca
        - name: prometheus-client-cert-secret
          secret:
            items:
            - key: tls.crt
              path: tls.crt
            - key: tls.key
              path: tls.key
            secretName: mimir-client
        - name: prometheus-password-secret
          secret:
            items:
            - key: password
              path: password
            secretName: mimir-login
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: workload-recommender
