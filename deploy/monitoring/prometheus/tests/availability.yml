rule_files: [../rules/cluster.yml]
evaluation_interval: 1m
group_eval_order: [cloudlicenses-records, cloudlicenses-availability, cloudlicenses-machines, cloudlicenses-upkeep]

tests:
  - name: no node of one cluster answers, and one of another does
    interval: 1m
    input_series:
      - {series: 'up{job="cloudlicenses", cluster="a", instance="n1"}', values: 0x9}
      - {series: 'up{job="cloudlicenses", cluster="a", instance="n2"}', values: 0x9}
      - {series: 'up{job="cloudlicenses", cluster="b", instance="n1"}', values: 0x9}
      - {series: 'up{job="cloudlicenses", cluster="b", instance="n2"}', values: 1x9}
    alert_rule_test:
      - {alertname: CloudlicensesClusterUnreachable, eval_time: 1m, exp_alerts: []}
      - alertname: CloudlicensesClusterUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations:
              summary: 'Prometheus reaches no node.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesClusterUnreachable.md

  - name: the job has no targets
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 1x9}
    alert_rule_test:
      - alertname: CloudlicensesClusterUnreachable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 'Prometheus reaches no node.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesClusterUnreachable.md

  - name: group 1 loses its leader; that of group 2 is only not scraped
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_leads{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 1 1 0x9}
      - {series: 'cloudlicenses_replica_lag_seconds{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 0 0 30+60x9}
      - {series: 'cloudlicenses_leads{job="cloudlicenses", cluster="a", instance="n1", group="2"}', values: 0x11}
      - {series: 'cloudlicenses_replica_lag_seconds{job="cloudlicenses", cluster="a", instance="n1", group="2"}', values: 0.4x11}
    alert_rule_test:
      - {alertname: CloudlicensesGroupWithoutLeader, eval_time: 2m, exp_alerts: []}
      - alertname: CloudlicensesGroupWithoutLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, group: 1}
            exp_annotations:
              summary: 'Group 1 has no leader.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesGroupWithoutLeader.md

  - name: failures that last, however many health checks succeed
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="a", instance="n1", route="checkout", code="ok"}', values: 0+900x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="a", instance="n1", route="checkout", code="no_leader"}', values: 0+100x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="a", instance="n1", route="health", code="ok"}', values: 0+90000x20}
    alert_rule_test:
      - {alertname: CloudlicensesRequestsFailing, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesRequestsFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations:
              summary: '10% of the requests fail.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesRequestsFailing.md

  - name: a failover (a), refused seats (b), and a few failures at night (c)
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="a", instance="n1", route="checkout", code="ok"}', values: 0+900x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="a", instance="n1", route="checkout", code="no_leader"}', values: 1x5 900x14}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="b", instance="n1", route="checkout", code="ok"}', values: 0+100x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="b", instance="n1", route="checkout", code="license_unavailable"}', values: 0+900x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="c", instance="n1", route="checkout", code="ok"}', values: 0+5x20}
      - {series: 'cloudlicenses_http_requests_total{job="cloudlicenses", cluster="c", instance="n1", route="checkout", code="internal"}', values: 0+1x20}
    alert_rule_test:
      - {alertname: CloudlicensesRequestsFailing, eval_time: 10m, exp_alerts: []}
      - {alertname: CloudlicensesRequestsFailing, eval_time: 11m, exp_alerts: []}
      - {alertname: CloudlicensesRequestsFailing, eval_time: 12m, exp_alerts: []}

  - name: a folder was put back from a copy
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_replicas_differing{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 0 0 0 1x5}
    alert_rule_test:
      - {alertname: CloudlicensesReplicasDiffer, eval_time: 2m, exp_alerts: []}
      - alertname: CloudlicensesReplicasDiffer
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, group: 1}
            exp_annotations:
              summary: 'Replicas of group 1 are from different times.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicasDiffer.md

  - name: n1 stays away, and n2 restarts
    interval: 1m
    input_series:
      - {series: 'up{job="cloudlicenses", cluster="a", instance="n1"}', values: 1 0x9}
      - {series: 'up{job="cloudlicenses", cluster="a", instance="n2"}', values: 1 0 0 1x7}
    alert_rule_test:
      - {alertname: CloudlicensesNodeDown, eval_time: 3m, exp_alerts: []}
      - alertname: CloudlicensesNodeDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'Prometheus does not reach n1.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeDown.md

  - name: a node goes from suspect to dead; in b one has left
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_members{job="cloudlicenses", cluster="a", instance="n1", state="suspect"}', values: 1 0x19}
      - {series: 'cloudlicenses_members{job="cloudlicenses", cluster="a", instance="n1", state="dead"}', values: 0 1x19}
      - {series: 'cloudlicenses_members{job="cloudlicenses", cluster="b", instance="n1", state="left"}', values: 1x20}
    alert_rule_test:
      - {alertname: CloudlicensesMemberMissing, eval_time: 9m, exp_alerts: []}
      - alertname: CloudlicensesMemberMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: 'Some nodes do not hear from others.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMemberMissing.md

  - name: three starts, and then calm
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="cloudlicenses", cluster="a", instance="n1"}', values: 1 2 2 3 3 4x60}
    alert_rule_test:
      - {alertname: CloudlicensesNodeRestarting, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesNodeRestarting
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'n1 has started 3 times in 30 minutes.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeRestarting.md
      - {alertname: CloudlicensesNodeRestarting, eval_time: 40m, exp_alerts: []}

  - name: group 2 halts on n1, which is then restarted
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_replica_halted{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 0x20}
      - {series: 'cloudlicenses_replica_halted{job="cloudlicenses", cluster="a", instance="n1", group="2"}', values: 0x4 1x5 0x9}
    alert_rule_test:
      - {alertname: CloudlicensesReplicaHalted, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesReplicaHalted
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, instance: n1, group: '2'}
            exp_annotations:
              summary: 'Group 2 has halted on n1.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaHalted.md
      - {alertname: CloudlicensesReplicaHalted, eval_time: 15m, exp_alerts: []}

  - name: group 2 is damaged on n1, and its rebuild waits for disk space
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_replica_damaged{job="cloudlicenses", cluster="a", instance="n1", group="2"}', values: 0x4 1x5 0x19}
      - {series: 'cloudlicenses_disk_awaited_bytes{job="cloudlicenses", cluster="a", instance="n1"}', values: 0x10 1048576x19}
    alert_rule_test:
      - alertname: CloudlicensesReplicaDamaged
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, instance: n1, group: '2'}
            exp_annotations:
              summary: 'Group 2 has a damaged file on n1.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaDamaged.md
      - {alertname: CloudlicensesReplicaDamaged, eval_time: 15m, exp_alerts: []}
      - {alertname: CloudlicensesWaitingForSpace, eval_time: 15m, exp_alerts: []}
      - alertname: CloudlicensesWaitingForSpace
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, instance: n1}
            exp_annotations:
              summary: 'Background work of n1 waits for 1MiB of disk space.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesWaitingForSpace.md

  - name: a handler of n1 panics once
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_panics_total{job="cloudlicenses", cluster="a", instance="n1", where="handler"}', values: 0x4 1x40}
      - {series: 'cloudlicenses_panics_total{job="cloudlicenses", cluster="a", instance="n1", where="job"}', values: 0x45}
    alert_rule_test:
      - {alertname: CloudlicensesPanics, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesPanics
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, instance: n1, where: handler}
            exp_annotations:
              summary: 'n1 has recovered from a panic in a handler.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesPanics.md
      - {alertname: CloudlicensesPanics, eval_time: 40m, exp_alerts: []}

  - name: n1 stays behind, and n2 catches up
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_replica_lag_seconds{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 90x9}
      - {series: 'cloudlicenses_replica_lag_seconds{job="cloudlicenses", cluster="a", instance="n2", group="1"}', values: 90 60 0.4x7}
    alert_rule_test:
      - {alertname: CloudlicensesReplicaLagging, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesReplicaLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, instance: n1}
            exp_annotations:
              summary: 'A replica on n1 is 1m 30s behind.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaLagging.md

  - name: two nodes take turns in group 1; group 2 sees a rolling restart
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_elections_won_total{job="cloudlicenses", cluster="a", instance="n1", group="1"}', values: 0+1x30}
      - {series: 'cloudlicenses_elections_won_total{job="cloudlicenses", cluster="a", instance="n2", group="1"}', values: 0+1x30}
      - {series: 'cloudlicenses_elections_won_total{job="cloudlicenses", cluster="a", instance="n1", group="2"}', values: 7 7 0 1 2x26}
      - {series: 'cloudlicenses_elections_won_total{job="cloudlicenses", cluster="a", instance="n2", group="2"}', values: 3 4 4 0 1x26}
    alert_rule_test:
      - {alertname: CloudlicensesLeadersFlapping, eval_time: 5m, exp_alerts: []}
      - alertname: CloudlicensesLeadersFlapping
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, group: 1}
            exp_annotations:
              summary: 'Group 1 keeps electing leaders.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesLeadersFlapping.md

  - name: slow checkouts; in b only exports are slow
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", route="checkout", le="0.25"}', values: 0+90x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", route="checkout", le="0.5"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", route="checkout", le="+Inf"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="checkout", le="0.25"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="checkout", le="0.5"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="checkout", le="+Inf"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="overage_export", le="0.25"}', values: 0+90x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="overage_export", le="0.5"}', values: 0+100x30}
      - {series: 'cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", cluster="b", instance="n1", route="overage_export", le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - {alertname: CloudlicensesSlowCheckouts, eval_time: 9m, exp_alerts: []}
      - alertname: CloudlicensesSlowCheckouts
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: 'One checkout in a hundred takes more than 475ms.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSlowCheckouts.md

  - name: a counter that moves to another leader and back is counted once
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_checkouts_total{job="cloudlicenses", cluster="a", instance="n1", tenant="acme"}', values: 0 60 stale _ 240 300}
      - {series: 'cloudlicenses_checkouts_total{job="cloudlicenses", cluster="a", instance="n2", tenant="acme"}', values: _ _ 120 180 stale}
      - {series: 'cloudlicenses_refusals_total{job="cloudlicenses", cluster="a", instance="n1", tenant="acme"}', values: 0 6 6 stale 24 30}
      - {series: 'cloudlicenses_refusals_total{job="cloudlicenses", cluster="a", instance="n2", tenant="acme"}', values: _ _ 12 18 stale}
    promql_expr_test:
      - expr: round(increase(product:cloudlicenses_checkouts_total:max[5m]))
        eval_time: 5m
        exp_samples: [{labels: '{cluster="a", tenant="acme"}', value: 300}]
      - expr: round(increase(product:cloudlicenses_refusals_total:max[5m]))
        eval_time: 5m
        exp_samples: [{labels: '{cluster="a", tenant="acme"}', value: 30}]
