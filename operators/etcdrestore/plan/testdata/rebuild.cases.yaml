base:
  restore: {spec: {backup: {name: b}}}
  cluster: {status: {identity: null, conditions: null}}
  names: {Namespace: "", Name: ""}
  initialData: Restore
  workload: {exists: false}
  members: []
  prepare: {exists: true, running: true, result: {revision: 90, ownerID: prod-ns, ownerName: fleet/prod, hasCredentials: true}}
cases:
- name: the credentials come first
  want: Verifying Reconciling/Verifying [RestoreCredentials]
  status: '"sourceID":"prod-ns","credentialsRestored":true'
- name: a rejected bundle is quoted
  given: {restore: {status: {credentialsRestored: true}}, ownerProblem: the bundle is rejected, now: "2026-01-01T00:05:00Z"}
  want: Verifying Stalled/WorkloadMissing []
  message: the bundle is rejected
- name: the restore goes on once the StatefulSet exists
  given: {restore: {status: {credentialsRestored: true}}, workload: {exists: true}, names: {Namespace: prod-ns, Name: etcd}}
  want: Stopping Reconciling/Stopping []
- name: KMS plugins cannot run before the credentials have brought the tenant's namespace
  given: {kmsCheck: {needed: true}}
  want: Verifying Reconciling/Verifying [RestoreCredentials]
- name: then they are checked before any data is written
  given:
    {kmsCheck: {needed: true}, restore: {status: {credentialsRestored: true}}, workload: {exists: true}, names: {Namespace: prod-ns, Name: etcd}}
  want: Verifying Reconciling/Verifying [CreateKMSCheck]
- name: a dry run that cannot run them does not succeed
  given: {kmsCheck: {needed: true}, restore: {spec: {dryRun: true}}}
  want: Failed Stalled/KMSNotChecked []
- name: a dry run tries the members' image and flags
  given: {preflight: {needed: true}, restore: {spec: {dryRun: true}}}
  want: Verifying Reconciling/Verifying [CreatePreflight]
- name: and again after the spec has changed
  given: {preflight: {needed: true, exists: true, stale: true}, restore: {spec: {dryRun: true}}}
  want: Verifying Reconciling/Verifying [DeletePreflight]
- name: it fails if they do not run
  given: {preflight: {needed: true, exists: true, refusal: {reason: PreflightFailed}}, restore: {spec: {dryRun: true}}}
  want: Failed Stalled/PreflightFailed []
- name: a tenant's own image can be tried once the credentials have brought its namespace
  given: {preflight: {tenantImage: own}, restore: {spec: {dryRun: true}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: restore with credentialsOnly
- name: but a clone cannot get only those
  given: {preflight: {tenantImage: own}, restore: {spec: {dryRun: true, backup: {allowForeign: true}}}, prepare: {result: {ownerName: fleet/staging}}}
  want: Succeeded Ready/DryRunSucceeded []
  message: namespace, which the restore creates
- name: the backup of another name
  given: {prepare: {result: {ownerName: fleet/staging}}}
  want: Failed Stalled/ForeignBackup []
- name: a tenant cannot be rebuilt without its CAs
  given: {prepare: {result: {hasCredentials: false}}}
  want: Failed Stalled/CredentialsMissing []
- name: a standalone cluster gets new CAs from an unencrypted backup
  given: {cluster: {spec: {tenant: null, managed: {}}}, prepare: {result: {hasCredentials: false}}}
  want: Verifying Reconciling/Verifying [GenerateCAs]
- name: a standalone clone does not share the CAs of the original
  given:
    cluster: {spec: {tenant: null, managed: {}}}
    restore: {spec: {backup: {allowForeign: true}}}
    prepare: {result: {ownerName: fleet/staging}}
  want: Verifying Reconciling/Verifying [GenerateCAs]
