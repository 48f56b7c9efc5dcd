# Rules for a vendor or a customer, on what GET /api/v1/metrics of its host reports.
groups:
  - name: cloudlicenses-products
    rules:
      - alert: CloudlicensesMetricsUnreachable
        expr: up{job=~"cloudlicenses-(vendor|customer).*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus gets no metrics from {{ $labels.instance }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMetricsUnreachable.md

      - alert: CloudlicensesSeatsRefused
        expr: sum by (job, tenant, vendor, product) (increase(cloudlicenses_refusals_total{job=~"cloudlicenses-(vendor|customer).*", reason="no_seat"}[15m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Checkouts of {{ $labels.product }} at {{ $labels.tenant }} found no seat.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSeatsRefused.md

      # Leases may outlive their license, which then has no seats.
      - alert: CloudlicensesSeatsNearlyGone
        expr: |
          sum by (job, tenant, vendor, product) (cloudlicenses_seats_in_use{job=~"cloudlicenses-(vendor|customer).*"})
          / (sum by (job, tenant, vendor, product) (cloudlicenses_seats{job=~"cloudlicenses-(vendor|customer).*"}) > 0) >= 0.9
        for: 15m
        labels: {severity: info}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the seats of {{ $labels.product }} at {{ $labels.tenant }} are in use.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSeatsNearlyGone.md

      - alert: CloudlicensesOverageInUse
        expr: sum by (job, tenant, vendor, product) (cloudlicenses_seats_in_use{job=~"cloudlicenses-(vendor|customer).*", type="overage"}) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.product }} at {{ $labels.tenant }} has been in overage for an hour, now by {{ $value }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesOverageInUse.md

      - alert: CloudlicensesLicensesEnd
        expr: max by (job, tenant, vendor, product) (cloudlicenses_licenses_end_timestamp_seconds{job=~"cloudlicenses-(vendor|customer).*"}) - time() < 30 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The licenses of {{ $labels.product }} at {{ $labels.tenant }} end in {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesLicensesEnd.md
