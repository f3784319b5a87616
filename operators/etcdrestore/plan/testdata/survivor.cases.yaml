base:
  restore: {spec: {survivor: {}, dryRun: true}}
  cluster: {status: {conditions: [{type: Stalled, reason: QuorumLost}]}}
  members:
  - {hasLeader: false, revision: 0, clusterID: ""}
  - {hasLeader: false, revision: 95}
  - {hasLeader: false, revision: 97}
  seed: {exists: true, finished: true, result: {revision: 97}}
cases:
- name: the dry run stores its choice before it creates a pod
  given: {seed: {exists: false, finished: false, result: null}}
  want: Verifying Reconciling/Verifying []
  status: '"member":"etcd-2"'
- name: the dry run recovers a copy of the member that it has chosen
  given: {seed: {exists: false, finished: false, result: null}, restore: {status: {member: etcd-1}}}
  want: Verifying Reconciling/Verifying [CreateSeed:1]
- name: the dry run fails if the data cannot be recovered
  given: {seed: {result: null, refusal: {reason: NoSurvivorData, message: its WAL is unreadable}}}
  want: Failed Stalled/NoSurvivorData []
- name: the dry run fails if the seed pod would not be admitted
  given: {seedRefused: {reason: FailedCreate, message: exceeded quota}}
  want: Failed Stalled/FailedCreate []
- name: the dry run names an operation that is in the way
  given: {writer: EtcdMirror m}
  want: Succeeded Ready/DryRunSucceeded []
  message: refused until EtcdMirror m has ended
- name: the dry run names the member, its revision and the loss
  want: Succeeded Ready/DryRunSucceeded []
  message: >-
    rebuilt from etcd-2 at revision 97; the cluster had reached revision 100, so up to 3 known revisions would be lost;
    the volumes of etcd-0, etcd-1 would be deleted
- name: the dry run warns of a volume that an abandoned restore has written to
  given: {members: [{}, {}, {lockedBy: u0}]}
  want: Succeeded Ready/DryRunSucceeded []
  message: an unfinished restore may have replaced this member's data
- name: a more recent backup is mentioned
  given: {backedUpRevision: 110}
  want: Succeeded Ready/DryRunSucceeded []
  message: the backup is more recent, at revision 110
- name: a corrupt member is passed over
  given: {members: [{}, {}, {corrupt: true}], restore: {spec: {dryRun: false}}}
  want: Stopping Reconciling/Stopping []
  status: '"revision":95,"member":"etcd-1"'
- name: the most recent member is not passed over for a cordon, and is not stopped
  given: {members: [{}, {}, {pinned: true, node: n2}], restore: {spec: {dryRun: false}}}
  want: Verifying Stalled/Unschedulable []
  message: the volume of etcd-2 is local to node n2
- name: a learner is passed over
  given: {members: [{learner: true, revision: 97}, {revision: 0}, {}], restore: {spec: {dryRun: false}}}
  want: Stopping Reconciling/Stopping []
  status: '"revision":97,"member":"etcd-2"'
- name: a named learner is refused before anything is stopped
  given: {members: [{}, {learner: true}], restore: {spec: {dryRun: false, survivor: {member: etcd-1}}}}
  want: Failed Stalled/NoSurvivor []
  message: etcd-1 is a learner
- name: a named member need not respond
  given: {restore: {spec: {survivor: {member: etcd-0}}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: from etcd-0 at revision 97
- name: a named member without a volume
  given: {restore: {spec: {survivor: {member: etcd-4}}}}
  want: Failed Stalled/NoSurvivor []
- name: a name that is no member
  given: {restore: {spec: {survivor: {member: etcd-7}}}}
  want: Failed Stalled/NoSurvivor []
- name: no member responds
  given: {members: [{}]}
  want: Failed Stalled/NoSurvivor []
- name: the cluster has quorum
  given: {members: [{}, {hasLeader: true}]}
  want: Failed Stalled/ClusterHasQuorum []
- name: a user chooses among members with different data
  given:
    cluster: {status: {conditions: [{type: Stalled, status: "True", reason: Corrupt}]}}
    members: [{}, {hasLeader: true, revision: 120, clusterID: a1, hasClaim: true}]
    restore: {spec: {survivor: {member: etcd-1}, dryRun: true}}
  want: Succeeded Ready/DryRunSucceeded []
- name: quorum returns before the lock is taken
  given: {members: [{}, {hasLeader: true}], restore: {spec: {dryRun: false}, status: {phase: Stopping}}}
  want: Failed Stalled/ClusterHasQuorum []
- name: silent members of a Ready cluster prove nothing
  given: {cluster: {status: {conditions: [{type: Ready, status: "True"}]}}}
  want: Verifying Reconciling/Verifying []
- name: a ready pod shows a quorum that the operator cannot reach
  given: {members: [{pod: {exists: true}, ready: true}, {}, {}], restore: {spec: {dryRun: false}}}
  want: Verifying Reconciling/Verifying []
  message: the pod of etcd-0 is ready
- name: a pod that stays ready ends the request, also for a named member
  given:
    now: "2026-01-01T00:03:00Z"
    members: [{ready: true}, {}, {}]
    restore: {spec: {dryRun: false, survivor: {member: etcd-1}}}
  want: Failed Stalled/ClusterHasQuorum []
  message: cluster DNS and NetworkPolicies
- name: the last report from a lost node shows no quorum
  given: {members: [{ready: true, nodeDown: true}, {}, {}], restore: {spec: {dryRun: false}}}
  want: Stopping Reconciling/Stopping []
