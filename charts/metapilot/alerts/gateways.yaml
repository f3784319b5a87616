groups:
- name: gateways
  rules:
  - alert: MetapilotAPIGatewayRulesInvalid
    expr: max by (namespace) (metapilot_api_gateway_rule_errors) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        The API gateway in namespace {{ $labels.namespace }} cannot load some rules.
      description: >-
        The last valid rules stay in force. The gateway's log names the error.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotapigatewayrulesinvalid
  - alert: MetapilotEtcdGatewayRulesInvalid
    expr: min by (namespace) (metapilot_etcd_gateway_config_valid) == 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        An etcd gateway in namespace {{ $labels.namespace }} cannot load its rules.
      description: >-
        The last valid rules stay in force. The gateway's log names the error.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrulesinvalid
  - alert: MetapilotEtcdGatewayRejecting
    expr: >-
      sum by (namespace, rule) (rate(metapilot_etcd_gateway_qos_requests_total{result="rejected"}[5m])) > 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: >-
        Rule {{ $labels.rule }} of the etcd gateway in namespace {{ $labels.namespace }} rejects requests.
      description: >-
        It has rejected more than one request per second for 15 minutes. Find the client, or raise the limit.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrejecting
  - alert: MetapilotEtcdGatewayFenced
    expr: sum by (namespace) (metapilot_etcd_gateway_fenced_writes) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: >-
        The etcd gateway in namespace {{ $labels.namespace }} holds writes at a fence.
      description: >-
        A migration has paused its clients for over a minute. Check that the master-operator runs.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayfenced
