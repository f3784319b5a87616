base:
  restore:
    spec: {backup: {name: b}, replaceClusterID: a1}
    status: {phase: Seeding, member: etcd-0, namespace: prod-ns, hash: h, previous: {id: prod-ns, clusterID: a1}}
  cluster: {status: {lock: {kind: EtcdRestore, name: r, uid: u1}, conditions: null}}
  workload: {stopped: true}
  members:
  - {pod: {exists: false}, revision: 0, hasLeader: false}
  - {pod: {exists: false}, revision: 0, hasLeader: false}
  - {pod: {exists: false}, revision: 0, hasLeader: false}
  prepare: {exists: true, running: true, result: {hash: h}}
cases:
- name: the cluster is not stopped while the verified data is gone
  given: {restore: {status: {phase: Stopping}}, cluster: {status: {lock: null}}, prepare: {exists: false, result: null}}
  want: Stopping Reconciling/Stopping [CreatePrepare]
- name: a tenant that is paused after the lock keeps its members, and the lock stays
  given: {restore: {status: {phase: Stopping}}, tenantPaused: true, workload: {stopped: false}}
  want: Stopping Stalled/TenantPaused []
- name: deleting that restore ends it
  given:
    restore: {metadata: {deletionTimestamp: "2026-01-01T00:00:05Z"}, status: {phase: Stopping}}
    tenantPaused: true
    workload: {stopped: false}
  want: Failed Stalled/Canceled []
- name: a pod that its StatefulSet cannot delete is reported
  given: {restore: {status: {phase: Stopping}}, members: [{pod: {exists: true}}], now: "2026-01-01T00:05:00Z"}
  want: Stopping Stalled/PodStuck []
  message: run kubectl -n prod-ns describe statefulset etcd
- name: a pause does not interrupt the seeding
  given: {tenantPaused: true}
  want: Seeding Reconciling/Seeding [CreateSeed]
- name: restored members do not start while the tenant is paused
  given:
    restore: {status: {phase: Starting, clusterID: a1, phaseStartTime: "2025-12-31T00:00:00Z"}}
    cluster: {status: {lock: null}}
    prepare: {exists: false}
    tenantPaused: true
  want: Starting Stalled/TenantPaused []
- name: a cordon after the stop changes the volume, and the choice is stored first
  given: {members: [{pinned: true}]}
  want: Seeding Reconciling/Seeding []
  status: '"member":"etcd-1"'
- name: a seed pod that waits for the cordoned node goes before that
  given: {members: [{pinned: true}], seed: {exists: true, problem: {reason: Unschedulable}}}
  want: Seeding Reconciling/Seeding [DeleteSeed]
  status: '"member":"etcd-0"'
- name: one that already runs there is kept
  given: {members: [{pinned: true}], seed: {exists: true, running: true}}
  want: Seeding Reconciling/Seeding []
  status: '"member":"etcd-0"'
- name: a survivor has no alternative
  given:
    restore: {spec: {backup: null, survivor: {}}}
    members: [{pinned: true, node: n1}]
    seed: {exists: true, problem: {reason: Unschedulable, transient: true}}
  want: Seeding Stalled/Unschedulable []
  message: local to node n1
- name: a silent pod on a node that is down is passed over
  given: {restore: {status: {phase: Stopping}}, members: [{}, {nodeDown: true, pod: {exists: true, overdue: true}}]}
  want: Seeding Reconciling/Seeding []
- name: a member that still responds is not
  given: {members: [{}, {nodeDown: true, revision: 120, pod: {exists: true, overdue: true}}]}
  want: Seeding Stalled/PodStuck []
- name: nor is the pod that has the chosen volume
  given: {members: [{nodeDown: true, pod: {exists: true, overdue: true, node: n1}}]}
  want: Seeding Stalled/PodStuck []
  message: kubectl delete pod --force -n prod-ns etcd-0
- name: the cluster is deleted while the seed pod holds its claim
  given:
    cluster:
      metadata: {deletionTimestamp: "2026-01-01T00:00:05Z", finalizers: [metapilot.io/delete-etcd-data]}
      status: {conditions: [{type: WorkloadReady, reason: Deleting}]}
    workload: {exists: false, stopped: false}
    seed: {exists: true}
  want: Failed Stalled/ClusterUnavailable []
  status: '"keepLock":true'
- name: a cluster that retains its volumes is deleted
  given: {cluster: null}
  want: Failed Stalled/ClusterUnavailable []
  message: that of etcd-0 may already have the restored data
- name: a deletion that may be blocked does not end the restore
  given:
    cluster: {metadata: {deletionTimestamp: "2026-01-01T00:00:05Z", finalizers: [metapilot.io/delete-etcd-data]}}
  want: Seeding Reconciling/Seeding [CreateSeed]
- name: a lost volume is created
  given: {members: [{hasClaim: false}]}
  want: Seeding Reconciling/Seeding [CreateClaim]
- name: a deleted claim that does not go away
  given: {members: [{hasClaim: false, claimStuck: true}]}
  want: Seeding Stalled/VolumeStuck []
- name: a volume that is bound to a lost node
  given: {seed: {exists: true, problem: {reason: Unschedulable}}}
  want: Seeding Stalled/Unschedulable []
  message: delete PersistentVolumeClaim prod-ns/data-etcd-0
- name: a claim that gets no volume
  given: {seed: {exists: true, problem: {reason: Unschedulable, message: "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims"}}}
  want: Seeding Stalled/Unschedulable []
  message: check that its StorageClass exists
- name: the pod of another restore goes first
  given: {seed: {exists: true, foreign: true}}
  want: Seeding Reconciling/Seeding [DeleteSeed]
- name: a backup that changed after it was verified
  given: {prepare: {result: {hash: other}}}
  want: Seeding Stalled/SourceChanged []
- name: a refusal of the backup no longer ends the restore
  given: {prepare: {result: null, finished: true, refusal: {reason: StorageUnreachable}}}
  want: Seeding Stalled/StorageUnreachable [DeletePrepare]
- name: the result is stored before any volume is deleted
  given: {seed: {exists: true, finished: true, result: {clusterID: b2, newRevision: 999}}}
  want: Seeding Reconciling/Seeding [MarkClaim]
  status: '"clusterID":"b2"'
- name: so are the KMS plugins that the data needs
  given: {seed: {exists: true, finished: true, result: {clusterID: b2, kmsPlugins: old}}}
  want: Seeding Reconciling/Seeding [MarkClaim RecordKMSPlugins]
- name: then the old cluster is removed
  given:
    restore: {status: {clusterID: b2}}
    members: [{restoredBy: u1}, {}, {nodeDown: true, pod: {exists: true, overdue: true}}]
  want: Starting Reconciling/Starting [DeleteConfigMaps DeleteClaim:1 DeleteClaim:2 ForceDeletePod:2]
- name: a seeded volume that was replaced is seeded again
  given: {restore: {status: {clusterID: b2}}}
  want: Seeding Reconciling/Seeding [CreateSeed]
- name: a deleted restore completes if it can
  given: {restore: {metadata: {deletionTimestamp: "2026-01-01T00:00:09Z"}}}
  want: Seeding Reconciling/Seeding [CreateSeed]
- name: a deleted restore that is stalled leaves the cluster stopped
  given: {restore: {metadata: {deletionTimestamp: "2026-01-01T00:00:09Z"}, status: {conditions: [{type: Stalled}]}}}
  want: Failed Stalled/Canceled []
  message: The members stay stopped
  status: '"keepLock":true'
- name: a failure releases the lock
  given: {restore: {status: {phase: Failed}}}
  want: Failed - [DeletePrepare DeleteSecrets Unlock RemoveFinalizer]
- name: unless the volumes may disagree
  given: {restore: {status: {phase: Failed, keepLock: true}}}
  want: Failed - [DeletePrepare DeleteSecrets RemoveFinalizer]
- name: a failure releases a lock that a recreated cluster has only on its claim
  given: {restore: {status: {phase: Failed}}, cluster: {status: {lock: null, identity: null}}, members: [{lockedBy: u1}]}
  want: Failed - [DeletePrepare DeleteSecrets Lock Unlock RemoveFinalizer]
- name: but not that of another restore
  given: {restore: {status: {phase: Failed}}, cluster: {status: {lock: null, identity: null}}, members: [{lockedBy: u2}]}
  want: Failed - [DeletePrepare DeleteSecrets RemoveFinalizer]
- name: a deleted restore starts a recreated cluster before it ends
  given:
    restore: {metadata: {deletionTimestamp: "2026-01-01T00:00:09Z"}, status: {phase: Starting, clusterID: b2}}
    cluster: {status: {lock: null, identity: null}}
    members: [{lockedBy: u1}]
  want: Starting Reconciling/Starting [DeletePrepare Lock HandOver]
- name: a recreated tenant is not touched
  given: {names: {Namespace: prod-new}, cluster: {status: {lock: null, identity: null}}}
  want: Failed Stalled/ClusterUnavailable []
- name: a cluster that serves but cannot apply its spec is restored
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    prepare: {exists: false}
    cluster:
      status:
        lock: null
        identity: {clusterID: b2}
        members: []
        conditions:
          - {type: Available, status: "True"}
          - {type: WorkloadReady, status: "False", reason: UnsupportedVersionChange}
          - {type: Stalled, status: "True", reason: UnsupportedVersionChange, message: the cause}
    members: [{hasLeader: true, clusterID: b2}]
  want: Succeeded Ready/Restored []
  message: "but is stalled: the cause"
- name: a spec that cannot be applied does not hide an alarm
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    prepare: {exists: false}
    cluster:
      status:
        lock: null
        identity: {clusterID: b2}
        members: [{alarms: [NOSPACE]}]
        conditions:
          - {type: Available, status: "True"}
          - {type: WorkloadReady, status: "False", reason: UnsupportedVersionChange}
          - {type: Stalled, status: "True", reason: UnsupportedVersionChange, message: the cause}
    members: [{hasLeader: true, clusterID: b2}]
  want: Starting Reconciling/ClusterUnavailable []
  message: "the cluster is stalled: the cause"
- name: a cluster that answers but is corrupt is not restored
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    prepare: {exists: false}
    cluster:
      status:
        lock: null
        identity: {clusterID: b2}
        members: []
        conditions:
          - {type: Available, status: "True"}
          - {type: WorkloadReady, status: "False", reason: UnsupportedVersionChange}
          - {type: Stalled, status: "True", reason: Corrupt, message: the cause}
    members: [{hasLeader: true, clusterID: b2}]
  want: Starting Reconciling/ClusterUnavailable []
  message: "the cluster is stalled: the cause"
- name: a restored member that finds no node is reported with its remedy
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    cluster: {status: {lock: null, identity: {clusterID: b2}}}
    prepare: {exists: false}
    members: [{hasClaim: true, pod: {exists: true, problem: {reason: Unschedulable, message: uncordon}}}]
  want: Starting Stalled/Unschedulable []
  message: the data was restored, but uncordon
- name: a restored member that the operator cannot reach is reported with its remedy
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    cluster: {status: {lock: null, identity: {clusterID: b2}, conditions: [{type: Available, status: "False", reason: Unreachable}]}}
    prepare: {exists: false}
  want: Starting Reconciling/ClusterUnavailable []
  message: check the cluster DNS
- name: an old Ready condition is not success
  given:
    restore: {status: {phase: Starting, clusterID: b2}}
    cluster: {status: {lock: null, identity: {clusterID: b2}, conditions: [{type: Ready, status: "True"}]}}
    prepare: {exists: false}
  want: Starting Reconciling/Starting []
