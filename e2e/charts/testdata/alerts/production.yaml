rule_files:
- ../../../../charts/metapilot/alerts/master-operator.yaml
- ../../../../charts/metapilot/alerts/etcd.yaml
evaluation_interval: 1m
tests:
- interval: 1m
  input_series:
  - series: 'metapilot_tenant_safeguard_failing{namespace="prod", name="shop", condition="EndpointReachable", reason="EndpointUnreachable"}'
    values: 1x70
  alert_rule_test:
  - {alertname: MetapilotTenantEndpointDown, eval_time: 1m, exp_alerts: []}
  - alertname: MetapilotTenantEndpointDown
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: prod, name: shop, condition: EndpointReachable, reason: EndpointUnreachable}
      exp_annotations:
        summary: Tenant prod/shop cannot be reached at its endpoint.
        description: Its API servers work, but workers and users are cut off. The condition EndpointReachable has the address and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantendpointdown
- interval: 1m
  input_series:
  - series: 'metapilot_tenant_safeguard_failing{namespace="prod", name="shop", condition="EndpointReachable", reason="NeverReached"}'
    values: 1x70
  alert_rule_test:
  - {alertname: MetapilotTenantEndpointDown, eval_time: 11m, exp_alerts: []}
  - alertname: MetapilotTenantEndpointDown
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: prod, name: shop, condition: EndpointReachable, reason: NeverReached}
      exp_annotations:
        summary: Tenant prod/shop cannot be reached at its endpoint.
        description: Its API servers work, but workers and users are cut off. The condition EndpointReachable has the address and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantendpointdown
- interval: 1m
  input_series:
  - series: 'metapilot_tenant_safeguard_failing{namespace="prod", name="shop", condition="NetworkPolicyEnforced", reason="NotEnforced"}'
    values: 1x70
  alert_rule_test:
  - {alertname: MetapilotTenantSafeguardFailing, eval_time: 4m, exp_alerts: []}
  - alertname: MetapilotTenantSafeguardFailing
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: prod, name: shop, condition: NetworkPolicyEnforced, reason: NotEnforced}
      exp_annotations:
        summary: Tenant prod/shop has NetworkPolicyEnforced=False (NotEnforced).
        description: Something that its spec relies on is missing. The condition's message has the cause and the remedy.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantsafeguardfailing
- interval: 1m
  input_series:
  - series: 'metapilot_etcd_backup_history_lost{namespace="prod", name="shop", cluster="shop"}'
    values: 1x70
  alert_rule_test:
  - {alertname: MetapilotEtcdBackupHistoryLost, eval_time: 1m, exp_alerts: []}
  - alertname: MetapilotEtcdBackupHistoryLost
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: prod, name: shop, cluster: shop}
      exp_annotations:
        summary: EtcdBackup prod/shop can restore less than its retention keeps.
        description: Objects were deleted from the storage, or a key was replaced. The condition HistoryIntact has the range and the cause.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdbackuphistorylost
- interval: 1m
  input_series:
  - series: 'metapilot_etcd_cluster_quorum_spread{namespace="prod", name="shop"}'
    values: 0x70
  alert_rule_test:
  - {alertname: MetapilotEtcdNotSpread, eval_time: 14m, exp_alerts: []}
  - alertname: MetapilotEtcdNotSpread
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: prod, name: shop}
      exp_annotations:
        summary: EtcdCluster prod/shop would lose its quorum with one node or zone.
        description: The condition QuorumSpread names the members that share it.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdnotspread
