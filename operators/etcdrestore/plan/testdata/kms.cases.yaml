base:
  restore: {spec: {backup: {name: b}, replaceClusterID: a1}}
  workload: {kubernetesVersion: v1.36.3, sidecars: old new}
  kmsCheck: {needed: true}
  prepare:
    exists: true
    running: true
    result: {revision: 90, hash: h, ownerID: prod-ns, ownerName: fleet/prod, kmsPlugins: old}
cases:
- name: the tenant no longer has the plugin
  given: {workload: {sidecars: new}}
  want: Failed Stalled/KMSPluginMissing []
  message: the KMS plugin old
- name: nor does the tenant that a migration's target serves
  given: {workload: {kubernetesVersion: ""}, kmsCheck: {invalid: {reason: KMSPluginMissing}}}
  want: Failed Stalled/KMSPluginMissing []
- name: a file of the plugin is missing
  given: {kmsCheck: {exists: true, finished: true, result: {}, invalid: {reason: FileMissing}}}
  want: Verifying Stalled/FileMissing []
- name: a plugin that has changed since the check is checked again
  given: {kmsCheck: {exists: true, finished: true, result: {}, stale: true}}
  want: Verifying Reconciling/Verifying [DeleteKMSCheck]
- name: also just before the members stop
  given:
    restore: {status: {phase: Stopping, hash: h, previous: {clusterID: a1}}}
    kmsCheck: {exists: true, finished: true, result: {}, stale: true}
  want: Stopping Reconciling/Stopping [DeleteKMSCheck]
- name: the check comes before the backup's keys are installed
  given: {prepare: {result: {hasCredentials: true}}}
  want: Verifying Reconciling/Verifying [CreateKMSCheck]
- name: nothing stops while it runs
  given: {kmsCheck: {exists: true, running: true}}
  want: Verifying Reconciling/Verifying []
- name: a killed check is repeated
  given: {kmsCheck: {exists: true, finished: true}}
  want: Verifying Reconciling/Verifying [DeleteKMSCheck]
- name: the plugin cannot decrypt
  given: {kmsCheck: {exists: true, finished: true, refusal: {reason: KMSDecryptFailed, message: access denied}}}
  want: Failed Stalled/KMSDecryptFailed []
  message: access denied. The cluster was not changed
- name: the plugin can decrypt
  given: {kmsCheck: {exists: true, finished: true, result: {}}}
  want: Stopping Reconciling/Stopping []
- name: a dry run starts the check too
  given: {restore: {spec: {dryRun: true}}}
  want: Verifying Reconciling/Verifying [CreateKMSCheck]
- name: a dry run fails if the plugin cannot decrypt
  given:
    restore: {spec: {dryRun: true}}
    kmsCheck: {exists: true, finished: true, refusal: {reason: KMSDecryptFailed, message: access denied}}
  want: Failed Stalled/KMSDecryptFailed []
- name: a dry run succeeds after the check
  given: {restore: {spec: {dryRun: true}}, kmsCheck: {exists: true, finished: true, result: {}}}
  want: Succeeded Ready/DryRunSucceeded []
