layers:
  # A mirror that is in sync, with agent b as its leader.
  base:
    now: "2026-01-01T12:00:00Z"
    headroom: 1000000
    mirror:
      metadata: {name: m, generation: 1}
      spec: {source: {name: prod}, target: {name: standby}}
      status: {phase: Mirroring, phaseStartTime: "2026-01-01T11:59:58Z", revision: 90, syncedUntil: "2026-01-01T11:00:00Z"}
    source: {metadata: {name: prod}, spec: {imported: {}}}
    target: {metadata: {name: standby}, spec: {managed: {}}, status: {identity: {id: x, clusterID: b2}}}
    agents:
    - name: b
      running: true
      report: {started: true, leader: true, complete: true, sourceReachable: true, revision: 100, sourceRevision: 100,
        syncedUntil: "2026-01-01T11:59:58Z"}
  preflight:
    mirror: {status: {phase: Preflight, revision: 0, syncedUntil: null}}
    agents: [{report: {started: false, leader: false, complete: false, revision: 0, syncedUntil: "0001-01-01T00:00:00Z"}}]
  low:
    agents: [{report: {revisionTooLow: true, targetClusterID: b2, refusal: {reason: TargetRevisionTooLow, message: use etcdutl}}}]
  cut:
    agents: [{report: {leader: false, sourceReachable: false, sourceRevision: 103,
      refusal: {reason: SourceUnreachable, message: timeout, transient: true}}}]
  learner:
    mirror: {spec: {learner: {}}}
    source: {spec: {imported: {allowMaintenance: true}}}
  promote: {mirror: {spec: {promote: {}}}}
  catchingUp: {mirror: {spec: {promote: {}}, status: {phase: CatchingUp}}}
  promoting: {mirror: {spec: {promote: {}}, status: {phase: Promoting}}}
  differs: {agents: [{report: {check: {revision: 99, differences: 2, examples: [/a]}}}]}
  lost:
    mirror: {status: {possibleLoss: none, conditions: [{type: Promotable, status: "True", reason: CopyComplete, observedGeneration: 1}]}}
    agents: [{report: {noCopy: true, started: false, complete: false, revision: 0, syncedUntil: "0001-01-01T00:00:00Z"}}]
  forced: {mirror: {spec: {promote: {force: true}}}}
cases:
- {name: a new mirror starts no agent yet, given: {mirror: {status: {phase: ""}}, agents: []}, want: Preflight Reconciling/Preflight}
- {name: missing source, with: [preflight], given: {source: null}, want: Preflight Stalled/ClusterUnavailable}
- {name: tenant as target, with: [preflight], given: {target: {spec: {tenant: {}}}}, want: Preflight Stalled/UnsupportedCluster}
- name: read-only target
  with: [preflight]
  given: {target: {spec: {managed: null, imported: {}}}}
  want: Preflight Stalled/UnsupportedCluster
  status: allowMaintenance
- name: source that has moved
  with: [preflight]
  given: {source: {status: {gateway: {routes: [{cluster: next}]}}}}
  want: Preflight Stalled/UnsupportedCluster
- name: second operation
  with: [preflight]
  given: {conflict: EtcdMigration move is using EtcdCluster prod}
  want: Preflight Stalled/OperationInProgress
- name: a failed restore has left its lock on the target
  with: [preflight]
  given:
    conflict: EtcdRestore seed is using EtcdCluster standby
    target: {status: {conditions: [{type: Stalled, status: "True", message: create a new EtcdRestore}]}}
  want: Preflight Stalled/ClusterUnavailable
- name: a target that is not empty is never rebuilt
  with: [preflight]
  given: {agents: [{report: {refusal: {reason: TargetNotEmpty, message: has keys}}}]}
  want: Preflight Stalled/TargetNotEmpty Run
- name: an empty managed target is rebuilt above the source
  with: [preflight, low]
  want: Preflight Reconciling/Preflight Run restore(empty=true,replace=b2,above=1000100)
- name: only the cluster that the agent has seen is rebuilt
  with: [preflight, low]
  given: {target: {status: {identity: {clusterID: c3}}}}
  want: Preflight Reconciling/Preflight Run
- name: an imported target is left to its owner
  with: [preflight, low]
  given: {target: {spec: {managed: null, imported: {allowMaintenance: true}}}}
  want: Preflight Stalled/TargetRevisionTooLow Run
- name: an outdated report does not rebuild twice
  with: [preflight, low]
  given: {restore: {spec: {replaceClusterID: b2}, status: {phase: Succeeded}}}
  want: Preflight Reconciling/Preflight Run
- {name: failed restore, with: [preflight, low], given: {restore: {status: {phase: Failed}}}, want: Preflight Stalled/RestoreFailed}
- {name: admitted, with: [preflight], given: {agents: [{report: {started: true}}]}, want: Mirroring Reconciling/Mirroring Run}
- name: no learner in a cluster that Metapilot runs
  with: [preflight, learner]
  given: {source: {spec: {imported: null, managed: {}}}}
  want: Preflight Stalled/UnsupportedCluster
- name: no learner in a read-only source
  with: [preflight, learner]
  given: {source: {spec: {imported: {allowMaintenance: false}}}}
  want: Preflight Stalled/UnsupportedCluster

- {name: in sync, want: Mirroring Ready/InSync Run, status: '"leader":"b","revision":100'}
- name: the leader is believed
  given: {agents: [{name: a, report: {leader: false, revision: 95}}, {name: c, report: {started: true, leader: true,
    complete: true, revision: 101, syncedUntil: "2026-01-01T11:59:59Z"}}]}
  want: Mirroring Ready/InSync Run
  status: '"leader":"c","revision":101'
- {name: copying, given: {agents: [{report: {complete: false, copiedKeys: 7}}]}, want: Mirroring Reconciling/Copying Run, status: 7 so far}
- {name: lagging, given: {now: "2026-01-01T12:01:00Z"}, want: Mirroring Reconciling/Lagging Run, status: '"lag":"1m2s"'}
- name: the lag grows without agents
  given: {agents: []}
  want: Mirroring Reconciling/Starting Run
  status: '"lag":"1h0m0s"'
- {name: link cut, with: [cut], want: Mirroring Reconciling/SourceUnreachable Run, status: '"type":"Promotable","status":"True"'}
- {name: lost standby, with: [cut, lost], want: Mirroring Reconciling/SourceUnreachable Run, status: '"type":"Promotable","status":"False"'}
- {name: lost learner, with: [learner, cut, lost], want: Mirroring Reconciling/SourceUnreachable Run, status: any key may be missing}
- name: an agent that has not read the standby changes nothing
  with: [cut, lost]
  given: {agents: [{report: {noCopy: false}}]}
  want: Mirroring Reconciling/SourceUnreachable Run
  status: '"type":"Promotable","status":"True"'
- {name: differences, with: [differs], want: Mirroring Stalled/ContentMismatch Run, status: '"type":"Consistent","status":"False"'}
- name: differences are a possible loss
  with: [differs]
  want: Mirroring Stalled/ContentMismatch Run
  status: '"possibleLoss":"any key that differs, because the target differs from the source at revision 99 in keys such as /a (2 found); besides those, '
- name: differences that are being repaired
  with: [differs]
  given: {mirror: {spec: {consistencyCheck: {repair: true}}}}
  want: Mirroring Reconciling/ContentMismatch Run
- name: a check without a result is not a pass
  given: {agents: [{report: {check: {error: compacted}}}]}
  want: Mirroring Ready/InSync Run
  status: '"type":"Consistent","status":"Unknown"'
- name: differences outlast a failed check
  with: [promote]
  given: {agents: [{report: {check: {revision: 99, differences: 2, examples: [/a], error: compacted}}}]}
  want: Mirroring Stalled/ContentMismatch Run
  status: '"type":"Consistent","status":"False"'
- {name: requested check, given: {request: now}, want: Mirroring Ready/InSync Run check=b}
- {name: handled check, given: {request: now, agents: [{report: {handledRequest: now}}]}, want: Mirroring Ready/InSync Run}
- {name: check at a revision, given: {mirror: {spec: {consistencyCheck: {revision: 5}}}}, want: Mirroring Ready/InSync Run check=b}

- {name: promotion without the source, with: [cut, promote], given: {source: null}, want: CatchingUp Reconciling/CatchingUp Run}
- name: an incomplete copy is not promoted
  with: [promote]
  given: {agents: [{report: {complete: false}}]}
  want: Mirroring Stalled/CopyIncomplete Run
- {name: differences are not promoted, with: [promote, differs], want: Mirroring Stalled/ContentMismatch Run}
- {name: unless forced, with: [differs], given: {mirror: {spec: {promote: {force: true}}}}, want: CatchingUp Reconciling/CatchingUp Run}
- {name: force needs some data, with: [cut, lost, forced], want: Mirroring Stalled/NoCopy Run, status: nothing to promote}
- {name: standby lost during the promotion, with: [cut, lost, promoting, forced], want: Promoting Stalled/NoCopy Run promote=b}
- {name: waits for the last writes, with: [catchingUp], want: CatchingUp Reconciling/CatchingUp Run}
- name: has the last writes
  with: [catchingUp]
  given: {agents: [{report: {syncedUntil: "2026-01-01T11:59:59Z"}}]}
  want: Promoting Reconciling/Promoting Run
- {name: does not wait for long, with: [catchingUp], given: {now: "2026-01-01T12:00:08Z"}, want: Promoting Reconciling/Promoting Run}
- {name: does not wait for a lost source, with: [catchingUp, cut], want: Promoting Reconciling/Promoting Run}
- {name: fences, with: [promoting], want: Promoting Reconciling/Promoting Run promote=b}
- name: promoted without loss
  with: [promoting]
  given: {agents: [{report: {promoted: true}}]}
  want: Promoted Ready/Promoted Run
  status: none up to the source's revision 100
- name: promoted with an unknown loss
  with: [promoting, cut]
  given: {agents: [{report: {promoted: true}}]}
  want: Promoted Ready/Promoted Run
  status: "every write after revision 100 (all writes before 2026-01-01T11:59:58Z are included); the source is unreachable, so their number is unknown; revisions missing: at least 3"
- {name: agents are removed afterwards, given: {mirror: {status: {phase: Promoted}}}, want: Promoted Ready/Promoted Remove}

- name: a learner has outgrown the target
  with: [learner]
  given: {source: {status: {members: [{dbSizeInUseBytes: 3221225472}]}}}
  want: Mirroring Stalled/DoesNotFit Run
  status: quota is 2048 MiB
- name: a learner has outgrown a target whose volume was not expanded
  with: [learner]
  given: {source: {status: {members: [{dbSizeInUseBytes: 1073741824}]}}, target: {status: {volumeSize: 1Gi}}}
  want: Mirroring Stalled/DoesNotFit Run
  status: a volume has 1024 MiB and has not been expanded
- name: a learner that has outgrown the target is not stopped for a promotion
  with: [learner, promote]
  given: {source: {status: {members: [{dbSizeInUseBytes: 3221225472}]}}}
  want: Mirroring Stalled/DoesNotFit Run
  status: the promotion waits
- name: a learner that has lost data is not promotable
  with: [learner, promote]
  given: {agents: [{report: {revision: 1, syncedUntil: "0001-01-01T00:00:00Z"}}]}
  want: Mirroring Stalled/CopyIncomplete Run
- name: a learner that restarts without its source is
  with: [learner, promote, cut]
  given: {agents: [{report: {leader: true, syncedUntil: "0001-01-01T00:00:00Z"}}]}
  want: CatchingUp Reconciling/CatchingUp Run
- {name: the learner is stopped first, with: [learner, promoting], want: Promoting Reconciling/Promoting Serve}
- name: its database replaces the empty target
  with: [learner, promoting]
  given: {agents: [{report: {promoted: true, targetClusterID: b2}}]}
  want: Promoting Reconciling/Promoting Serve restore(empty=false,replace=b2,above=1000100)
- name: but not a target that has got data
  with: [learner, promoting]
  given: {agents: [{report: {promoted: true, refusal: {reason: TargetNotEmpty, message: has keys}}}]}
  want: Promoting Stalled/TargetNotEmpty Serve
- name: the learner is promoted when the target serves
  with: [learner, promoting]
  given: {restore: {status: {phase: Succeeded, newRevision: 77}}}
  want: Promoted Ready/Promoted Serve
  status: '"targetRevision":77'
- name: a deleted learner leaves after its agent
  given: {mirror: {metadata: {deletionTimestamp: "2026-01-01T11:59:50Z", finalizers: [metapilot.io/etcd-learner]}}}
  want: Mirroring Remove
- name: a lost source does not block the deletion
  given: {mirror: {metadata: {deletionTimestamp: "2026-01-01T11:50:00Z", finalizers: [metapilot.io/etcd-learner]}}}
  want: Mirroring Remove remove-learner give-up
