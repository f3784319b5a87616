groups:
- name: etcd
  rules:
  - alert: MetapilotTenantStalled
    expr: metapilot_tenant_stalled == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} is stalled.
      description: >-
        It needs manual action, even if it still serves. Run metapilot -n {{ $labels.namespace }} status
        {{ $labels.name }} for the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantstalled
  - alert: MetapilotEtcdStalled
    expr: metapilot_etcd_cluster_stalled == 1
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: >-
        EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} is stalled: {{ $labels.reason }}.
      description: >-
        The operator cannot repair it alone. Run metapilot -n {{ $labels.namespace }} etcd status {{ $labels.name }}
        for the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdstalled
  - alert: MetapilotEtcdNoQuorum
    expr: metapilot_etcd_cluster_has_quorum == 0 unless on (namespace, name) metapilot_etcd_cluster_stalled == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} has no quorum.
      description: >-
        It has accepted no writes for 5 minutes, or the operator cannot reach it. Run metapilot -n
        {{ $labels.namespace }} etcd status {{ $labels.name }}.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnoquorum
  - alert: MetapilotEtcdGatewayDown
    expr: metapilot_etcd_cluster_gateway_available == 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The gateway of EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} is down.
      description: >-
        Its clients cannot reach etcd. Run metapilot -n {{ $labels.namespace }} etcd status {{ $labels.name }}.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewaydown
  - alert: MetapilotEtcdMembersUnhealthy
    expr: >-
      metapilot_etcd_cluster_members_healthy < metapilot_etcd_cluster_members_desired and on (namespace, name)
      metapilot_etcd_cluster_has_quorum == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} has fewer healthy members than desired.
      description: >-
        It has quorum, but tolerates fewer failures. Run metapilot -n {{ $labels.namespace }} etcd status
        {{ $labels.name }}.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmembersunhealthy
  - alert: MetapilotEtcdRolloutSlow
    expr: metapilot_etcd_cluster_rolling_out == 1
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: Members of EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} have been waiting for a restart for an hour.
      description: >-
        New settings, CAs or sizes do not reach them. The EtcdCluster's condition WorkloadReady says what they wait for.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrolloutslow
  - alert: MetapilotEtcdAlarm
    expr: metapilot_etcd_member_alarm == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: >-
        Member {{ $labels.member }} of EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} has the
        {{ $labels.alarm }} alarm.
      description: >-
        The cluster rejects writes until the alarm is cleared. Run metapilot -n {{ $labels.namespace }} etcd inspect
        {{ $labels.name }}.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdalarm
  - alert: MetapilotEtcdNearQuota
    expr: >-
      max by (namespace, name) (metapilot_etcd_member_db_size_bytes) / max by (namespace, name)
      (metapilot_etcd_cluster_quota_bytes > 0) > 0.8
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} uses more than 80% of its quota.
      description: >-
        At 100% it rejects writes. Run metapilot -n {{ $labels.namespace }} etcd inspect {{ $labels.name }} to see
        what takes the space.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnearquota
  - alert: MetapilotEtcdBackupFailing
    expr: metapilot_etcd_backup_ready == 0
    for: 15m
    labels:
      severity: critical
    annotations:
      summary: EtcdBackup {{ $labels.namespace }}/{{ $labels.name }} is not current.
      description: >-
        Recent changes could not be restored. Run metapilot -n {{ $labels.namespace }} etcd status
        {{ $labels.cluster }} for the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackupfailing
  - alert: MetapilotEtcdDrillFailed
    expr: metapilot_etcd_backup_drill_succeeded == 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The last restore drill of EtcdBackup {{ $labels.namespace }}/{{ $labels.name }} failed.
      description: >-
        The backup may not be restorable. Run metapilot -n {{ $labels.namespace }} etcd restore {{ $labels.cluster }}
        --backup {{ $labels.name }} --dry-run.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcddrillfailed
  - alert: MetapilotEtcdRestoreStalled
    expr: metapilot_etcd_restore_stalled == 1
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: EtcdRestore {{ $labels.namespace }}/{{ $labels.name }} needs manual action.
      description: >-
        The cluster may be stopped meanwhile. Run metapilot -n {{ $labels.namespace }} etcd status
        {{ $labels.cluster }} for the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdrestorestalled
  - alert: MetapilotEtcdMigrationStalled
    expr: metapilot_etcd_migration_stalled == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: EtcdMigration {{ $labels.namespace }}/{{ $labels.name }} needs manual action.
      description: >-
        Run kubectl -n {{ $labels.namespace }} describe etcdmigration {{ $labels.name }} for the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmigrationstalled
  - alert: MetapilotEtcdCriticalFinding
    expr: metapilot_etcd_inspection_findings{level="Critical"} > 0
    for: 6m
    labels:
      severity: critical
    annotations:
      summary: >-
        The {{ $labels.check }} check of EtcdCluster {{ $labels.namespace }}/{{ $labels.cluster }} has a critical
        finding.
      description: >-
        Data or availability is at risk. Run metapilot -n {{ $labels.namespace }} etcd status {{ $labels.cluster }}
        for the finding and its remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdcriticalfinding
  - alert: MetapilotEtcdWarningFinding
    expr: metapilot_etcd_inspection_findings{level="Warning"} > 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: >-
        The {{ $labels.check }} check of EtcdCluster {{ $labels.namespace }}/{{ $labels.cluster }} has a warning.
      description: >-
        It has lasted 30 minutes. Run metapilot -n {{ $labels.namespace }} etcd status {{ $labels.cluster }} for the
        finding and its remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdwarningfinding
  - alert: MetapilotEtcdChecksNotRunning
    expr: sum by (namespace, name, cluster) (metapilot_etcd_inspection_check_unknown) > 0
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: Some checks of EtcdInspection {{ $labels.namespace }}/{{ $labels.name }} cannot run.
      description: >-
        They have not covered EtcdCluster {{ $labels.cluster }} for an hour. The status of the EtcdInspection has the
        cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdchecksnotrunning
  - alert: MetapilotEtcdInspectionOverdue
    expr: time() - metapilot_etcd_inspection_due_timestamp_seconds > 1800
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: EtcdInspection {{ $labels.namespace }}/{{ $labels.name }} is overdue.
      description: >-
        Its findings about EtcdCluster {{ $labels.cluster }} are outdated. Check its Ready condition and the
        master-operator.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdinspectionoverdue
  - alert: MetapilotEtcdMirrorLagging
    expr: metapilot_etcd_mirror_lag_seconds > metapilot_etcd_mirror_max_lag_seconds
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: EtcdMirror {{ $labels.namespace }}/{{ $labels.name }} is lagging.
      description: A promotion would lose more writes than spec.maxLag allows. Its Ready condition has the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrorlagging
  - alert: MetapilotEtcdMirrorNotPromotable
    expr: metapilot_etcd_mirror_promotable == 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: EtcdMirror {{ $labels.namespace }}/{{ $labels.name }} has no usable standby.
      description: The copy has not finished, differs from the source, or does not fit the target. Its Ready condition has the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdmirrornotpromotable
  - alert: MetapilotEtcdBackupHistoryLost
    expr: metapilot_etcd_backup_history_lost == 1
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: EtcdBackup {{ $labels.namespace }}/{{ $labels.name }} can restore less than its retention keeps.
      description: Objects were deleted from the storage, or a key was replaced. The condition HistoryIntact has the range and the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackuphistorylost
  - alert: MetapilotEtcdNotSpread
    expr: metapilot_etcd_cluster_quorum_spread == 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: EtcdCluster {{ $labels.namespace }}/{{ $labels.name }} would lose its quorum with one node or zone.
      description: The condition QuorumSpread names the members that share it.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnotspread
