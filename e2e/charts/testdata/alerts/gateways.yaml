rule_files: [../../../../charts/metapilot/alerts/gateways.yaml]
evaluation_interval: 1m
tests:
- name: MetapilotAPIGatewayRulesInvalid fires only after 15m
  interval: 1m
  input_series:
  - {series: 'metapilot_api_gateway_rule_errors{namespace="tc-a"}', values: '1x60'}
  alert_rule_test:
  - {alertname: MetapilotAPIGatewayRulesInvalid, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotAPIGatewayRulesInvalid
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: tc-a}
      exp_annotations:
        summary: >-
          The API gateway in namespace tc-a cannot load some rules.
        description: >-
          The last valid rules stay in force. The gateway's log names the error.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotapigatewayrulesinvalid
- name: MetapilotEtcdGatewayRulesInvalid fires only after 15m
  interval: 1m
  input_series:
  - {series: 'metapilot_etcd_gateway_config_valid{namespace="tc-a"}', values: '0x60'}
  alert_rule_test:
  - {alertname: MetapilotEtcdGatewayRulesInvalid, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotEtcdGatewayRulesInvalid
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: tc-a}
      exp_annotations:
        summary: >-
          An etcd gateway in namespace tc-a cannot load its rules.
        description: >-
          The last valid rules stay in force. The gateway's log names the error.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrulesinvalid
- name: MetapilotEtcdGatewayRejecting fires only after 15m
  interval: 1m
  input_series:
  - {series: 'metapilot_etcd_gateway_qos_requests_total{namespace="tc-a", rule="events", result="rejected"}', values: '0+120x60'}
  alert_rule_test:
  - {alertname: MetapilotEtcdGatewayRejecting, eval_time: 10m, exp_alerts: []}
  - alertname: MetapilotEtcdGatewayRejecting
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: tc-a, rule: events}
      exp_annotations:
        summary: >-
          Rule events of the etcd gateway in namespace tc-a rejects requests.
        description: >-
          It has rejected more than one request per second for 15 minutes. Find the client, or raise the limit.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayrejecting
- name: MetapilotEtcdGatewayFenced ignores a short pause
  interval: 1m
  input_series:
  - {series: 'metapilot_etcd_gateway_fenced_writes{namespace="tc-a"}', values: '0 3 0 0 5x10'}
  alert_rule_test:
  - {alertname: MetapilotEtcdGatewayFenced, eval_time: 3m, exp_alerts: []}
  - alertname: MetapilotEtcdGatewayFenced
    eval_time: 8m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: tc-a}
      exp_annotations:
        summary: >-
          The etcd gateway in namespace tc-a holds writes at a fence.
        description: >-
          A migration has paused its clients for over a minute. Check that the master-operator runs.
        runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#metapilotetcdgatewayfenced
