groups:
- name: master-operator
  rules:
  - alert: MetapilotOperatorDown
    expr: absent(controller_runtime_reconcile_total{controller="tenantcluster"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: The master-operator is down or not being scraped.
      description: >-
        No master-operator metrics for 5 minutes. While it is down, tenants keep running but are not repaired or
        resized, and certificates are not renewed.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatordown
  - alert: MetapilotOperatorFailing
    expr: >-
      sum by (job, controller) (rate(controller_runtime_reconcile_errors_total[10m])
      and on (job, instance) controller_runtime_reconcile_total{controller="tenantcluster"})
      > 0.2 * sum by (job, controller) (rate(controller_runtime_reconcile_total[10m]))
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: More than 20% of the reconciles of controller {{ $labels.controller }} are failing.
      description: >-
        The master-operator has had this error rate for 15 minutes. Changes to the affected tenants are delayed.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
  - alert: MetapilotOperatorProbesDelayed
    expr: >-
      sum by (job) (rate(workqueue_queue_duration_seconds_sum{name="prober"}[10m]))
      / sum by (job) (rate(workqueue_queue_duration_seconds_count{name="prober"}[10m])) > 3
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: Probes of {{ $labels.job }} wait {{ $value | humanizeDuration }} for their turn.
      description: It has more tenants than its probe rate or CPU allows, so it notices failures later.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorprobesdelayed
  - alert: MetapilotTenantNotReady
    expr: metapilot_tenant_ready == 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} is not usable.
      description: >-
        Its control plane has failed health checks for 10 minutes. Run metapilot -n {{ $labels.namespace }} status
        {{ $labels.name }} for the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotready
  - alert: MetapilotTenantCertificateEnds
    expr: metapilot_tenant_certificate_not_after_timestamp_seconds - time() < 2 * 86400
    for: 1h
    labels:
      severity: critical
    annotations:
      summary: >-
        A certificate of tenant {{ $labels.namespace }}/{{ $labels.name }} expires in {{ $value | humanizeDuration }}.
      description: >-
        The master-operator has not renewed it. When it expires, the component that uses it can no longer connect.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantcertificateends
  - alert: MetapilotTenantFeatureNotReady
    expr: metapilot_tenant_feature_not_ready == 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: >-
        Tenant {{ $labels.namespace }}/{{ $labels.name }} has {{ $labels.condition }}=False.
      description: >-
        The control plane may serve while its workers or outside clients are affected. The condition's message has the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantfeaturenotready
  - alert: MetapilotNodeOperationStalled
    expr: metapilot_node_operation_stalled == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: >-
        NodeOperation {{ $labels.namespace }}/{{ $labels.name }} is stalled: {{ $labels.reason }}.
      description: >-
        Its nodes may stay cordoned and half drained. The Stalled condition has the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationstalled
  - alert: MetapilotNodeOperationSlow
    expr: metapilot_node_operation_remaining_pods > 0
    for: 6h
    labels:
      severity: warning
    annotations:
      summary: >-
        NodeOperation {{ $labels.namespace }}/{{ $labels.name }} has been draining for 6 hours.
      description: >-
        It is paused, or waits for a budget, an etcd cluster or a limit. status.plan says what each pod waits for.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodeoperationslow
  - alert: MetapilotTenantOperationSlow
    expr: metapilot_tenant_operation_in_progress == 1
    for: 6h
    labels:
      severity: warning
    annotations:
      summary: >-
        The {{ $labels.operation }} of tenant {{ $labels.namespace }}/{{ $labels.name }} has not finished in 6 hours.
      description: >-
        It is paused or waits for something. The TenantCluster's status shows the phase and the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantoperationslow
  - alert: MetapilotNodeGroupStalled
    expr: metapilot_node_group_stalled{reason!="BreakerOpen"} == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: NodeGroup {{ $labels.name }} is stalled with the reason {{ $labels.reason }}.
      description: It may not add, remove or repair nodes until the cause in its Stalled condition is fixed.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupstalled
  - alert: MetapilotNodeGroupLacksNodes
    expr: metapilot_node_group_nodes{state="needed"} > 0
    for: 20m
    labels:
      severity: warning
    annotations:
      summary: NodeGroup {{ $labels.name }} lacks nodes.
      description: Control-plane pods, scale-ups or headroom have waited for a node for 20 minutes.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegrouplacksnodes
  - alert: MetapilotNodeGroupBreakerOpen
    expr: metapilot_node_group_breaker_open == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: Many nodes are not Ready, and NodeGroup {{ $labels.name }} repairs none.
      description: So many failures probably have a common cause, such as a zone or network outage.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotnodegroupbreakeropen
  # A new endpoint gets ten more minutes, for its load balancer and DNS record.
  - alert: MetapilotTenantEndpointDown
    expr: >-
      metapilot_tenant_safeguard_failing{reason="EndpointUnreachable"} == 1
      or (metapilot_tenant_safeguard_failing{reason="NeverReached"} == 1
      and on (namespace, name) metapilot_tenant_safeguard_failing{reason="NeverReached"} offset 10m)
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} cannot be reached at its endpoint.
      description: Its API servers work, but workers and users are cut off. The condition EndpointReachable has the address and the cause.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantendpointdown
  - alert: MetapilotTenantSafeguardFailing
    expr: metapilot_tenant_safeguard_failing{reason!="EndpointUnreachable"} == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} has {{ $labels.condition }}=False ({{ $labels.reason }}).
      description: Something that its spec relies on is missing. The condition's message has the cause and the remedy.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantsafeguardfailing
