rule_files: [../rules/products.yml]
evaluation_interval: 1m

tests:
  - name: the host does not answer; nodes are the operators' concern
    interval: 1m
    input_series:
      - {series: 'up{job="cloudlicenses-vendor", instance="vendors.example.com"}', values: 1 0x9}
      - {series: 'up{job="cloudlicenses", cluster="a", instance="n1"}', values: 0x10}
    alert_rule_test:
      - {alertname: CloudlicensesMetricsUnreachable, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesMetricsUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: cloudlicenses-vendor, instance: vendors.example.com}
            exp_annotations:
              summary: 'Prometheus gets no metrics from vendors.example.com.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMetricsUnreachable.md

  - name: cad is refused once; cam has a new month, and refusals of another kind
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_refusals_total{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cad", reason="no_seat"}', values: 3x4 4x30}
      - {series: 'cloudlicenses_refusals_total{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cam", reason="no_seat"}', values: 9x4 0x30}
      - {series: 'cloudlicenses_refusals_total{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cam", reason="other"}', values: 0+1x35}
    alert_rule_test:
      - {alertname: CloudlicensesSeatsRefused, eval_time: 4m, exp_alerts: []}
      - alertname: CloudlicensesSeatsRefused
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: cloudlicenses-customer, tenant: acme, vendor: v, product: cad}
            exp_annotations:
              summary: 'Checkouts of cad at acme found no seat.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSeatsRefused.md
      - {alertname: CloudlicensesSeatsRefused, eval_time: 25m, exp_alerts: []}

  - name: cad fills up; the license of cam has ended with a lease left
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_seats{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cad"}', values: 20x40}
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cad", type="commit"}', values: 5x40}
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cad", type="overage"}', values: 12x19 14x20}
      - {series: 'cloudlicenses_seats{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cam"}', values: 0x40}
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cam", type="commit"}', values: 1x40}
    alert_rule_test:
      - {alertname: CloudlicensesSeatsNearlyGone, eval_time: 19m, exp_alerts: []}
      - alertname: CloudlicensesSeatsNearlyGone
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: info, job: cloudlicenses-customer, tenant: acme, vendor: v, product: cad}
            exp_annotations:
              summary: '95% of the seats of cad at acme are in use.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSeatsNearlyGone.md

  - name: cad stays in overage, and cam has a peak
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-vendor", tenant="acme", vendor="v", product="cad", type="overage"}', values: 2x70}
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-vendor", tenant="acme", vendor="v", product="cam", type="overage"}', values: 2x20 0x50}
      - {series: 'cloudlicenses_seats_in_use{job="cloudlicenses-vendor", tenant="acme", vendor="v", product="cam", type="commit"}', values: 5x70}
    alert_rule_test:
      - {alertname: CloudlicensesOverageInUse, eval_time: 59m, exp_alerts: []}
      - alertname: CloudlicensesOverageInUse
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: info, job: cloudlicenses-vendor, tenant: acme, vendor: v, product: cad}
            exp_annotations:
              summary: 'cad at acme has been in overage for an hour, now by 2.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesOverageInUse.md

  - name: cad comes within 30 days of its end after half an hour, and is then renewed; cam has no end
    interval: 1m
    input_series:
      - {series: 'cloudlicenses_licenses_end_timestamp_seconds{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cad"}', values: 2593800x60 34129800x10}
      - {series: 'cloudlicenses_licenses_end_timestamp_seconds{job="cloudlicenses-customer", tenant="acme", vendor="v", product="cam"}', values: +Inf+0x70}
    alert_rule_test:
      - {alertname: CloudlicensesLicensesEnd, eval_time: 44m, exp_alerts: []}
      - alertname: CloudlicensesLicensesEnd
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: cloudlicenses-customer, tenant: acme, vendor: v, product: cad}
            exp_annotations:
              summary: 'The licenses of cad at acme end in 29d 23h 30m 0s.'
              runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesLicensesEnd.md
      - {alertname: CloudlicensesLicensesEnd, eval_time: 62m, exp_alerts: []}
