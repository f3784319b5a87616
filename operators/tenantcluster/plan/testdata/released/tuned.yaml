# Pod templates as commit 5b5dfc5 rendered them. Never regenerate this file: running tenants have these templates.
config:
  Images:
    Exact:
      kubernetes@v1.36.3: example.org/kubernetes:1
    Repository: registry.k8s.io
  SizeInTemplate: true
spec:
  apiServer:
    extraArgs:
    - name: event-ttl
      value: 2h
  certificates:
    leafValidity: 8760h0m0s
  controllerManager: {}
  etcd:
    extraArgs:
    - name: snapshot-count
      value: "5000"
    members: 3
    storage:
      size: 8Gi
    version: v3.6.14
  expose:
    hostname: nodes.example
    type: NodePort
  network:
    clusterDomain: cluster.local
    podCIDRs:
    - 10.244.0.0/16
    serviceCIDRs:
    - 10.96.0.0/16
  replicas: 2
  scheduler: {}
  sizing:
    apiServer:
      resources:
        limits:
          memory: 2Gi
        requests: {}
      restartedAt: "2026-11-22T00:00:00Z"
  version: v1.36.3
templates:
  etcd:
    metadata:
      annotations:
        metapilot.io/template-hash: cb93ba6ba228254e
        metapilot.io/version: v3.6.14
      labels:
        app.kubernetes.io/component: etcd
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: metapilot
        app.kubernetes.io/name: etcd
        app.kubernetes.io/part-of: metapilot-tenant
        metapilot.io/component: etcd
        metapilot.io/fleet: fleet
        metapilot.io/tenant: demo
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --advertise-client-urls=https://$(POD_NAME).etcd.tc-demo-0d3c5ab1.svc:2379
        - --cert-file=/etc/metapilot/pki/etcd-server/tls.crt
        - --client-cert-auth=true
        - --data-dir=/var/lib/etcd/data
        - --election-timeout=1000
        - --feature-gates=InitialCorruptCheck=true
        - --heartbeat-interval=100
        - --initial-advertise-peer-urls=https://$(POD_NAME).etcd.tc-demo-0d3c5ab1.svc:2380
        - --initial-cluster-state=new
        - --initial-cluster-token=tc-demo-0d3c5ab1
        - --initial-cluster=etcd-0=https://etcd-0.etcd.tc-demo-0d3c5ab1.svc:2380,etcd-1=https://etcd-1.etcd.tc-demo-0d3c5ab1.svc:2380,etcd-2=https://etcd-2.etcd.tc-demo-0d3c5ab1.svc:2380
        - --key-file=/etc/metapilot/pki/etcd-server/tls.key
        - --listen-client-urls=https://0.0.0.0:2379
        - --listen-metrics-urls=http://0.0.0.0:2381
        - --listen-peer-urls=https://0.0.0.0:2380
        - --name=$(POD_NAME)
        - --peer-cert-file=/etc/metapilot/pki/etcd-peer/tls.crt
        - --peer-client-cert-auth=true
        - --peer-key-file=/etc/metapilot/pki/etcd-peer/tls.key
        - --peer-skip-client-san-verification=true
        - --peer-trusted-ca-file=/etc/metapilot/pki/etcd-peer/ca.crt
        - --quota-backend-bytes=2147483648
        - --snapshot-count=5000
        - --tls-min-version=TLS1.2
        - --trusted-ca-file=/etc/metapilot/pki/etcd-server/ca.crt
        - --watch-progress-notify-interval=5s
        command:
        - etcd
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        image: registry.k8s.io/etcd:3.6.14-0
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 2381
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: etcd
        ports:
        - containerPort: 2379
          name: client
          protocol: TCP
        - containerPort: 2381
          name: metrics
          protocol: TCP
        - containerPort: 2380
          name: peer
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: 2381
            scheme: HTTP
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 1
        resizePolicy:
        - resourceName: cpu
          restartPolicy: NotRequired
        - resourceName: memory
          restartPolicy: NotRequired
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 50m
            memory: 96Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 600
          httpGet:
            path: /livez
            port: 2381
            scheme: HTTP
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/metapilot/pki/etcd-server
          name: etcd-server
          readOnly: true
        - mountPath: /etc/metapilot/pki/etcd-peer
          name: etcd-peer
          readOnly: true
        - mountPath: /var/lib/etcd
          name: data
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            metapilot.io/component: etcd
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: etcd-server
        secret:
          defaultMode: 288
          secretName: etcd-server
      - name: etcd-peer
        secret:
          defaultMode: 288
          secretName: etcd-peer
  kube-apiserver:
    metadata:
      annotations:
        metapilot.io/restarted-at: "2026-11-22T00:00:00Z"
        metapilot.io/template-hash: bf885a4a2707d690
        metapilot.io/version: v1.36.3
      labels:
        app.kubernetes.io/component: kube-apiserver
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: metapilot
        app.kubernetes.io/name: kube-apiserver
        app.kubernetes.io/part-of: metapilot-tenant
        metapilot.io/component: kube-apiserver
        metapilot.io/fleet: fleet
        metapilot.io/tenant: demo
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --advertise-address=10.0.0.7
        - --authorization-mode=Node,RBAC
        - --client-ca-file=/etc/metapilot/pki/kube-apiserver/ca.crt
        - --delete-collection-workers=1
        - --enable-admission-plugins=NodeRestriction
        - --enable-bootstrap-token-auth=true
        - --etcd-cafile=/etc/metapilot/pki/kube-apiserver-etcd-client/ca.crt
        - --etcd-certfile=/etc/metapilot/pki/kube-apiserver-etcd-client/tls.crt
        - --etcd-compaction-interval=5m
        - --etcd-count-metric-poll-period=1m
        - --etcd-keyfile=/etc/metapilot/pki/kube-apiserver-etcd-client/tls.key
        - --etcd-servers=https://etcd-0.etcd.tc-demo-0d3c5ab1.svc:2379,https://etcd-1.etcd.tc-demo-0d3c5ab1.svc:2379,https://etcd-2.etcd.tc-demo-0d3c5ab1.svc:2379
        - --event-ttl=2h
        - --goaway-chance=0
        - --http2-max-streams-per-connection=1000
        - --kubelet-client-certificate=/etc/metapilot/pki/kube-apiserver-kubelet-client/tls.crt
        - --kubelet-client-key=/etc/metapilot/pki/kube-apiserver-kubelet-client/tls.key
        - --kubelet-preferred-address-types=InternalIP,Hostname,ExternalIP
        - --max-mutating-requests-inflight=200
        - --max-requests-inflight=400
        - --min-request-timeout=1800
        - --profiling=false
        - --proxy-client-cert-file=/etc/metapilot/pki/front-proxy-client/tls.crt
        - --proxy-client-key-file=/etc/metapilot/pki/front-proxy-client/tls.key
        - --request-timeout=60s
        - --requestheader-allowed-names=front-proxy-client
        - --requestheader-client-ca-file=/etc/metapilot/pki/front-proxy-client/ca.crt
        - --requestheader-extra-headers-prefix=X-Remote-Extra-
        - --requestheader-group-headers=X-Remote-Group
        - --requestheader-username-headers=X-Remote-User
        - --secure-port=6443
        - --service-account-issuer=https://kubernetes.default.svc.cluster.local
        - --service-account-key-file=/etc/metapilot/pki/service-account/sa.pub
        - --service-account-signing-key-file=/etc/metapilot/pki/service-account/sa.key
        - --service-cluster-ip-range=10.96.0.0/16
        - --shutdown-delay-duration=15s
        - --shutdown-send-retry-after=true
        - --shutdown-watch-termination-grace-period=25s
        - --storage-media-type=application/vnd.kubernetes.protobuf
        - --tls-cert-file=/etc/metapilot/pki/kube-apiserver/tls.crt
        - --tls-private-key-file=/etc/metapilot/pki/kube-apiserver/tls.key
        command:
        - kube-apiserver
        env:
        - name: GOMEMLIMIT
          value: "1932735276"
        image: example.org/kubernetes:1
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez?exclude=etcd
            port: 6443
            scheme: HTTPS
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: kube-apiserver
        ports:
        - containerPort: 6443
          name: api
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: 6443
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 1
        resizePolicy:
        - resourceName: cpu
          restartPolicy: NotRequired
        - resourceName: memory
          restartPolicy: NotRequired
        resources:
          limits:
            memory: 2Gi
          requests:
            cpu: 100m
            memory: 320Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /livez?exclude=etcd
            port: 6443
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/metapilot/pki/kube-apiserver
          name: kube-apiserver
          readOnly: true
        - mountPath: /etc/metapilot/pki/kube-apiserver-kubelet-client
          name: kube-apiserver-kubelet-client
          readOnly: true
        - mountPath: /etc/metapilot/pki/kube-apiserver-etcd-client
          name: kube-apiserver-etcd-client
          readOnly: true
        - mountPath: /etc/metapilot/pki/front-proxy-client
          name: front-proxy-client
          readOnly: true
        - mountPath: /etc/metapilot/pki/service-account
          name: service-account
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 115
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            metapilot.io/component: kube-apiserver
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: kube-apiserver
        secret:
          defaultMode: 288
          secretName: kube-apiserver
      - name: kube-apiserver-kubelet-client
        secret:
          defaultMode: 288
          secretName: kube-apiserver-kubelet-client
      - name: kube-apiserver-etcd-client
        secret:
          defaultMode: 288
          secretName: kube-apiserver-etcd-client
      - name: front-proxy-client
        secret:
          defaultMode: 288
          secretName: front-proxy-client
      - name: service-account
        secret:
          defaultMode: 288
          secretName: service-account
  kube-controller-manager:
    metadata:
      annotations:
        metapilot.io/template-hash: c7118f15c919b48f
        metapilot.io/version: v1.36.3
      labels:
        app.kubernetes.io/component: kube-controller-manager
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: metapilot
        app.kubernetes.io/name: kube-controller-manager
        app.kubernetes.io/part-of: metapilot-tenant
        metapilot.io/component: kube-controller-manager
        metapilot.io/fleet: fleet
        metapilot.io/tenant: demo
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --allocate-node-cidrs=true
        - --authentication-kubeconfig=/etc/metapilot/conf/kubeconfig
        - --authorization-kubeconfig=/etc/metapilot/conf/kubeconfig
        - --client-ca-file=/etc/metapilot/pki/kube-controller-manager/ca.crt
        - --cluster-cidr=10.244.0.0/16
        - --cluster-name=demo
        - --cluster-signing-cert-file=/etc/metapilot/pki/ca/tls.crt
        - --cluster-signing-key-file=/etc/metapilot/pki/ca/tls.key
        - --concurrent-deployment-syncs=5
        - --concurrent-gc-syncs=20
        - --concurrent-job-syncs=5
        - --concurrent-namespace-syncs=10
        - --concurrent-replicaset-syncs=5
        - --concurrent-service-endpoint-syncs=5
        - --controllers=*,bootstrapsigner,tokencleaner
        - --flex-volume-plugin-dir=/tmp/flex
        - --kube-api-burst=100
        - --kube-api-qps=50
        - --kubeconfig=/etc/metapilot/conf/kubeconfig
        - --leader-elect=true
        - --profiling=false
        - --root-ca-file=/etc/metapilot/pki/kube-controller-manager/ca.crt
        - --secure-port=10257
        - --service-account-private-key-file=/etc/metapilot/pki/service-account/sa.key
        - --service-cluster-ip-range=10.96.0.0/16
        - --use-service-account-credentials=true
        command:
        - kube-controller-manager
        image: example.org/kubernetes:1
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 10257
            scheme: HTTPS
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: kube-controller-manager
        ports:
        - containerPort: 10257
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /healthz
            port: 10257
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 1
        resizePolicy:
        - resourceName: cpu
          restartPolicy: NotRequired
        - resourceName: memory
          restartPolicy: NotRequired
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 30m
            memory: 96Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /healthz
            port: 10257
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/metapilot/pki/kube-controller-manager
          name: kube-controller-manager
          readOnly: true
        - mountPath: /etc/metapilot/pki/ca
          name: ca
          readOnly: true
        - mountPath: /etc/metapilot/pki/service-account
          name: service-account
          readOnly: true
        - mountPath: /etc/metapilot/conf
          name: conf
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            metapilot.io/component: kube-controller-manager
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: kube-controller-manager
        secret:
          defaultMode: 288
          secretName: kube-controller-manager
      - name: ca
        secret:
          defaultMode: 288
          secretName: ca
      - name: service-account
        secret:
          defaultMode: 288
          secretName: service-account
      - configMap:
          defaultMode: 288
          name: kube-controller-manager-kubeconfig
        name: conf
  kube-scheduler:
    metadata:
      annotations:
        metapilot.io/template-hash: 9a226afa475f23a8
        metapilot.io/version: v1.36.3
      labels:
        app.kubernetes.io/component: kube-scheduler
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: metapilot
        app.kubernetes.io/name: kube-scheduler
        app.kubernetes.io/part-of: metapilot-tenant
        metapilot.io/component: kube-scheduler
        metapilot.io/fleet: fleet
        metapilot.io/tenant: demo
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --authentication-kubeconfig=/etc/metapilot/conf/kubeconfig
        - --authorization-kubeconfig=/etc/metapilot/conf/kubeconfig
        - --kube-api-burst=100
        - --kube-api-qps=100
        - --kubeconfig=/etc/metapilot/conf/kubeconfig
        - --leader-elect=true
        - --profiling=false
        - --secure-port=10259
        command:
        - kube-scheduler
        image: example.org/kubernetes:1
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 10259
            scheme: HTTPS
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: kube-scheduler
        ports:
        - containerPort: 10259
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: 10259
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 1
        resizePolicy:
        - resourceName: cpu
          restartPolicy: NotRequired
        - resourceName: memory
          restartPolicy: NotRequired
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 20m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /livez
            port: 10259
            scheme: HTTPS
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/metapilot/pki/kube-scheduler
          name: kube-scheduler
          readOnly: true
        - mountPath: /etc/metapilot/conf
          name: conf
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            metapilot.io/component: kube-scheduler
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: kube-scheduler
        secret:
          defaultMode: 288
          secretName: kube-scheduler
      - configMap:
          defaultMode: 288
          name: kube-scheduler-kubeconfig
        name: conf
