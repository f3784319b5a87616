rule_files: [../../../../charts/metapilot/alerts/etcd.yaml]
evaluation_interval: 1m
tests:
- name: MetapilotTenantStalled
  interval: 1m
  input_series:
  - series: 'metapilot_tenant_stalled{namespace="fleet", name="a"}'
    values: '1x90'
  - series: 'metapilot_tenant_stalled{namespace="fleet", name="b"}'
    values: '0x90'
  alert_rule_test:
  - {alertname: MetapilotTenantStalled, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotTenantStalled
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a}
      exp_annotations:
        summary: Tenant fleet/a is stalled.
        description: >-
          It needs manual action, even if it still serves. Run metapilot -n fleet status a for the cause and the
          remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantstalled
- name: MetapilotEtcdStalled
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_cluster_stalled{namespace="fleet", name="a", reason="DataLost"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdStalled, eval_time: 1m, exp_alerts: []}
  - alertname: MetapilotEtcdStalled
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: a, reason: DataLost}
      exp_annotations:
        summary: >-
          EtcdCluster fleet/a is stalled: DataLost.
        description: >-
          The operator cannot repair it alone. Run metapilot -n fleet etcd status a for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdstalled
- name: MetapilotEtcdNoQuorum
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="a"}'
    values: '0x90'
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="b"}'
    values: '1x90'
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="c"}'
    values: '0x90'
  - series: 'metapilot_etcd_cluster_stalled{namespace="fleet", name="c", reason="QuorumLost"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdNoQuorum, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotEtcdNoQuorum
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: a}
      exp_annotations:
        summary: EtcdCluster fleet/a has no quorum.
        description: >-
          It has accepted no writes for 5 minutes, or the operator cannot reach it. Run metapilot -n fleet etcd status
          a.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnoquorum
- name: MetapilotEtcdGatewayDown fires only after 5m
  interval: 1m
  input_series:
  - {series: 'metapilot_etcd_cluster_gateway_available{namespace="apps", name="locks"}', values: '0x60'}
  - {series: 'metapilot_etcd_cluster_gateway_available{namespace="apps", name="healthy"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotEtcdGatewayDown, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotEtcdGatewayDown
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: apps, name: locks}
      exp_annotations:
        summary: The gateway of EtcdCluster apps/locks is down.
        description: >-
          Its clients cannot reach etcd. Run metapilot -n apps etcd status locks.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewaydown
- name: MetapilotEtcdMembersUnhealthy
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_cluster_members_healthy{namespace="fleet", name="a"}'
    values: '2x90'
  - series: 'metapilot_etcd_cluster_members_desired{namespace="fleet", name="a"}'
    values: '3x90'
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="a"}'
    values: '1x90'
  - series: 'metapilot_etcd_cluster_members_healthy{namespace="fleet", name="b"}'
    values: '3x90'
  - series: 'metapilot_etcd_cluster_members_desired{namespace="fleet", name="b"}'
    values: '3x90'
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="b"}'
    values: '1x90'
  - series: 'metapilot_etcd_cluster_members_healthy{namespace="fleet", name="c"}'
    values: '0x90'
  - series: 'metapilot_etcd_cluster_members_desired{namespace="fleet", name="c"}'
    values: '3x90'
  - series: 'metapilot_etcd_cluster_has_quorum{namespace="fleet", name="c"}'
    values: '0x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdMembersUnhealthy, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotEtcdMembersUnhealthy
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a}
      exp_annotations:
        summary: EtcdCluster fleet/a has fewer healthy members than desired.
        description: It has quorum, but tolerates fewer failures. Run metapilot -n fleet etcd status a.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmembersunhealthy
- name: MetapilotEtcdRolloutSlow
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_cluster_rolling_out{namespace="fleet", name="a"}'
    values: '1x90'
  - series: 'metapilot_etcd_cluster_rolling_out{namespace="fleet", name="b"}'
    values: '1x30 stale _x5 1x50'
  alert_rule_test:
  - {alertname: MetapilotEtcdRolloutSlow, eval_time: 59m, exp_alerts: []}
  - alertname: MetapilotEtcdRolloutSlow
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a}
      exp_annotations:
        summary: Members of EtcdCluster fleet/a have been waiting for a restart for an hour.
        description: >-
          New settings, CAs or sizes do not reach them. The EtcdCluster's condition WorkloadReady says what they wait for.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrolloutslow
- name: MetapilotEtcdAlarm
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_member_alarm{namespace="fleet", name="a", member="etcd-0", alarm="NOSPACE"}'
    values: '1x90'
  - series: 'metapilot_etcd_member_alarm{namespace="fleet", name="b", member="etcd-0", alarm="NOSPACE"}'
    values: '1x2 stale'
  alert_rule_test:
  - {alertname: MetapilotEtcdAlarm, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotEtcdAlarm
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: a, member: etcd-0, alarm: NOSPACE}
      exp_annotations:
        summary: Member etcd-0 of EtcdCluster fleet/a has the NOSPACE alarm.
        description: The cluster rejects writes until the alarm is cleared. Run metapilot -n fleet etcd inspect a.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdalarm
- name: MetapilotEtcdNearQuota
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_member_db_size_bytes{namespace="fleet", name="a", member="etcd-0"}'
    values: '90x90'
  - series: 'metapilot_etcd_member_db_size_bytes{namespace="fleet", name="a", member="etcd-1"}'
    values: '10x90'
  - series: 'metapilot_etcd_cluster_quota_bytes{namespace="fleet", name="a"}'
    values: '100x90'
  - series: 'metapilot_etcd_member_db_size_bytes{namespace="fleet", name="b", member="etcd-0"}'
    values: '70x90'
  - series: 'metapilot_etcd_cluster_quota_bytes{namespace="fleet", name="b"}'
    values: '100x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdNearQuota, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotEtcdNearQuota
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a}
      exp_annotations:
        summary: EtcdCluster fleet/a uses more than 80% of its quota.
        description: At 100% it rejects writes. Run metapilot -n fleet etcd inspect a to see what takes the space.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnearquota
- name: MetapilotEtcdBackupFailing
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_backup_ready{namespace="fleet", name="s3", cluster="a"}'
    values: '0x90'
  - series: 'metapilot_etcd_backup_ready{namespace="fleet", name="new", cluster="b"}'
    values: '0x5 1x85'
  alert_rule_test:
  - {alertname: MetapilotEtcdBackupFailing, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotEtcdBackupFailing
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: s3, cluster: a}
      exp_annotations:
        summary: EtcdBackup fleet/s3 is not current.
        description: Recent changes could not be restored. Run metapilot -n fleet etcd status a for the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackupfailing
- name: MetapilotEtcdDrillFailed
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_backup_drill_succeeded{namespace="fleet", name="s3", cluster="a"}'
    values: '0x90'
  - series: 'metapilot_etcd_backup_drill_succeeded{namespace="fleet", name="nfs", cluster="a"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdDrillFailed, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotEtcdDrillFailed
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: s3, cluster: a}
      exp_annotations:
        summary: The last restore drill of EtcdBackup fleet/s3 failed.
        description: The backup may not be restorable. Run metapilot -n fleet etcd restore a --backup s3 --dry-run.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcddrillfailed
- name: MetapilotEtcdRestoreStalled
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_restore_stalled{namespace="fleet", name="r1", cluster="a"}'
    values: '1x90'
  - series: 'metapilot_etcd_restore_stalled{namespace="fleet", name="r2", cluster="b"}'
    values: '0x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdRestoreStalled, eval_time: 1m, exp_alerts: []}
  - alertname: MetapilotEtcdRestoreStalled
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: r1, cluster: a}
      exp_annotations:
        summary: EtcdRestore fleet/r1 needs manual action.
        description: >-
          The cluster may be stopped meanwhile. Run metapilot -n fleet etcd status a for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrestorestalled
- name: MetapilotEtcdMigrationStalled
  interval: 1m
  input_series:
  - {series: 'metapilot_etcd_migration_stalled{namespace="fleet", name="m1", cluster="a"}', values: '1x30'}
  - {series: 'metapilot_etcd_migration_stalled{namespace="fleet", name="m2", cluster="b"}', values: '0x30'}
  alert_rule_test:
  - {alertname: MetapilotEtcdMigrationStalled, eval_time: 5m, exp_alerts: []}
  - alertname: MetapilotEtcdMigrationStalled
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: m1, cluster: a}
      exp_annotations:
        summary: EtcdMigration fleet/m1 needs manual action.
        description: >-
          Run kubectl -n fleet describe etcdmigration m1 for the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmigrationstalled
- name: MetapilotEtcdCriticalFinding
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_inspection_findings{namespace="fleet", name="i", cluster="a", check="consistency", level="Critical"}'
    values: '1x90'
  - series: 'metapilot_etcd_inspection_findings{namespace="fleet", name="i", cluster="a", check="quota", level="Warning"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdCriticalFinding, eval_time: 5m, exp_alerts: []}
  - alertname: MetapilotEtcdCriticalFinding
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: i, cluster: a, check: consistency, level: Critical}
      exp_annotations:
        summary: The consistency check of EtcdCluster fleet/a has a critical finding.
        description: >-
          Data or availability is at risk. Run metapilot -n fleet etcd status a for the finding and its remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdcriticalfinding
- name: MetapilotEtcdWarningFinding
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_inspection_findings{namespace="fleet", name="i", cluster="a", check="latency", level="Warning"}'
    values: '2x90'
  - series: 'metapilot_etcd_inspection_findings{namespace="fleet", name="i", cluster="a", check="quota", level="Info"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdWarningFinding, eval_time: 29m, exp_alerts: []}
  - alertname: MetapilotEtcdWarningFinding
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: i, cluster: a, check: latency, level: Warning}
      exp_annotations:
        summary: The latency check of EtcdCluster fleet/a has a warning.
        description: It has lasted 30 minutes. Run metapilot -n fleet etcd status a for the finding and its remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdwarningfinding
- name: MetapilotEtcdChecksNotRunning
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_inspection_check_unknown{namespace="fleet", name="i", cluster="a", check="latency"}'
    values: '1x90'
  - series: 'metapilot_etcd_inspection_check_unknown{namespace="fleet", name="i", cluster="a", check="quota"}'
    values: '1x90'
  - series: 'metapilot_etcd_inspection_check_unknown{namespace="fleet", name="j", cluster="b", check="quota"}'
    values: '0x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdChecksNotRunning, eval_time: 59m, exp_alerts: []}
  - alertname: MetapilotEtcdChecksNotRunning
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: i, cluster: a}
      exp_annotations:
        summary: Some checks of EtcdInspection fleet/i cannot run.
        description: They have not covered EtcdCluster a for an hour. The status of the EtcdInspection has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdchecksnotrunning
- name: MetapilotEtcdInspectionOverdue
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_inspection_due_timestamp_seconds{namespace="fleet", name="i", cluster="a"}'
    values: '0x90'
  - series: 'metapilot_etcd_inspection_due_timestamp_seconds{namespace="fleet", name="j", cluster="b"}'
    values: '300+60x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdInspectionOverdue, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotEtcdInspectionOverdue
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: i, cluster: a}
      exp_annotations:
        summary: EtcdInspection fleet/i is overdue.
        description: >-
          Its findings about EtcdCluster a are outdated. Check its Ready condition and the master-operator.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdinspectionoverdue
- name: MetapilotEtcdMirrorLagging
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_mirror_lag_seconds{namespace="fleet", name="dr"}'
    values: '31x90'
  - series: 'metapilot_etcd_mirror_lag_seconds{namespace="fleet", name="fine"}'
    values: '2x90'
  - series: 'metapilot_etcd_mirror_max_lag_seconds{namespace="fleet", name="dr"}'
    values: '30x90'
  - series: 'metapilot_etcd_mirror_max_lag_seconds{namespace="fleet", name="fine"}'
    values: '30x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdMirrorLagging, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotEtcdMirrorLagging
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: dr}
      exp_annotations:
        summary: EtcdMirror fleet/dr is lagging.
        description: A promotion would lose more writes than spec.maxLag allows. Its Ready condition has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrorlagging
- name: MetapilotEtcdMirrorNotPromotable
  interval: 1m
  input_series:
  - series: 'metapilot_etcd_mirror_promotable{namespace="fleet", name="dr"}'
    values: '0x90'
  - series: 'metapilot_etcd_mirror_promotable{namespace="fleet", name="fine"}'
    values: '1x90'
  alert_rule_test:
  - {alertname: MetapilotEtcdMirrorNotPromotable, eval_time: 29m, exp_alerts: []}
  - alertname: MetapilotEtcdMirrorNotPromotable
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: dr}
      exp_annotations:
        summary: EtcdMirror fleet/dr has no usable standby.
        description: The copy has not finished, differs from the source, or does not fit the target. Its Ready condition has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrornotpromotable
