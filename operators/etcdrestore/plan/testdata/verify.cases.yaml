base:
  restore: {spec: {backup: {name: b}, replaceClusterID: a1}}
  prepare:
    exists: true
    running: true
    result: {revision: 90, latestRevision: 130, hash: h, ownerID: prod-ns, ownerName: fleet/prod}
cases:
- name: a new restore only adds its finalizer
  given: {restore: {metadata: {finalizers: null, annotations: null}, status: {phase: ""}}}
  want: Verifying Reconciling/Verifying [AddFinalizer]
- name: the backup is verified first
  given: {prepare: {exists: false, running: false, result: null}}
  want: Verifying Reconciling/Verifying [CreatePrepare]
- name: a verified backup records the highest revision anywhere
  want: Stopping Reconciling/Stopping []
  status: '"member":"etcd-0","namespace":"prod-ns","previous":{"id":"prod-ns","clusterID":"a1","revision":130}'
- name: a volume on a node that is down is avoided
  given: {members: [{nodeDown: true}, {}, {}]}
  want: Stopping Reconciling/Stopping []
  status: '"member":"etcd-1"'
- name: a local volume on a cordoned node is avoided
  given: {members: [{pinned: true}, {}, {}]}
  want: Stopping Reconciling/Stopping []
  status: '"member":"etcd-1"'
- name: the members keep running if no volume could be written
  given: {members: [{nodeDown: true}, {pinned: true, node: n1}, {pinned: true}]}
  want: Verifying Stalled/Unschedulable []
  message: the volume of etcd-1 is local to node n1
- name: the backup is read only after that wait
  given: {members: [{pinned: true}, {pinned: true}, {pinned: true}], prepare: {exists: false, running: false, result: null}}
  want: Verifying Stalled/Unschedulable []
- name: a cluster that is down gets a new volume instead
  given:
    members: [{pinned: true}, {pinned: true}, {pinned: true}]
    cluster: {status: {conditions: [{type: Ready, status: "False"}]}}
  want: Stopping Reconciling/Stopping []
  status: '"member":"etcd-3"'
- name: a dry run reports the wait for a volume
  given: {members: [{pinned: true, node: n0}, {pinned: true}, {pinned: true}], restore: {spec: {dryRun: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: the restore would wait, because the volume of etcd-0 is local to node n0
- name: the agent's refusal is final and keeps its name
  given: {prepare: {finished: true, result: null, refusal: {reason: MissingDelta, message: 5 to 9 are missing}}}
  want: Failed Stalled/MissingDelta []
  message: 5 to 9 are missing. The cluster was not changed
- name: a killed agent is replaced at once
  given: {prepare: {finished: true, result: null}}
  want: Verifying Reconciling/Verifying [DeletePrepare]
- name: a crashed agent is reported before it is replaced
  given: {prepare: {finished: true, result: null, since: "2026-01-01T00:00:05Z", problem: {reason: AgentFailed}}}
  want: Verifying Stalled/AgentFailed []
- name: a missing Secret creates no pod
  given: {prepare: {exists: false, result: null}, sourceProblem: {reason: SecretInvalid}}
  want: Verifying Stalled/SecretInvalid []
- name: a seed pod that would be rejected keeps the cluster running
  given: {seedRefused: {reason: FailedCreate}}
  want: Verifying Stalled/FailedCreate []
- name: a paused tenant is not locked
  given: {tenantPaused: true}
  want: Verifying Stalled/TenantPaused []
- name: a tenant that is paused after the verification is not locked
  given: {tenantPaused: true, restore: {status: {phase: Stopping}}}
  want: Stopping Stalled/TenantPaused []
- name: a dry run verifies the backup of a paused tenant
  given: {tenantPaused: true, restore: {spec: {dryRun: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: the restore would wait, because the tenant is paused
- name: a backup of a newer etcd
  given: {workload: {etcdVersion: v3.6.14}, prepare: {result: {etcdVersion: 3.7.1}}}
  want: Failed Stalled/NewerEtcdVersion []
- name: a backup of an older etcd that fits
  given: {workload: {etcdVersion: v3.6.14, quotaBytes: 2000, volumeBytes: 1073741824}, prepare: {result: {etcdVersion: 3.5.21, sizeBytes: 1000}}}
  want: Stopping Reconciling/Stopping []
- name: a dry run finds a backup above the quota
  given: {restore: {spec: {dryRun: true}}, workload: {quotaBytes: 134217728}, prepare: {result: {sizeBytes: 209715200}}}
  want: Failed Stalled/DoesNotFit []
  message: takes 200 MiB, and the cluster's quota is 128 MiB
- name: a hibernated cluster keeps its quota
  given: {cluster: {status: {hibernated: true}}, workload: {quotaBytes: 134217728}, prepare: {result: {sizeBytes: 209715200}}}
  want: Failed Stalled/DoesNotFit []
  message: once the tenant is awake
- name: a backup that is larger than the volume
  given: {workload: {volumeBytes: 134217728}, prepare: {result: {sizeBytes: 209715200}}}
  want: Failed Stalled/DoesNotFit []
- name: a backup of a newer Kubernetes
  given: {workload: {kubernetesVersion: v1.35.7}, prepare: {result: {kubernetesVersion: v1.36.3}}}
  want: Failed Stalled/NewerKubernetesVersion []
- name: a backup with other Service addresses
  given: {workload: {serviceCIDRs: 10.50.0.0/16}, prepare: {result: {serviceCIDRs: 10.96.0.0/16}}}
  want: Failed Stalled/OtherServiceCIDRs []
- name: a backup that does not record its Service addresses
  given: {workload: {serviceCIDRs: 10.50.0.0/16, kubernetesVersion: v1.36.3}, prepare: {result: {kubernetesVersion: v1.35.7}}}
  want: Stopping Reconciling/Stopping []
- name: a foreign backup
  given: {prepare: {result: {ownerID: other}}}
  want: Failed Stalled/ForeignBackup []
- name: a backup that ends before the revision that its EtcdBackup reports has lost deltas
  given: {expectedRevision: 110, prepare: {result: {revision: 90}}}
  want: Failed Stalled/MissingDelta []
  message: to accept the older data, restore revision 90
- name: an allowed foreign backup does not bring its CAs to a standalone cluster
  given:
    cluster: {spec: {tenant: null, managed: {}}}
    restore: {spec: {backup: {allowForeign: true}}}
    prepare: {result: {ownerID: other, hasCredentials: true}}
  want: Stopping Reconciling/Stopping []
- name: a tenant gets the bundle of an allowed foreign backup, for its encryption keys
  given: {restore: {spec: {backup: {allowForeign: true}}}, prepare: {result: {ownerID: other, hasCredentials: true}}}
  want: Verifying Reconciling/Verifying [RestoreCredentials]
- name: a migrated tenant gets that bundle too, but its target does not take the CAs
  given:
    cluster: {spec: {tenant: null, managed: {}}, status: {serves: moved}}
    restore: {spec: {backup: {allowForeign: true}}}
    prepare: {result: {ownerID: other, hasCredentials: true}}
  want: Verifying Reconciling/Verifying [RestoreTenantCredentials]
- name: the target's own backup has the CAs of both
  given:
    cluster: {spec: {tenant: null, managed: {}}, status: {serves: moved}}
    prepare: {result: {hasCredentials: true}}
  want: Verifying Reconciling/Verifying [RestoreCredentials RestoreTenantCredentials]
- name: an imported cluster
  given: {cluster: {spec: {tenant: null, imported: {}}}}
  want: Failed Stalled/ClusterImported []
  message: metapilot etcd export
- name: the backup of an imported cluster can be verified
  given: {cluster: {spec: {tenant: null, imported: {}}}, restore: {spec: {dryRun: true}}}
  want: Succeeded Ready/DryRunSucceeded []
- name: a missing cluster may still be created
  given: {cluster: null}
  want: Verifying Reconciling/ClusterUnavailable []
- name: a cluster that stays missing
  given: {cluster: null, now: "2026-01-01T00:05:00Z"}
  want: Verifying Stalled/ClusterUnavailable []
- name: a dry run installs nothing and names the confirmation
  given: {restore: {spec: {dryRun: true, replaceClusterID: ""}}, prepare: {result: {hasCredentials: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: 'revision 90 would be restored; the cluster had reached revision 130; the restore needs spec.replaceClusterID: "a1"; the tenant keeps its CAs'
- name: a dry run of another cluster's backup says that its clients will not work
  given: {restore: {spec: {dryRun: true, backup: {allowForeign: true}}}, prepare: {result: {ownerID: other, hasCredentials: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: the tenant keeps its own CAs
- name: a dry run of a clone says whose CAs it gets
  given:
    restore: {spec: {dryRun: true, backup: {allowForeign: true}}}
    workload: {exists: false}
    prepare: {result: {ownerID: other, ownerName: fleet/source, hasCredentials: true}}
  want: Succeeded Ready/DryRunSucceeded []
  message: the tenant gets CAs of its own
- name: a clone gets the source's CAs on request
  given:
    restore: {spec: {dryRun: true, backup: {allowForeign: true, useSourceCredentials: true}}}
    workload: {exists: false}
    prepare: {result: {ownerID: other, ownerName: fleet/source, hasCredentials: true}}
  want: Succeeded Ready/DryRunSucceeded []
  message: the tenant gets the CAs and keys of fleet/source

- name: a live cluster needs a confirmation
  given: {restore: {spec: {replaceClusterID: ""}}}
  want: Failed Stalled/ConfirmationRequired []
  message: 'spec.replaceClusterID: "a1"'
- name: a manifest that returns from Git names an earlier cluster
  given: {restore: {spec: {replaceClusterID: 9f}}}
  want: Failed Stalled/ClusterChanged []
- name: a copy from Velero never runs
  given: {restore: {metadata: {uid: u2}, status: {phase: ""}}}
  want: Failed Stalled/AlreadyRun []
- name: lost data needs no confirmation
  given:
    restore: {spec: {replaceClusterID: ""}}
    cluster: {status: {conditions: [{type: Stalled, reason: DataLost}]}}
    members: []
  want: Stopping Reconciling/Stopping []
- name: volumes that came back during a hibernation may have data
  given:
    restore: {spec: {replaceClusterID: ""}}
    cluster: {status: {hibernated: true, conditions: [{type: Stalled, reason: DataLost}]}}
    members: [{hasLeader: false}, {hasLeader: false}, {hasLeader: false}]
  want: Failed Stalled/ConfirmationRequired []
- name: a DataLost condition that the members contradict
  given: {restore: {spec: {replaceClusterID: ""}}, cluster: {status: {conditions: [{type: Stalled, reason: DataLost}]}}}
  want: Failed Stalled/ConfirmationRequired []
- name: a cluster that is only down is not replaced without a confirmation
  given: {restore: {spec: {replaceClusterID: ""}}, members: [{hasLeader: false}], now: "2026-01-01T00:05:00Z"}
  want: Failed Stalled/ConfirmationRequired []
- name: a recreated EtcdCluster next to restored volumes is not waiting for a rebuild
  given:
    restore: {spec: {replaceClusterID: ""}}
    cluster: {status: {identity: null}}
    initialData: Restore
    members: [{revision: 0, hasLeader: false, restoredBy: u0}]
    now: "2026-01-01T00:05:00Z"
  want: Failed Stalled/ConfirmationRequired []
  message: '"unknown-1a2b3c4d"'
- name: another restore is running
  given: {others: [{metadata: {name: first, uid: u0}, status: {phase: Starting}}]}
  want: Failed Stalled/OperationInProgress []
  message: EtcdRestore first
- name: an older restore that still waits comes first
  given:
    restore: {metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}}
    others: [{metadata: {name: z, uid: u0, creationTimestamp: "2025-01-01T00:00:00Z"}, status: {phase: Verifying}}]
  want: Verifying Reconciling/OperationInProgress []
  message: EtcdRestore z comes first
- name: an older restore that is stalled needs a user
  given:
    restore: {metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}, status: {phase: Stopping}}
    others: [{metadata: {name: z, uid: u0}, status: {phase: Verifying, conditions: [{type: Stalled, status: "True"}]}}]
  want: Stopping Stalled/OperationInProgress []
  message: runs only if that fails or is deleted
- name: a newer restore, a dry run, a deleted and a failed one do not
  given:
    restore: {metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}}
    others:
    - {metadata: {name: a, uid: u2, creationTimestamp: "2027-01-01T00:00:00Z"}, status: {phase: Verifying}}
    - {metadata: {name: b, uid: u3}, spec: {dryRun: true}, status: {phase: Verifying}}
    - {metadata: {name: c, uid: u4, deletionTimestamp: "2025-01-01T00:00:00Z"}, status: {phase: Verifying}}
    - {metadata: {name: d, uid: u5}, status: {phase: Failed}}
  want: Stopping Reconciling/Stopping []
- name: another restore has finished meanwhile
  given: {restore: {spec: {replaceClusterID: ""}, status: {previous: {clusterID: 9f}}}}
  want: Failed Stalled/ClusterChanged []
- name: an abandoned lock is taken over for good
  given: {cluster: {status: {lock: {kind: EtcdRestore, name: gone, uid: u0}}}, members: []}
  want: Stopping Reconciling/Stopping []
  status: '"keepLock":true'

- name: credentials only waits for the tenant controller
  given:
    restore: {spec: {replaceClusterID: "", backup: {credentialsOnly: true}}, status: {credentialsRestored: true}}
    prepare: {result: {hasCredentials: true}}
    credentialsPending: true
  want: Verifying Reconciling/Verifying []
- name: credentials only never stops etcd
  given:
    restore: {spec: {replaceClusterID: "", backup: {credentialsOnly: true}}, status: {credentialsRestored: true}}
    prepare: {result: {hasCredentials: true}}
  want: Succeeded Ready/CredentialsRestored []
- name: credentials only from an unencrypted backup
  given: {restore: {spec: {backup: {credentialsOnly: true}}}}
  want: Failed Stalled/CredentialsMissing []
- name: a cluster that a migration uses is not restored
  given: {writer: EtcdMigration move}
  want: Failed Stalled/OperationInProgress []
  message: EtcdMigration move is using this cluster
- name: a cluster whose data has moved is not restored
  given: {cluster: {status: {gateway: {routes: [{cluster: next}]}}}}
  want: Failed Stalled/ClusterMoved []
  message: EtcdCluster next
- name: the pod of another operation is awaited, and never created
  given: {restore: {spec: {backup: null, agent: {podName: p}}}, prepare: {exists: false, running: false, result: null}}
  want: Verifying Reconciling/AgentUnreachable []
- name: the minimum revision raises the floor
  given: {restore: {spec: {backup: null, agent: {podName: p}, minRevision: 5000}}}
  want: Stopping Reconciling/Stopping []
  status: '"revision":5000'
