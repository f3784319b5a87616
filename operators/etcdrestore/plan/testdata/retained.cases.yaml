# A standalone cluster was created again next to its volumes, and an old EtcdRestore has returned with it.
base:
  restore: {metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}, spec: {empty: true, replaceClusterID: unknown}}
  cluster:
    metadata: {creationTimestamp: "2025-12-31T23:59:58Z"}
    spec: {tenant: null, managed: {}}
    status: {identity: null, conditions: null}
  members: [{revision: 0, clusterID: "", hasLeader: false}]
cases:
- name: unknown does not confirm volumes that no member has read yet
  want: Verifying Reconciling/Verifying []
- name: nor does initialData
  given: {restore: {spec: {replaceClusterID: ""}}, initialData: Restore}
  want: Verifying Reconciling/Verifying []
- name: the first member that starts is not taken for the only survivor
  given: {restore: {spec: {empty: false, replaceClusterID: "", survivor: {}}}, members: [{revision: 5}]}
  want: Verifying Reconciling/Verifying []
- name: the volumes appear just before the lock is taken
  given: {restore: {status: {phase: Stopping}}}
  want: Stopping Reconciling/Stopping []
- name: the restore has waited long for its cluster
  given: {cluster: {metadata: {creationTimestamp: "2026-01-01T01:00:00Z"}}, now: "2026-01-01T01:00:05Z"}
  want: Verifying Reconciling/Verifying []
- name: slow members do not let it through
  given: {now: "2026-01-01T00:05:00Z"}
  want: Failed Stalled/ConfirmationRequired []
  message: '"unknown-1a2b3c4d"'
- name: the members have data
  given: {restore: {status: {previous: {}}}, cluster: {status: {identity: {clusterID: a1}}}}
  want: Failed Stalled/ClusterChanged []
- name: the ID of the retained data waits for the members
  given: {restore: {spec: {replaceClusterID: a1}}}
  want: Verifying Reconciling/Verifying []
- name: and is then accepted
  given: {restore: {spec: {replaceClusterID: a1}, status: {previous: {}}}, cluster: {status: {identity: {id: db, clusterID: a1}}}}
  want: Stopping Reconciling/Stopping []
  status: '"previous":{"id":"db","clusterID":"a1"'
- name: the value for this EtcdCluster confirms at once
  given: {restore: {spec: {replaceClusterID: unknown-1a2b3c4d}}}
  want: Stopping Reconciling/Stopping []
- name: but not once the members have served
  given: {restore: {spec: {replaceClusterID: unknown-1a2b3c4d}}, cluster: {status: {identity: {clusterID: a1}}}}
  want: Failed Stalled/ClusterChanged []
- name: a manifest that returns later still waits for members that have not run
  given: {cluster: &older {metadata: {creationTimestamp: "2025-12-31T23:55:00Z"}}}
  want: Verifying Reconciling/Verifying []
- name: so does a recovery from one member
  given:
    cluster: *older
    restore: &survivor {spec: {empty: false, replaceClusterID: "", survivor: {}}}
    members: [{revision: 5}, {hasClaim: true}, {hasClaim: true, damaged: true}]
  want: Verifying Reconciling/Verifying []
- name: which goes on when the others fail
  given: {cluster: *older, restore: *survivor, members: [{revision: 5}, {hasClaim: true, empty: true}, {hasClaim: true, damaged: true}]}
  want: Stopping Reconciling/Stopping []
- name: members that are electing a leader have not failed
  given: {cluster: *older, restore: *survivor, members: [{revision: 5}, {hasClaim: true, revision: 5}, {hasClaim: true, damaged: true}]}
  want: Verifying Reconciling/Verifying []
- name: the last good copy is not discarded
  given: {cluster: *older, members: [{revision: 5}, {hasClaim: true, empty: true}, {hasClaim: true, damaged: true}]}
  want: Verifying Reconciling/Verifying []
- name: the CLI replaces a cluster whose members cannot run
  given:
    cluster: *older
    restore: {metadata: {generateName: prod-, managedFields: [{manager: kubectl-metapilot, fieldsV1: {"f:spec": {}}}]}}
  want: Stopping Reconciling/Stopping []
- name: an Argo CD hook does not
  given:
    cluster: *older
    restore:
      metadata:
        generateName: prod-
        managedFields:
        - {manager: argocd-controller, fieldsV1: {"f:spec": {}}}
        - {manager: metapilot-operator, fieldsV1: {"f:metadata": {}}}
  want: Verifying Reconciling/Verifying []
- name: the value for an earlier EtcdCluster confirms nothing
  given: {cluster: *older, restore: {spec: {replaceClusterID: unknown-99999999}}, members: [{damaged: true}]}
  want: Failed Stalled/ClusterChanged []
  message: '"unknown-1a2b3c4d"'
- name: a later request replaces a cluster that fails on its volumes
  given: {cluster: *older, members: [{damaged: true}]}
  want: Stopping Reconciling/Stopping []
- name: but only with a confirmation
  given:
    cluster: *older
    members: [{damaged: true}]
    restore: {spec: {replaceClusterID: ""}}
    initialData: Restore
    now: "2026-01-01T00:05:00Z"
  want: Failed Stalled/ConfirmationRequired []
- name: lost data is replaced at once
  given: {cluster: {status: {conditions: [{type: Stalled, reason: DataLost}]}}}
  want: Stopping Reconciling/Stopping []
- name: a rebuild that was abandoned can be repeated
  given: {restore: {spec: {replaceClusterID: ""}}, initialData: Restore, cluster: {status: {lock: {kind: EtcdRestore, uid: u0}}}}
  want: Stopping Reconciling/Stopping []
- name: unless other volumes may still have the old data
  given:
    restore: {spec: {replaceClusterID: ""}}
    initialData: Restore
    cluster: {status: {lock: {kind: EtcdRestore, uid: u0}}}
    members: [{}, {hasClaim: true}]
  want: Verifying Reconciling/Verifying []
- name: a rebuild uses volumes that are empty
  given: {restore: {spec: {replaceClusterID: ""}}, initialData: Restore, members: [{empty: true}]}
  want: Stopping Reconciling/Stopping []
- name: the lock of another abandoned restore confirms nothing
  given: {cluster: {status: {lock: {kind: EtcdRestore, uid: u0}}}}
  want: Verifying Reconciling/Verifying []
- name: volumes that came back serve before DataLost is cleared
  given: {cluster: {status: {conditions: [{type: Stalled, reason: DataLost}]}}, members: [{revision: 5, clusterID: a1, hasLeader: true}]}
  want: Verifying Reconciling/Verifying []
- name: the failure says why the members do not start
  given: {ownerProblem: Secret db-peer-ca is missing, now: "2026-01-01T00:05:00Z"}
  want: Failed Stalled/ConfirmationRequired []
  message: Secret db-peer-ca is missing
- name: a dry run reports the refusal, and how to keep the data
  given: {restore: {spec: {dryRun: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: "would be refused, because the volumes may have data, but the members have not served yet (see their pods). To keep"
