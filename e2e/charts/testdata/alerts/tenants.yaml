rule_files: [../../../../charts/metapilot/alerts/tenants.yaml]
evaluation_interval: 1m
tests:
- name: server errors count, and client errors do not
  interval: 1m
  input_series:
  - {series: 'apiserver_request_total{fleet="prod", tenant="a", code="200"}', values: '0+90x40'}
  - {series: 'apiserver_request_total{fleet="prod", tenant="a", code="503"}', values: '0+10x40'}
  - {series: 'apiserver_request_total{fleet="prod", tenant="b", code="404"}', values: '0+99x40'}
  - {series: 'apiserver_request_total{fleet="prod", tenant="b", code="500"}', values: '0+1x40'}
  alert_rule_test:
  - alertname: MetapilotTenantAPIErrors
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: critical, fleet: prod, tenant: a}
      exp_annotations:
        summary: >-
          More than 5% of the API requests of tenant prod/a fail.
        description: Its API servers have returned this share of 5xx responses for 10 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapierrors
- name: slow requests count, and watches do not
  interval: 1m
  input_series:
  - {series: 'apiserver_flowcontrol_request_execution_seconds_bucket{fleet="prod", tenant="a", type="regular", le="1.0"}', values: '0+90x40'}
  - {series: 'apiserver_flowcontrol_request_execution_seconds_count{fleet="prod", tenant="a", type="regular"}', values: '0+100x40'}
  - {series: 'apiserver_flowcontrol_request_execution_seconds_bucket{fleet="prod", tenant="b", type="regular", le="1"}', values: '0+99x40'}
  - {series: 'apiserver_flowcontrol_request_execution_seconds_count{fleet="prod", tenant="b", type="regular"}', values: '0+100x40'}
  - {series: 'apiserver_flowcontrol_request_execution_seconds_count{fleet="prod", tenant="b", type="watch"}', values: '0+100x40'}
  alert_rule_test:
  - alertname: MetapilotTenantAPISlow
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, fleet: prod, tenant: a}
      exp_annotations:
        summary: >-
          More than 5% of the API requests of tenant prod/a take over a second.
        description: This has lasted for 15 minutes. Watches and the time in queues are not counted.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantapislow
- name: only the member with the slow disk is named
  interval: 1m
  input_series:
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{fleet="prod", tenant="a", pod="etcd-0", le="0.256"}', values: '0+95x40'}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_count{fleet="prod", tenant="a", pod="etcd-0"}', values: '0+100x40'}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{fleet="prod", tenant="a", pod="etcd-1", le="0.256"}', values: '0+100x40'}
  - {series: 'etcd_disk_wal_fsync_duration_seconds_count{fleet="prod", tenant="a", pod="etcd-1"}', values: '0+100x40'}
  alert_rule_test:
  - alertname: MetapilotTenantEtcdDiskSlow
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, fleet: prod, tenant: a, pod: etcd-0}
      exp_annotations:
        summary: >-
          The disk of etcd-0 of tenant prod/a is slow.
        description: More than 1% of its WAL syncs have taken over 256 ms for 15 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcddiskslow
- name: the leader changes of a rollout are normal
  interval: 1m
  input_series:
  - {series: 'etcd_server_leader_changes_seen_total{fleet="prod", tenant="a", job="etcd"}', values: '0+1x40'}
  - {series: 'etcd_server_leader_changes_seen_total{fleet="prod", tenant="b", job="etcd"}', values: '1x26 2 3 4x12'}
  alert_rule_test:
  - alertname: MetapilotTenantEtcdLeaderChanges
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, fleet: prod, tenant: a, job: etcd}
      exp_annotations:
        summary: >-
          The leader of etcd of tenant prod/a keeps changing.
        description: It has changed more than five times within 15 minutes. Writes stall during each election.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantetcdleaderchanges
- name: one failing pod is enough, but not a restart
  interval: 1m
  input_series:
  - {series: 'up{fleet="prod", tenant="a", job="etcd", pod="etcd-0"}', values: '0x40'}
  - {series: 'up{fleet="prod", tenant="a", job="etcd", pod="etcd-1"}', values: '1x40'}
  - {series: 'up{fleet="prod", tenant="b", job="etcd"}', values: '1x35 0x5'}
  alert_rule_test:
  - alertname: MetapilotTenantScrapeFailing
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, fleet: prod, tenant: a, job: etcd}
      exp_annotations:
        summary: >-
          Scrapes of etcd of tenant prod/a are failing.
        description: At least one pod has had no metrics for 15 minutes, so its other alerts cannot fire.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantscrapefailing
- name: a serving tenant without targets
  interval: 1m
  input_series:
  - {series: 'metapilot_tenant_ready{namespace="prod", name="a"}', values: '1x40'}
  - {series: 'metapilot_tenant_ready{namespace="prod", name="b"}', values: '1x40'}
  - {series: 'metapilot_tenant_ready{namespace="prod", name="c"}', values: '0x40'}
  - {series: 'up{fleet="prod", tenant="b", job="kube-apiserver"}', values: '1x40'}
  alert_rule_test:
  - alertname: MetapilotTenantNotScraped
    eval_time: 40m
    exp_alerts:
    - exp_labels: {severity: warning, fleet: prod, tenant: a}
      exp_annotations:
        summary: >-
          Tenant prod/a is not scraped.
        description: It has been serving for 15 minutes, but no shard has its API servers as targets.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotscraped
