groups:
- name: kvass
  rules:
  - alert: KvassNoLeader
    expr: >-
      sum(metapilot_kvass_leader) == 0
      or absent(metapilot_kvass_leader)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: No coordinator of kvass leads. Shards scrape on, and new targets wait.
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassnoleader
  - alert: KvassTargetsUncovered
    expr: >-
      metapilot_kvass_targets{stage="uncovered"} > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: 'Targets that no shard scrapes: {{ $value }}.'
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsuncovered
  - alert: KvassTargetsNotConfirmed
    expr: >-
      sum by (instance) (metapilot_kvass_targets{stage=~"planned|ordered"}) > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: 'Targets that their shards have not scraped yet: {{ $value }}.'
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvasstargetsnotconfirmed
  - alert: KvassShardsLost
    expr: >-
      metapilot_kvass_shards{state="lost"} > 0
      and on (instance) metapilot_kvass_leader == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'Shards that do not answer: {{ $value }}. Others scrape their targets.'
      runbook_url: https://github.com/metapilot/metapilot/blob/main/docs/operations/runbooks.md#kvassshardslost
