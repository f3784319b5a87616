# The base is a healthy backup whose status is a minute behind its agent.
base:
  now: "2026-01-01T12:00:00Z"
  backup:
    metadata: {name: b, generation: 1, creationTimestamp: "2026-01-01T00:00:00Z"}
    spec: {clusterRef: {name: prod}, deltaInterval: 2s}
    status:
      revision: 90
      backedUpUntil: "2026-01-01T11:59:00Z"
      lastSnapshot: {time: "2026-01-01T06:00:00Z", revision: 10}
      conditions: [{type: Ready, status: "True", reason: BackedUp, lastTransitionTime: "2026-01-01T00:00:00Z"}]
  cluster: {spec: {tenant: {}}, status: {identity: {id: ns, clusterID: a1}}}
  agent:
    exists: true
    running: true
    since: "2026-01-01T00:00:00Z"
    report:
      clusterID: a1
      revision: 100
      backedUpUntil: "2026-01-01T11:59:59Z"
      lastSnapshot: {time: "2026-01-01T06:00:00Z", revision: 10}
cases:
- name: at rest the stored progress stays
  given: {}
  want: Ready/BackedUp agent=Run drill=
  status: '"revision":90'
- name: without encryption the status has a note
  given: {}
  want: Ready/BackedUp agent=Run drill=
  status: '"reason":"NotEncrypted"'
- name: a tenant that encrypts at rest is warned that the backup lacks its keys
  given: {encryptedAtRest: true}
  want: Ready/BackedUp agent=Run drill=
  status: '"reason":"EncryptionKeysNotBackedUp","message":"the tenant''s Secrets cannot be recovered'
- name: newly stored keys are reported at once, because a rotation waits for them
  given: {agent: {report: {credentialsDigest: abc}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"credentialsDigest":"abc"'
- name: stored credentials
  given: {backup: {spec: {storage: {encryptionSecretRef: {name: k}}}}, agent: {report: {includesCredentials: true}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"reason":"Encrypted"'
- name: a new snapshot is written at once
  given: {agent: {report: {lastSnapshot: {time: "2026-01-01T11:59:58Z"}}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"revision":100'
- name: suspended
  given: {backup: {spec: {suspend: true}}, drill: {exists: true}, request: x}
  want: Ready/Suspended agent=Remove drill=Remove
- name: a waiting rebuild does not touch the store
  given: {cluster: {status: {identity: null}}, drill: {due: "2026-01-01T00:00:00Z"}}
  want: Reconciling/WaitingForCluster agent=Remove drill=
- name: lost data is not backed up, and the last progress is recorded
  given: {cluster: {status: {conditions: [{type: Stalled, reason: DataLost}]}}}
  want: Stalled/ClusterDataLost agent=Remove drill=
  status: '"revision":100'
- name: a restore pauses the backup
  given: {cluster: {status: {lock: {kind: EtcdRestore, name: r}}}}
  want: Reconciling/ClusterLocked agent=Remove drill=
- name: the chain from before a restore is not current
  given: {cluster: {status: {identity: {clusterID: b2}}}}
  want: Reconciling/WaitingForSnapshot agent=Run drill=
- name: a hibernated cluster is no failure
  given: {cluster: {status: {hibernated: true}}, drill: {exists: true}}
  want: Ready/Hibernated agent=Remove drill=Remove
- name: a missing cluster
  given: {cluster: null}
  want: Stalled/ClusterUnavailable agent=Remove drill=
- name: a Secret that is applied together with the backup does not fail a release
  given: {setupProblem: {reason: SecretInvalid}, now: "2026-01-01T00:00:05Z"}
  want: Reconciling/SecretInvalid agent= drill=
- name: a missing Secret leaves the agent running
  given: {setupProblem: {reason: SecretInvalid}}
  want: Stalled/SecretInvalid agent= drill=
- name: a bad drill schedule does not stop backups
  given: {drill: {invalidSchedule: {reason: InvalidSchedule}}}
  want: Stalled/InvalidSchedule agent=Run drill=
- name: an image that cannot be pulled
  given: {agent: {running: false, report: null, problem: {reason: ImagePullFailed}}}
  want: Stalled/ImagePullFailed agent=Run drill=
- name: an agent with the previous settings proves nothing
  given: {agent: {outdated: true}, request: x}
  want: Reconciling/Starting agent=Run drill=
- name: one missed poll
  given: {agent: {report: null}}
  want: Reconciling/AgentUnreachable agent=Run drill=
- name: a foreign store
  given: {agent: {report: {refusal: {reason: ForeignBackup}}}}
  want: Stalled/ForeignBackup agent=Run drill=
- name: a store that has just become unreachable
  given: {agent: {report: {refusal: {reason: StorageUnreachable, transient: true}}}}
  want: Reconciling/StorageUnreachable agent=Run drill=
- name: a store that stays unreachable
  given:
    agent: {report: {refusal: {reason: StorageUnreachable, transient: true}}}
    backup: {status: {conditions: [{status: "False", lastTransitionTime: "2026-01-01T11:58:00Z"}]}}
  want: Stalled/StorageUnreachable agent=Run drill=
- name: an agent that falls behind
  given: {now: "2026-01-01T12:01:00Z"}
  want: Reconciling/Behind agent=Run drill=
- name: an overdue snapshot while the deltas are current
  given: {snapshotDue: "2026-01-01T10:50:00Z"}
  want: Reconciling/Behind agent=Run drill=
- name: without deltas only the schedule counts
  given: {now: "2026-01-01T12:20:00Z", snapshotDue: "2026-01-01T12:00:00Z", backup: {spec: {deltaInterval: 0s}}}
  want: Ready/BackedUp agent=Run drill=
- name: a request is not confirmed before its snapshot is stored
  given: {request: two, backup: {status: {lastHandledReconcileAt: one}}, agent: {report: {handledRequest: one}}}
  want: Ready/BackedUp agent=Run drill=
  request: true
  status: '"lastHandledReconcileAt":"one"'
- name: a stored snapshot confirms it
  given: {request: two, agent: {report: {handledRequest: two}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"lastHandledReconcileAt":"two","revision":100'
- name: a drill is due
  given: {drill: {due: "2026-01-01T12:00:00Z"}}
  want: Ready/BackedUp agent=Run drill=Run
- name: no drill before the first snapshot
  given: {drill: {due: "2026-01-01T12:00:00Z"}, backup: {status: {lastSnapshot: null}}}
  want: Ready/BackedUp agent=Run drill=
- name: a drill that cannot start has failed
  given: {drill: {due: "2026-01-01T12:00:00Z", blocked: {reason: FailedCreate, message: quota}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"succeeded":false,"message":"quota"'
- name: the result is stored before the pod is deleted
  given: {drill: {exists: true, finished: true, startTime: "2026-01-01T11:59:00Z", result: {succeeded: true, hash: h}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"lastDrill":{"time":"2026-01-01T11:59:00Z","succeeded":true,"hash":"h"}'
- name: then the pod is deleted
  given:
    drill: {exists: true, finished: true, startTime: "2026-01-01T11:59:00Z", result: {}}
    backup: {status: {lastDrill: {time: "2026-01-01T11:59:00Z", succeeded: true}}}
  want: Ready/BackedUp agent=Run drill=Remove
- name: a killed drill is repeated
  given: {drill: {exists: true, finished: true, startTime: "2026-01-01T11:59:00Z"}}
  want: Ready/BackedUp agent=Run drill=Remove
- name: a drill that hangs
  given: {drill: {exists: true, running: true, startTime: "2026-01-01T09:00:00Z"}}
  want: Ready/BackedUp agent=Run drill=
  status: did not finish
- name: a drill of objects that a KMS has encrypted goes on with a dry run
  given: {drill: {exists: true, finished: true, startTime: "2026-01-01T11:59:00Z", result: {succeeded: true}, kmsCheck: {}}}
  want: Ready/BackedUp agent=Run drill=CheckKMS
- name: it fails with that dry run
  given:
    drill:
      {exists: true, startTime: "2026-01-01T11:59:00Z", result: {succeeded: true}, kmsCheck: {exists: true, problem: {reason: KMSDecryptFailed}}}
  want: Ready/BackedUp agent=Run drill=
  status: '"succeeded":false,"reason":"KMSDecryptFailed"'
- name: and if the dry run hangs
  given: {drill: {exists: true, startTime: "2026-01-01T09:00:00Z", result: {succeeded: true}, kmsCheck: {exists: true}}}
  want: Ready/BackedUp agent=Run drill=
  status: KMS plugins did not finish
