---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
---
# The coordinator saves the last good configuration here, for a restart while the ConfigMap is invalid. The chart sets
# no data, so that upgrades keep it.
apiVersion: v1
kind: Secret
metadata:
  name: kvass-last-good
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
type: Opaque
---
# Only the client certificates for scraping tenants.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass-tenants
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler], verbs: [list, watch]}
---
# For kubernetes_sd_configs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:kvass-tenants
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:kvass-tenants
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:kvass
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:kvass
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kvass], verbs: [get, update]}
- {apiGroups: [""], resources: [secrets], resourceNames: [kvass-last-good], verbs: [get, patch]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: ["prometheus"], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kvass
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: metapilot-system
---
apiVersion: v1
kind: Service
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  selector:
    app.kubernetes.io/name: kvass
  ports:
  - name: web
    port: 9096
    targetPort: web
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kvass
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: kvass
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kvass
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: kvass
        app.kubernetes.io/part-of: metapilot
    spec:
      serviceAccountName: kvass
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - args:
          - tenants
          - --folder=/tenants
          - --once
          image: registry.example.org/metapilot/kvass:0.3.0
          imagePullPolicy: IfNotPresent
          name: first-tenants
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
          - mountPath: /tenants
            name: tenants
        - args:
          - tenants
          - --folder=/tenants
          image: registry.example.org/metapilot/kvass:0.3.0
          imagePullPolicy: IfNotPresent
          name: tenants
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
          - mountPath: /tenants
            name: tenants
      containers:
      - name: kvass
        image: registry.example.org/metapilot/kvass:0.3.0
        imagePullPolicy: IfNotPresent
        args:
          - coordinator
          - --config.file=/etc/prometheus/prometheus.yml
          - --access.token-file=/etc/kvass/token
          - --web.listen-address=:9096
          - --leader.lease=metapilot-system/kvass
          - --shards.namespace=metapilot-system
          - --shards.statefulset=prometheus
          - --config.last-good-secret=metapilot-system/kvass-last-good
          - --label.tenant=tenant
        ports:
        - name: web
          containerPort: 9096
        readinessProbe:
          httpGet:
            path: /readyz
            port: web
          periodSeconds: 2
        livenessProbe:
          httpGet:
            path: /healthz
            port: web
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
          - mountPath: /etc/prometheus
            name: config
            readOnly: true
          - mountPath: /etc/kvass
            name: token
            readOnly: true
          - mountPath: /tenants
            name: tenants
            readOnly: true
      volumes:
        - configMap:
            name: prometheus
          name: config
        - name: token
          secret:
            secretName: kvass
        - emptyDir: {}
          name: tenants
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: kvass
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: metapilot
  namespace: metapilot-system
  labels:
    app.kubernetes.io/name: metapilot
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.3.0
spec:
  groups:
  - name: kvass
    rules:
    - alert: KvassNoLeader
      annotations:
        description: Shards keep scraping their targets, but new targets and those of
          a failed shard are not assigned.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
        summary: No kvass coordinator is the leader.
      expr: sum(metapilot_kvass_leader) == 0 or absent(metapilot_kvass_leader)
      for: 5m
      labels:
        severity: warning
    - alert: KvassTargetsUncovered
      annotations:
        description: Some targets have been unassigned for 5 minutes. Their metrics
          are not being collected.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
        summary: 'Targets not assigned to any shard: {{ $value }}.'
      expr: metapilot_kvass_targets{stage="uncovered"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: critical
    - alert: KvassTargetsNotConfirmed
      annotations:
        description: Some assignments have been unconfirmed for 10 minutes. A moving
          target is still scraped by its old shard; a new one is not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
        summary: 'Assigned targets that their shards have not scraped yet: {{ $value
          }}.'
      expr: sum by (instance) (metapilot_kvass_targets{stage=~"planned|ordered"}) >
        0 and on (instance) metapilot_kvass_leader == 1
      for: 10m
      labels:
        severity: warning
    - alert: KvassShardsLost
      annotations:
        description: Their targets are reassigned to other shards, as far as capacity
          allows.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
        summary: 'Shards that do not respond to the coordinator: {{ $value }}.'
      expr: metapilot_kvass_shards{state="lost"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: warning
    - alert: KvassJobNotDiscovered
      annotations:
        description: The job's service discovery is unsupported or has not responded.
          Its new targets are not scraped.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassjobnotdiscovered
        summary: 'Targets of job {{ $labels.scrape_job }} cannot be discovered: {{ $labels.reason
          }}.'
      expr: metapilot_kvass_job_undiscovered == 1 and on (instance) metapilot_kvass_leader
        == 1
      for: 10m
      labels:
        severity: critical
    - alert: KvassDiscoveryFailing
      annotations:
        description: Known targets are still scraped, but changes to them are missed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassdiscoveryfailing
        summary: Service discovery {{ $labels.mechanism }} keeps failing{{ with $labels.config
          }} for job {{ . }}{{ end }}.
      expr: (sum by (instance, mechanism, config) (increase(prometheus_sd_refresh_failures_total[10m]))
        or label_replace(sum by (instance) (increase(prometheus_sd_consul_rpc_failures_total[10m])),
        "mechanism", "consul", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_dns_lookup_failures_total[10m])),
        "mechanism", "dns", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_file_read_errors_total[10m])),
        "mechanism", "file", "", "") or label_replace(sum by (instance) (increase(prometheus_sd_kubernetes_failures_total[10m])),
        "mechanism", "kubernetes", "", "") or label_replace(sum by (instance) (increase(metapilot_kvass_pod_watch_failures_total[10m])),
        "mechanism", "tenants", "", "") ) > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 15m
      labels:
        severity: warning
    - alert: KvassConfigInvalid
      annotations:
        description: The last good version is in use. Other tenants are still added
          and removed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassconfiginvalid
        summary: A Prometheus configuration is invalid or was rejected ({{ $labels.source
          }}).
      expr: metapilot_kvass_config_errors > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 10m
      labels:
        severity: warning
    - alert: KvassShardOverCapacity
      annotations:
        description: It has been more than 10% over for 30 minutes, and may run out
          of memory.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardovercapacity
        summary: Shard {{ $labels.shard }} is over its capacity.
      expr: metapilot_kvass_shard_load_ratio > 1.1 and on (instance) metapilot_kvass_leader
        == 1
      for: 30m
      labels:
        severity: warning
    - alert: KvassTargetsOverLimit
      annotations:
        description: Their scrapes fail, and none of their series is stored.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsoverlimit
        summary: 'Targets that exceed their sample or size limit: {{ $value }}.'
      expr: metapilot_kvass_targets_down{reason="Limit"} > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 5m
      labels:
        severity: warning
    - alert: KvassTargetsIsolated
      annotations:
        description: They stay on the second shard, and are not scraped while it is
          down.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsisolated
        summary: 'Targets that are isolated because two shards crashed with them: {{
          $value }}.'
      expr: metapilot_kvass_targets_isolated > 0 and on (instance) metapilot_kvass_leader
        == 1
      for: 1m
      labels:
        severity: critical
  - name: kvass-shards
    rules:
    - alert: KvassShardStorageFailing
      annotations:
        description: WAL writes or compactions are failing. The volume may be full.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardstoragefailing
        summary: Shard {{ $labels.pod }} cannot write to its volume.
      expr: sum by (pod) (increase(prometheus_tsdb_wal_writes_failed_total{job="metapilot-shards"}[15m]))
        > 0 or sum by (pod) (increase(prometheus_tsdb_compactions_failed_total{job="metapilot-shards"}[15m]))
        > 0
      for: 5m
      labels:
        severity: critical
    - alert: KvassShardRemoteWriteFailing
      annotations:
        description: Samples have been rejected or retried for 15 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardremotewritefailing
        summary: Remote write of shard {{ $labels.pod }} is failing.
      expr: sum by (pod) (rate(prometheus_remote_storage_samples_failed_total{job="metapilot-shards"}[5m]))
        > 0 or sum by (pod) (rate(prometheus_remote_storage_samples_retried_total{job="metapilot-shards"}[5m]))
        > 0
      for: 15m
      labels:
        severity: warning
