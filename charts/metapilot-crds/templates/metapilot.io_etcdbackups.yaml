---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdbackups.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdBackup
    listKind: EtcdBackupList
    plural: etcdbackups
    shortNames:
    - eb
    singular: etcdbackup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.revision
      name: Revision
      type: integer
    - jsonPath: .status.lastSnapshot.time
      name: Snapshot
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          EtcdBackup continuously backs up an EtcdCluster: full snapshots on a schedule, and deltas in between. Deleting it
          leaves the stored backups in place.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec is the desired state.
            properties:
              clusterRef:
                description: ClusterRef names the EtcdCluster. A tenant's has the
                  name of its TenantCluster. Immutable.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: clusterRef is immutable
                  rule: self == oldSelf
              deltaInterval:
                default: 4s
                description: |-
                  DeltaInterval is how often changes are uploaded; 0s disables deltas. Defaults to 4s. Changes of Leases and
                  Events alone are uploaded every two minutes.
                type: string
                x-kubernetes-validations:
                - message: must be 0s, or a duration of at least 100ms
                  rule: duration(self) == duration('0s') || duration(self) >= duration('100ms')
              drillSchedule:
                description: DrillSchedule is the cron schedule of restore drills,
                  in UTC. If unset, there are none.
                maxLength: 100
                type: string
              memoryLimit:
                anyOf:
                - type: integer
                - type: string
                description: |-
                  MemoryLimit is the memory limit of the agent and of drills. Defaults to 256Mi for the agent and 1Gi for drills.
                  The ClusterScaler of a tenant may raise the agent's.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              retention:
                default: {}
                description: Retention limits what is kept. The last good chain is
                  never removed.
                properties:
                  chains:
                    default: 8
                    description: |-
                      Chains is the number of chains to keep. Snapshots besides the scheduled ones add to it, so they do not shorten
                      the history. Defaults to 8.
                    format: int32
                    minimum: 1
                    type: integer
                  daily:
                    description: Daily also keeps the first snapshot of each of this
                      many past days, without its deltas. Days are in UTC.
                    format: int32
                    maximum: 366
                    minimum: 0
                    type: integer
                  maxAge:
                    description: MaxAge also removes chains whose last change is older,
                      and daily and weekly snapshots that are.
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration, such as 168h
                      rule: duration(self) > duration('0s')
                  weekly:
                    description: Weekly also keeps the first snapshot of each of this
                      many past weeks, without its deltas. Weeks start on Monday.
                    format: int32
                    maximum: 520
                    minimum: 0
                    type: integer
                type: object
              schedule:
                default: 0 */6 * * *
                description: Schedule is the cron schedule of full snapshots, in UTC.
                  Defaults to every six hours.
                maxLength: 100
                type: string
              scratch:
                description: Scratch is the working space of the agent, of drills,
                  and of restores that name this EtcdBackup.
                properties:
                  class:
                    description: |-
                      Class is a StorageClass from which each pod gets a volume that is deleted with it. If unset, the pods use the
                      ephemeral storage of their nodes.
                    maxLength: 253
                    pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    type: string
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Size is the space that each pod requests. If unset, it is four times the size of the database, rounded up to
                      a power of two, and at least 256Mi, or 8Gi on a volume.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a quantity string of at least 64Mi, such as
                        8Gi
                      rule: type(self) == string && isQuantity(self) && quantity(self).compareTo(quantity('64Mi'))
                        >= 0
                type: object
              storage:
                description: Storage is where backups are stored.
                properties:
                  encryptionSecretRef:
                    description: |-
                      EncryptionSecretRef refers to a Secret with age identities in the key "key", one per line. The first encrypts;
                      all decrypt. If it has age public keys in "recipient", the first encrypts and the agent gets no private key; only
                      restores then need "key". Keep a previous key on a later line while status.previousKeyNeeded is true. The
                      cluster's CAs and keys are backed up only with encryption.
                    properties:
                      name:
                        description: Name is the name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                  prefix:
                    description: Prefix is the folder in the bucket or volume. Defaults
                      to NAMESPACE/NAME of the EtcdCluster.
                    maxLength: 512
                    type: string
                    x-kubernetes-validations:
                    - message: must be a relative path without . and .. segments
                      rule: '!self.startsWith(''/'') && !self.matches(''(^|/)[.][.]?(/|$)'')'
                  s3:
                    description: S3 is a bucket of S3-compatible storage.
                    properties:
                      addressing:
                        description: |-
                          Addressing puts the bucket's name in the URL's path (Path) or in its host (VirtualHosted). Defaults to
                          VirtualHosted for Amazon, Google and Alibaba, and to Path elsewhere.
                        enum:
                        - Path
                        - VirtualHosted
                        type: string
                      bucket:
                        description: Bucket is the name of an existing bucket.
                        maxLength: 63
                        minLength: 3
                        type: string
                      endpoint:
                        description: Endpoint is the URL of the service. Defaults
                          to Amazon S3.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must have the form https://host or https://host:port
                          rule: self.matches('^https?://[^/@?# ]+/?$')
                      kmsKeyID:
                        description: KMSKeyID is the ID, alias or ARN of the key with
                          which the bucket encrypts new objects (SSE-KMS).
                        maxLength: 2048
                        pattern: ^[!-~]+$
                        type: string
                      region:
                        description: Region is the bucket's region.
                        maxLength: 64
                        type: string
                      secretRef:
                        description: SecretRef refers to a Secret with the keys accessKeyID
                          and secretAccessKey, and optionally ca.crt.
                        properties:
                          name:
                            description: Name is the name of the Secret.
                            type: string
                        required:
                        - name
                        type: object
                      serviceAccountName:
                        description: ServiceAccountName is the ServiceAccount of the
                          pods that use the bucket, for web identity or EKS Pod Identity.
                        maxLength: 253
                        pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                        type: string
                    required:
                    - bucket
                    type: object
                  volume:
                    description: Volume is a PersistentVolumeClaim in the same namespace.
                    properties:
                      claimName:
                        description: ClaimName is the name of the PersistentVolumeClaim.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - claimName
                    type: object
                type: object
                x-kubernetes-validations:
                - message: set exactly one of s3 and volume
                  rule: has(self.s3) != has(self.volume)
              suspend:
                description: Suspend stops backups and drills.
                type: boolean
            required:
            - clusterRef
            - storage
            type: object
          status:
            description: Status is the observed state.
            properties:
              backedUpUntil:
                description: |-
                  BackedUpUntil is the time up to which all changes but those of Leases and Events are stored. While the backup is
                  healthy, it and the revision are updated every five minutes; the metrics are more recent.
                format: date-time
                type: string
              conditions:
                description: Conditions report the health of the backup. Ready is
                  true while it is current.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              credentialsDigest:
                description: CredentialsDigest identifies the CAs and keys that are
                  stored. A rotation waits until it covers the new ones.
                type: string
              historyLoss:
                description: HistoryLoss is set while the condition HistoryIntact
                  is false.
                properties:
                  detectedTime:
                    description: DetectedTime is when the latest loss was found.
                    format: date-time
                    type: string
                  previousOldestTime:
                    description: |-
                      PreviousOldestTime is where the range started before the loss. It is unset if only daily or weekly snapshots
                      were lost.
                    format: date-time
                    type: string
                required:
                - detectedTime
                type: object
              includesCredentials:
                description: IncludesCredentials is true if the cluster's CAs and
                  keys are stored.
                type: boolean
              lastDrill:
                description: LastDrill is the result of the latest restore drill.
                properties:
                  checksumsOnly:
                    description: |-
                      ChecksumsOnly is true if the drill had no private key. It then read the latest chain and verified its checksums,
                      but restored nothing.
                    type: boolean
                  duration:
                    description: Duration is how long the restore took.
                    type: string
                  hash:
                    description: Hash is the hash of the restored keys and values.
                    type: string
                  message:
                    description: Message is why the drill failed, or whose CAs a tenant
                      would have.
                    type: string
                  reason:
                    description: Reason is the cause of a failure, if the restore
                      has named one. While it is HashMismatch, retention removes nothing.
                    type: string
                  revision:
                    description: Revision is the restored revision.
                    format: int64
                    type: integer
                  rpo:
                    description: RPO is how much older than the start of the drill
                      the restored data was.
                    type: string
                  succeeded:
                    description: Succeeded is true if the backup was restored and
                      verified, and fits the cluster.
                    type: boolean
                  time:
                    description: Time is when the drill started.
                    format: date-time
                    type: string
                required:
                - succeeded
                - time
                type: object
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              lastSnapshot:
                description: |-
                  LastSnapshot is the latest full snapshot. Changing the reconcile.fluxcd.io/requestedAt annotation takes one now;
                  lastHandledReconcileAt follows once it is stored.
                properties:
                  revision:
                    description: Revision is its revision.
                    format: int64
                    type: integer
                  sizeBytes:
                    description: SizeBytes is its stored size.
                    format: int64
                    type: integer
                  time:
                    description: Time is when it was taken.
                    format: date-time
                    type: string
                required:
                - revision
                - time
                type: object
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              oldestRevision:
                description: |-
                  OldestRevision is the start of the range that can be restored: all its objects are stored, and the encryption
                  Secret lists their keys. Daily and weekly snapshots may be older.
                format: int64
                type: integer
              oldestTime:
                description: OldestTime is the time of oldestRevision.
                format: date-time
                type: string
              previousKeyNeeded:
                description: PreviousKeyNeeded is true while a stored snapshot is
                  encrypted with another key than the current one.
                type: boolean
              revision:
                description: Revision is the latest revision that can be restored.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 50 characters and no dots, because
            it is part of pod names
          rule: self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')
    served: true
    storage: true
    subresources:
      status: {}
