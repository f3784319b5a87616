groups:
- name: master-operator
  rules:
  - alert: MetapilotOperatorDown
    expr: absent(controller_runtime_reconcile_total{controller="tenantcluster"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No master-operator is scraped. Tenants run on, and nothing mends them.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatordown
  - alert: MetapilotOperatorFailing
    expr: >-
      sum by (controller) (rate(controller_runtime_reconcile_errors_total{controller=~"tenantcluster(-size)?"}[10m]))
      > 0.2 * sum by (controller) (rate(controller_runtime_reconcile_total{controller=~"tenantcluster(-size)?"}[10m]))
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: More than a fifth of what the master-operator does for {{ $labels.controller }} fails.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotoperatorfailing
  - alert: MetapilotTenantNotReady
    expr: metapilot_tenant_ready == 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Tenant {{ $labels.namespace }}/{{ $labels.name }} cannot be used.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantnotready
  - alert: MetapilotTenantCertificateEnds
    expr: metapilot_tenant_certificate_not_after_timestamp_seconds - time() < 2 * 86400
    for: 1h
    labels:
      severity: critical
    annotations:
      summary: A certificate of tenant {{ $labels.namespace }}/{{ $labels.name }} ends in {{ $value | humanizeDuration }}.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilottenantcertificateends
