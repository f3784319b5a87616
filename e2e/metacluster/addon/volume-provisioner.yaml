apiVersion: v1
kind: ServiceAccount
metadata: {name: volume-provisioner, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "metapilot:volume-provisioner"}
rules:
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, delete, update, patch]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
- {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
- {apiGroups: [""], resources: [nodes], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [create, patch, update]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "metapilot:volume-provisioner"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:volume-provisioner"}
subjects:
- {kind: ServiceAccount, name: volume-provisioner, namespace: kube-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: volume-provisioner, namespace: kube-system, labels: {app: volume-provisioner}}
spec:
  selector: {matchLabels: {app: volume-provisioner}}
  template:
    metadata: {labels: {app: volume-provisioner}}
    spec:
      serviceAccountName: volume-provisioner
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      containers:
      - name: volume-provisioner
        image: {{ index .Images "volume-provisioner" }}
        imagePullPolicy: Never
        env:
        - {name: VOLUME_ROOT, value: {{ .VolumeRoot }}}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        resources: {requests: {cpu: 10m, memory: 30Mi}, limits: {memory: 100Mi}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, runAsUser: 0, runAsGroup: 0}
        volumeMounts: [{name: volumes, mountPath: {{ .VolumeRoot }}}]
      volumes:
      - {name: volumes, hostPath: {path: {{ .VolumeRoot }}, type: DirectoryOrCreate}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: metapilot.io/local-folder
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
