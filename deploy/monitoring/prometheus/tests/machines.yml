rule_files: [../rules/cluster.yml]
evaluation_interval: 1m
group_eval_order: [cloudlicenses-records, cloudlicenses-availability, cloudlicenses-machines, cloudlicenses-upkeep]

tests:
  - name: the reserve is reached, and room is made
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_storage_full{job="cloudlicenses", cluster="a", instance="n1"}', values: 0 0 1 1 1 0}
    alert_rule_test:
      - {alertname: CloudlicensesStorageFull, eval_time: 1m, exp_alerts: []}
      - alertname: CloudlicensesStorageFull
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'n1 refuses writes: its disk is full.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesStorageFull.md
      - {alertname: CloudlicensesStorageFull, eval_time: 5m, exp_alerts: []}

  - name: n1 has little room, n2 loses 1 GiB a minute, and n3 1 kB
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_disk_free_bytes{job="cloudlicenses", cluster="a", instance="n1"}', values: 1073741824x60}
      - {series: 'cloudlicenses_disk_free_bytes{job="cloudlicenses", cluster="a", instance="n2"}', values: 107374182400-1073741824x60}
      - {series: 'cloudlicenses_disk_free_bytes{job="cloudlicenses", cluster="a", instance="n3"}', values: 107374182400-1000x60}
    alert_rule_test:
      - {alertname: CloudlicensesDiskFilling, eval_time: 29m, exp_alerts: []}
      - alertname: CloudlicensesDiskFilling
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'The disk of n1 is filling up: 1GiB are free.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesDiskFilling.md
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n2}
            exp_annotations:
              summary: 'The disk of n2 is filling up: 60GiB are free.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesDiskFilling.md

  - name: n1 writes slowly, and n2 does not
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="0.1"}', values: 0+90x30}
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="0.2"}', values: 0+100x30}
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="+Inf"}', values: 0+100x30}
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="0.1"}', values: 0+100x30}
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="0.2"}', values: 0+100x30}
      - {series: 'cloudlicenses_log_write_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - {alertname: CloudlicensesSlowDisk, eval_time: 9m, exp_alerts: []}
      - alertname: CloudlicensesSlowDisk
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, instance: n1}
            exp_annotations:
              summary: 'One log write in a hundred on n1 takes more than 190ms.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSlowDisk.md

  - name: n1 runs late, and n2 does not
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="0.1"}', values: 0+90x30}
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="0.2"}', values: 0+100x30}
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n1", le="+Inf"}', values: 0+100x30}
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="0.1"}', values: 0+100x30}
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="0.2"}', values: 0+100x30}
      - {series: 'cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses", cluster="a", instance="n2", le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - {alertname: CloudlicensesNodeStarved, eval_time: 9m, exp_alerts: []}
      - alertname: CloudlicensesNodeStarved
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, instance: n1}
            exp_annotations:
              summary: 'n1 lacks processor time: its ticks are up to 190ms late.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeStarved.md

  - name: n1 stays short of processor time, and n2 recovers
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_http_short_of_cpu{job="cloudlicenses", cluster="a", instance="n1"}', values: 0 1 1 1}
      - {series: 'cloudlicenses_http_short_of_cpu{job="cloudlicenses", cluster="a", instance="n2"}', values: 0 1 0 0}
    alert_rule_test:
      - {alertname: CloudlicensesShortOfCPU, eval_time: 1m, exp_alerts: []}
      - alertname: CloudlicensesShortOfCPU
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'n1 is short of processor time: new connections wait, and seats can be lost.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesShortOfCPU.md

  - name: n1 is behind, and n2 slightly ahead
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_clock_offset_seconds{job="cloudlicenses", cluster="a", instance="n1"}', values: -0.4x9}
      - {series: 'cloudlicenses_clock_offset_seconds{job="cloudlicenses", cluster="a", instance="n2"}', values: 0.1x9}
    alert_rule_test:
      - {alertname: CloudlicensesClockOff, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesClockOff
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'The clock of n1 is off by 400ms.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesClockOff.md

  - name: connections grow
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="cloudlicenses", cluster="a", instance="n1"}', values: 300x14 450x15}
      - {series: 'process_max_fds{job="cloudlicenses", cluster="a", instance="n1"}', values: 1000x30}
    alert_rule_test:
      - {alertname: CloudlicensesConnectionsNearLimit, eval_time: 14m, exp_alerts: []}
      - alertname: CloudlicensesConnectionsNearLimit
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, job: cloudlicenses, instance: n1}
            exp_annotations:
              summary: 'n1 has 45% of its files open, and accepts no clients from about 50%.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesConnectionsNearLimit.md
