rule_files: [../../../../charts/metapilot/alerts/master-operator.yaml]
evaluation_interval: 1m
tests:
- name: one tenant is down, and half of what is done for tenants fails
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{controller="tenantcluster", result="error"}', values: '0+5x60'}
  - {series: 'controller_runtime_reconcile_total{controller="tenantcluster", result="success"}', values: '0+5x60'}
  - {series: 'controller_runtime_reconcile_errors_total{controller="tenantcluster"}', values: '0+5x60'}
  - {series: 'controller_runtime_reconcile_total{controller="tenantcluster-size", result="success"}', values: '0+50x60'}
  - {series: 'controller_runtime_reconcile_errors_total{controller="tenantcluster-size"}', values: '0+5x60'}
  - {series: 'metapilot_tenant_ready{namespace="fleet", name="well"}', values: '1x60'}
  - {series: 'metapilot_tenant_ready{namespace="fleet", name="ill"}', values: '1x10 0x50'}
  - {series: 'metapilot_tenant_ready{namespace="fleet", name="new"}', values: '0x8 1x52'}
  alert_rule_test:
  - {alertname: MetapilotOperatorDown, eval_time: 30m, exp_alerts: []}
  - alertname: MetapilotOperatorFailing
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, controller: tenantcluster}
      exp_annotations:
        summary: More than 20% of the reconciles of controller tenantcluster are failing.
        description: >-
          The master-operator has had this error rate for 15 minutes. Changes to the affected tenants are delayed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
  - {alertname: MetapilotTenantNotReady, eval_time: 15m, exp_alerts: []}
  - alertname: MetapilotTenantNotReady
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: ill}
      exp_annotations:
        summary: Tenant fleet/ill is not usable.
        description: >-
          Its control plane has failed health checks for 10 minutes. Run metapilot -n fleet status ill for the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotready
- name: the etcd workloads fail, and so does another program's controller in the same job
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{job="pods", instance="a", controller="tenantcluster", result="success"}', values: '0+5x60'}
  - {series: 'controller_runtime_reconcile_total{job="pods", instance="a", controller="tenant-etcdworkload", result="error"}', values: '0+1x60'}
  - {series: 'controller_runtime_reconcile_errors_total{job="pods", instance="a", controller="tenant-etcdworkload"}', values: '0+1x60'}
  - {series: 'controller_runtime_reconcile_total{job="pods", instance="b", controller="kustomization", result="error"}', values: '0+1x60'}
  - {series: 'controller_runtime_reconcile_errors_total{job="pods", instance="b", controller="kustomization"}', values: '0+1x60'}
  alert_rule_test:
  - alertname: MetapilotOperatorFailing
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, job: pods, controller: tenant-etcdworkload}
      exp_annotations:
        summary: More than 20% of the reconciles of controller tenant-etcdworkload are failing.
        description: >-
          The master-operator has had this error rate for 15 minutes. Changes to the affected tenants are delayed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
- name: the operator ends
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{controller="tenantcluster", result="success"}', values: '0+1x10 stale'}
  alert_rule_test:
  - {alertname: MetapilotOperatorDown, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotOperatorDown
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, controller: tenantcluster}
      exp_annotations:
        summary: The master-operator is down or not being scraped.
        description: >-
          No master-operator metrics for 5 minutes. While it is down, tenants keep running but are not repaired or
          resized, and certificates are not renewed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatordown
- name: a certificate that ends in three days, of which two hours later are less than two left
  interval: 4m
  input_series:
  - {series: 'metapilot_tenant_certificate_not_after_timestamp_seconds{namespace="fleet", name="old"}', values: '259200x450'}
  - {series: 'metapilot_tenant_certificate_not_after_timestamp_seconds{namespace="fleet", name="new"}', values: '9999999x450'}
  alert_rule_test:
  - {alertname: MetapilotTenantCertificateEnds, eval_time: 23h, exp_alerts: []}
  - alertname: MetapilotTenantCertificateEnds
    eval_time: 26h
    exp_alerts:
    - exp_labels: {severity: critical, namespace: fleet, name: old}
      exp_annotations:
        summary: A certificate of tenant fleet/old expires in 1d 22h 0m 0s.
        description: >-
          The master-operator has not renewed it. When it expires, the component that uses it can no longer connect.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantcertificateends
- name: MetapilotTenantFeatureNotReady fires only after 30m
  interval: 1m
  input_series:
  - {series: 'metapilot_tenant_feature_not_ready{namespace="fleet", name="a", condition="AddonsReady"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotTenantFeatureNotReady, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotTenantFeatureNotReady
    eval_time: 45m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a, condition: AddonsReady}
      exp_annotations:
        summary: >-
          Tenant fleet/a has AddonsReady=False.
        description: >-
          The control plane may serve while its workers or outside clients are affected. The condition's message has the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantfeaturenotready
- name: MetapilotNodeOperationStalled fires only after 10m
  interval: 1m
  input_series:
  - {series: 'metapilot_node_operation_stalled{namespace="metapilot-system", name="a", reason="NoCapacity"}', values: '1x400'}
  alert_rule_test:
  - {alertname: MetapilotNodeOperationStalled, eval_time: 5m, exp_alerts: []}
  - alertname: MetapilotNodeOperationStalled
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: metapilot-system, name: a, reason: NoCapacity}
      exp_annotations:
        summary: >-
          NodeOperation metapilot-system/a is stalled: NoCapacity.
        description: >-
          Its nodes may stay cordoned and half drained. The Stalled condition has the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationstalled
- name: MetapilotNodeOperationSlow fires only after 6h
  interval: 1m
  input_series:
  - {series: 'metapilot_node_operation_remaining_pods{namespace="metapilot-system", name="a"}', values: '1x400'}
  alert_rule_test:
  - {alertname: MetapilotNodeOperationSlow, eval_time: 5h, exp_alerts: []}
  - alertname: MetapilotNodeOperationSlow
    eval_time: 6h30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: metapilot-system, name: a}
      exp_annotations:
        summary: >-
          NodeOperation metapilot-system/a has been draining for 6 hours.
        description: >-
          It is paused, or waits for a budget, an etcd cluster or a limit. status.plan says what each pod waits for.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationslow
- name: MetapilotTenantOperationSlow fires only after 6h
  interval: 1m
  input_series:
  - {series: 'metapilot_tenant_operation_in_progress{namespace="fleet", name="a", operation="rotation"}', values: '1x400'}
  alert_rule_test:
  - {alertname: MetapilotTenantOperationSlow, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotTenantOperationSlow
    eval_time: 6h30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: fleet, name: a, operation: rotation}
      exp_annotations:
        summary: >-
          The rotation of tenant fleet/a has not finished in 6 hours.
        description: >-
          It is paused or waits for something. The TenantCluster's status shows the phase and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantoperationslow
- name: MetapilotNodeGroupStalled fires only after 15m
  interval: 1m
  input_series:
  - {series: 'metapilot_node_group_stalled{namespace="system", name="general", reason="OverlappingGroups"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotNodeGroupStalled, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotNodeGroupStalled
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: system, name: general, reason: OverlappingGroups}
      exp_annotations:
        summary: NodeGroup general is stalled with the reason OverlappingGroups.
        description: It may not add, remove or repair nodes until the cause in its Stalled condition is fixed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupstalled
- name: MetapilotNodeGroupLacksNodes fires only after 20m
  interval: 1m
  input_series:
  - {series: 'metapilot_node_group_nodes{namespace="system", name="general", state="needed"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotNodeGroupLacksNodes, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotNodeGroupLacksNodes
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: system, name: general, state: needed}
      exp_annotations:
        summary: NodeGroup general lacks nodes.
        description: Control-plane pods, scale-ups or headroom have waited for a node for 20 minutes.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegrouplacksnodes
- name: MetapilotNodeGroupBreakerOpen fires only after 5m
  interval: 1m
  input_series:
  - {series: 'metapilot_node_group_breaker_open{namespace="system", name="general"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotNodeGroupBreakerOpen, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotNodeGroupBreakerOpen
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: system, name: general}
      exp_annotations:
        summary: Many nodes are not Ready, and NodeGroup general repairs none.
        description: So many failures probably have a common cause, such as a zone or network outage.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupbreakeropen
- name: probes of one shard wait, and so do those of unreachable tenants
  interval: 1m
  input_series:
  - {series: 'workqueue_queue_duration_seconds_sum{job="master-operator", name="prober"}', values: '0+100x60'}
  - {series: 'workqueue_queue_duration_seconds_count{job="master-operator", name="prober"}', values: '0+1000x60'}
  - {series: 'workqueue_queue_duration_seconds_sum{job="master-operator", name="prober-slow"}', values: '0+60000x60'}
  - {series: 'workqueue_queue_duration_seconds_count{job="master-operator", name="prober-slow"}', values: '0+1000x60'}
  - {series: 'workqueue_queue_duration_seconds_sum{job="master-operator-shard-a", name="prober"}', values: '0+5000x60'}
  - {series: 'workqueue_queue_duration_seconds_count{job="master-operator-shard-a", name="prober"}', values: '0+1000x60'}
  alert_rule_test:
  - {alertname: MetapilotOperatorProbesDelayed, eval_time: 25m, exp_alerts: []}
  - alertname: MetapilotOperatorProbesDelayed
    eval_time: 50m
    exp_alerts:
    - exp_labels: {severity: warning, job: master-operator-shard-a}
      exp_annotations:
        summary: Probes of master-operator-shard-a wait 5s for their turn.
        description: It has more tenants than its probe rate or CPU allows, so it notices failures later.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorprobesdelayed
- name: healthy shards do not hide one that fails
  interval: 1m
  input_series:
  - {series: 'controller_runtime_reconcile_total{job="master-operator", controller="tenantcluster"}', values: '0+1000x40'}
  - {series: 'controller_runtime_reconcile_errors_total{job="master-operator", controller="tenantcluster"}', values: '0x40'}
  - {series: 'controller_runtime_reconcile_total{job="master-operator-shard-a", controller="tenantcluster"}', values: '0+10x40'}
  - {series: 'controller_runtime_reconcile_errors_total{job="master-operator-shard-a", controller="tenantcluster"}', values: '0+5x40'}
  alert_rule_test:
  - alertname: MetapilotOperatorFailing
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, job: master-operator-shard-a, controller: tenantcluster}
      exp_annotations:
        summary: More than 20% of the reconciles of controller tenantcluster are failing.
        description: The master-operator has had this error rate for 15 minutes. Changes to the affected tenants are delayed.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
