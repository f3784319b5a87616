# A healthy tenant with three members, and a restore that has just entered its first phase.
now: "2026-01-01T00:00:10Z"
restore:
  metadata:
    {name: r, namespace: fleet, uid: u1, finalizers: [metapilot.io/etcdrestore], annotations: {metapilot.io/restore-uid: u1}}
  spec: {clusterRef: {name: prod}}
  status: {phase: Verifying, startTime: "2026-01-01T00:00:00Z", phaseStartTime: "2026-01-01T00:00:00Z"}
cluster:
  metadata: {name: prod, namespace: fleet, uid: 1a2b3c4d-5e6f}
  spec: {tenant: {}}
  status:
    identity: {id: prod-ns, clusterID: a1, revision: 100}
    conditions: [{type: Ready, status: "True"}]
names: {Namespace: prod-ns, Name: etcd}
workload: {exists: true}
members:
- {hasClaim: true, pod: {exists: true}, revision: 120, clusterID: a1, hasLeader: true}
- {hasClaim: true, pod: {exists: true}, revision: 120, clusterID: a1, hasLeader: true}
- {hasClaim: true, pod: {exists: true}, revision: 120, clusterID: a1, hasLeader: true}
