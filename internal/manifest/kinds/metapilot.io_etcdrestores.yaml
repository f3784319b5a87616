---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: etcdrestores.metapilot.io
spec:
  group: metapilot.io
  names:
    categories:
    - metapilot
    kind: EtcdRestore
    listKind: EtcdRestoreList
    plural: etcdrestores
    shortNames:
    - er
    singular: etcdrestore
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.revision
      name: Revision
      type: integer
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
        description: EtcdRestore replaces the data of an EtcdCluster, once. Nothing
          is stopped until the source has been verified.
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
              agent:
                description: Agent takes the data from a running agent. Migrations
                  and mirrors seed their targets with it.
                properties:
                  podName:
                    description: PodName is the name of the agent's pod, in the same
                      namespace.
                    maxLength: 253
                    minLength: 1
                    type: string
                  secretName:
                    description: SecretName is the name of the agent's Secret, with
                      the keys ca.crt, tls.crt and tls.key of its API.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - podName
                - secretName
                type: object
              backup:
                description: Backup restores from a backup.
                properties:
                  allowForeign:
                    description: AllowForeign accepts the backup of another cluster.
                    type: boolean
                  credentialsOnly:
                    description: CredentialsOnly restores lost CAs and keys, and leaves
                      etcd as it is.
                    type: boolean
                  name:
                    description: Name is the name of the EtcdBackup whose storage
                      is read.
                    maxLength: 50
                    type: string
                  revision:
                    description: Revision is the revision to restore.
                    format: int64
                    minimum: 1
                    type: integer
                  storage:
                    description: Storage is the location of the backup, if there is
                      no EtcdBackup.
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
                        description: Prefix is the folder in the bucket or volume.
                          Defaults to NAMESPACE/NAME of the EtcdCluster.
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
                            description: KMSKeyID is the ID, alias or ARN of the key
                              with which the bucket encrypts new objects (SSE-KMS).
                            maxLength: 2048
                            pattern: ^[!-~]+$
                            type: string
                          region:
                            description: Region is the bucket's region.
                            maxLength: 64
                            type: string
                          secretRef:
                            description: SecretRef refers to a Secret with the keys
                              accessKeyID and secretAccessKey, and optionally ca.crt.
                            properties:
                              name:
                                description: Name is the name of the Secret.
                                type: string
                            required:
                            - name
                            type: object
                          serviceAccountName:
                            description: ServiceAccountName is the ServiceAccount
                              of the pods that use the bucket, for web identity or
                              EKS Pod Identity.
                            maxLength: 253
                            pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - bucket
                        type: object
                      volume:
                        description: Volume is a PersistentVolumeClaim in the same
                          namespace.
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
                  time:
                    description: Time restores the last revision at or before this
                      time.
                    format: date-time
                    type: string
                  upload:
                    description: Upload waits for a snapshot and credentials from
                      "metapilot adopt", instead of reading a storage.
                    type: boolean
                  useSourceCredentials:
                    description: |-
                      UseSourceCredentials gives a new tenant the CAs and signing key of the other tenant whose backup this is, so that each
                      accepts the other's kubeconfigs and tokens. By default it gets its own, and takes only the encryption keys.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: set exactly one of name and storage, or upload
                  rule: '[has(self.name), has(self.storage), has(self.upload) && self.upload].exists_one(x,
                    x)'
                - message: the credentials of another cluster cannot be restored;
                    remove allowForeign
                  rule: '!(has(self.credentialsOnly) && self.credentialsOnly && has(self.allowForeign)
                    && self.allowForeign)'
                - message: useSourceCredentials is for the backup of another cluster;
                    also set allowForeign
                  rule: '!(has(self.useSourceCredentials) && self.useSourceCredentials)
                    || has(self.allowForeign) && self.allowForeign'
                - message: set at most one of revision and time
                  rule: '!(has(self.revision) && has(self.time))'
              clusterRef:
                description: ClusterRef names the EtcdCluster. A tenant's has the
                  name of its TenantCluster.
                properties:
                  name:
                    description: Name is the name of the EtcdCluster.
                    maxLength: 57
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              dryRun:
                description: DryRun verifies the source and reports what would be
                  restored, without changing anything.
                type: boolean
              empty:
                description: Empty discards the data and starts again without any.
                type: boolean
              memoryLimit:
                anyOf:
                - type: integer
                - type: string
                description: MemoryLimit is the memory limit of the pods that restore
                  the data. Defaults to 1Gi.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              minRevision:
                description: MinRevision is a revision above which the restored cluster
                  starts, unless the agent keeps the source's revisions.
                format: int64
                maximum: 4611686018427388000
                minimum: 1
                type: integer
              replaceClusterID:
                description: |-
                  ReplaceClusterID confirms which data is discarded: the EtcdCluster's status.identity.clusterID or, if it has none,
                  "unknown-" and the first 8 characters of its UID. backup and empty need it, unless the cluster has lost its data, or
                  waits for a restore and has no volumes. Every restore changes the cluster ID, so a manifest that is applied again
                  later is refused. "unknown" alone matches any cluster without an ID, but unless the CLI sends it, it does not
                  replace volumes whose data may be intact.
                maxLength: 16
                type: string
              scratch:
                description: Scratch is the working space of the pod that reads the
                  backup. Defaults to that of the EtcdBackup.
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
              survivor:
                description: Survivor recovers from lost quorum with the data of one
                  member.
                properties:
                  member:
                    description: Member is the name of the member. Defaults to the
                      one with the most recent data.
                    maxLength: 63
                    type: string
                type: object
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: set exactly one of backup, survivor and empty
              rule: '[has(self.backup), has(self.survivor), has(self.empty) && self.empty,
                has(self.agent)].exists_one(x, x)'
            - message: an upload has no dry run; use metapilot adopt --dry-run
              rule: '!self.?backup.?upload.orValue(false) || !self.?dryRun.orValue(false)'
            - message: an EtcdRestore is immutable; create a new one
              rule: self == oldSelf
          status:
            description: Status is the observed state.
            properties:
              clusterID:
                description: ClusterID is the etcd cluster ID of the restored cluster.
                type: string
              completionTime:
                description: CompletionTime is when it succeeded or failed.
                format: date-time
                type: string
              conditions:
                description: |-
                  Conditions report the progress. Ready is true once the restore has succeeded. Stalled is true if it has failed,
                  or if it waits for a user in another phase.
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
              credentialsRestored:
                description: CredentialsRestored is true once missing CAs and keys
                  have been created, or passed to the tenant controller.
                type: boolean
              dataTime:
                description: DataTime is the time of that revision.
                format: date-time
                type: string
              hash:
                description: Hash is the hash of the restored keys and values.
                type: string
              keepLock:
                description: |-
                  KeepLock is true if the members stay stopped should this restore fail, because their volumes may hold the data of
                  different clusters. The next EtcdRestore takes the lock over.
                type: boolean
              lastHandledReconcileAt:
                description: |-
                  LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
                  has handled.
                type: string
              member:
                description: Member is the member from which the cluster is rebuilt.
                type: string
              namespace:
                description: Namespace is where the members run.
                type: string
              newRevision:
                description: NewRevision is the revision at which the restored cluster
                  starts.
                format: int64
                type: integer
              observedGeneration:
                description: ObservedGeneration is the metadata.generation that this
                  status describes.
                format: int64
                type: integer
              phase:
                description: Phase is Verifying, Stopping, Seeding, Starting, Succeeded
                  or Failed.
                type: string
              phaseStartTime:
                description: PhaseStartTime is when the current phase started.
                format: date-time
                type: string
              previous:
                description: |-
                  Previous is the cluster's identity when the restore started. Its revision is the highest that the cluster or its
                  backup is known to have reached.
                properties:
                  clusterID:
                    description: ClusterID is etcd's cluster ID in hexadecimal. A
                      restore changes it.
                    type: string
                  id:
                    description: ID stays the same across restores and member replacements.
                      Backups carry it.
                    type: string
                  revision:
                    description: Revision is the last known revision. A cluster that
                      reports a lower one has lost data.
                    format: int64
                    type: integer
                required:
                - id
                type: object
              revision:
                description: Revision is the revision of the source that is restored.
                format: int64
                type: integer
              sourceID:
                description: SourceID is the identity that the backup carries, unless
                  it is another cluster's.
                type: string
              startTime:
                description: StartTime is when the restore started.
                format: date-time
                type: string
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
