# Rules for the operators of a cluster. `critical` wakes somebody; `warning` can wait for the morning.
groups:
  - name: cloudlicenses-records
    rules:
      # A product's counter is reported by whichever node leads its group. Rates of the nodes' own series
      # would count twice what happened while a node was not the leader, so they are joined first.
      - record: product:cloudlicenses_checkouts_total:max
        expr: max by (cluster, tenant, vendor, product, type) (cloudlicenses_checkouts_total{job="cloudlicenses"})

      - record: product:cloudlicenses_refusals_total:max
        expr: max by (cluster, tenant, vendor, product, reason) (cloudlicenses_refusals_total{job="cloudlicenses"})

      # Without the checks of load balancers, which would dilute the share of failures.
      - record: cluster:cloudlicenses_http_requests:rate5m
        expr: sum by (cluster) (rate(cloudlicenses_http_requests_total{job="cloudlicenses", route!~"health|welcome"}[5m]))

      # The codes with status 5xx. They have no series until they have happened.
      - record: cluster:cloudlicenses_http_failures:rate5m
        expr: |
          sum by (cluster) (rate(cloudlicenses_http_requests_total{job="cloudlicenses", route!~"health|welcome",
            code=~"internal|no_leader|overloaded|tenant_moving|storage_full|not_caught_up|outcome_unknown"}[5m]))
          or 0 * cluster:cloudlicenses_http_requests:rate5m

      # A node forgets its backups at a restart, hence the look back. A group without any counts as
      # backed up in 1970.
      - record: cluster:cloudlicenses_backup_age_seconds:max
        expr: |
          time() - min by (cluster) (
            max by (cluster, group) (max_over_time(cloudlicenses_backup_timestamp_seconds{job="cloudlicenses"}[2d]))
            or 0 * max by (cluster, group) (cloudlicenses_leads{job="cloudlicenses"})
          )

  - name: cloudlicenses-availability
    rules:
      # The vector stands in where the job has no target at all.
      - alert: CloudlicensesClusterUnreachable
        expr: (max by (cluster) (up{job="cloudlicenses"}) or on () vector(0)) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus reaches no node.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesClusterUnreachable.md

      # Followers that are up to date have a leader, even if Prometheus does not reach it.
      - alert: CloudlicensesGroupWithoutLeader
        expr: |
          max by (cluster, group) (cloudlicenses_leads{job="cloudlicenses"}) == 0
          and min by (cluster, group) (cloudlicenses_replica_lag_seconds{job="cloudlicenses"}) > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} has no leader.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesGroupWithoutLeader.md

      # A failover's burst leaves the window before the five minutes are over.
      - alert: CloudlicensesRequestsFailing
        expr: |
          cluster:cloudlicenses_http_failures:rate5m / cluster:cloudlicenses_http_requests:rate5m > 0.02
          and cluster:cloudlicenses_http_failures:rate5m * 300 > 10
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests fail.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesRequestsFailing.md

      - alert: CloudlicensesReplicasDiffer
        expr: max by (cluster, group) (cloudlicenses_replicas_differing{job="cloudlicenses"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Replicas of group {{ $labels.group }} are from different times.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicasDiffer.md

      - alert: CloudlicensesNodeDown
        expr: up{job="cloudlicenses"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus does not reach {{ $labels.instance }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeDown.md

      - alert: CloudlicensesMemberMissing
        expr: max by (cluster) (sum by (cluster, instance) (cloudlicenses_members{job="cloudlicenses", state=~"suspect|dead"})) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Some nodes do not hear from others.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMemberMissing.md

      - alert: CloudlicensesNodeRestarting
        expr: changes(process_start_time_seconds{job="cloudlicenses"}[30m]) > 2
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has started {{ $value }} times in 30 minutes.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeRestarting.md

      - alert: CloudlicensesReplicaHalted
        expr: max by (cluster, instance, group) (cloudlicenses_replica_halted{job="cloudlicenses"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} has halted on {{ $labels.instance }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaHalted.md

      - alert: CloudlicensesReplicaDamaged
        expr: max by (cluster, instance, group) (cloudlicenses_replica_damaged{job="cloudlicenses"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} has a damaged file on {{ $labels.instance }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaDamaged.md

      - alert: CloudlicensesPanics
        expr: sum by (cluster, instance, where) (increase(cloudlicenses_panics_total{job="cloudlicenses"}[30m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has recovered from a panic in a {{ $labels.where }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesPanics.md

      - alert: CloudlicensesReplicaLagging
        expr: max by (cluster, instance) (cloudlicenses_replica_lag_seconds{job="cloudlicenses"}) > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A replica on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesReplicaLagging.md

      # A rolling restart takes a few elections.
      - alert: CloudlicensesLeadersFlapping
        expr: sum by (cluster, group) (increase(cloudlicenses_elections_won_total{job="cloudlicenses"}[15m])) > 8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} keeps electing leaders.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesLeadersFlapping.md

      - alert: CloudlicensesSlowCheckouts
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, le) (rate(cloudlicenses_http_request_seconds_bucket{job="cloudlicenses", route=~"checkout|batch"}[5m]))
          ) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One checkout in a hundred takes more than {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSlowCheckouts.md

      - alert: CloudlicensesVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (cloudlicenses_build_info{job="cloudlicenses"})) > 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: 'The nodes run {{ $value }} different releases.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesVersionsDiffer.md

  - name: cloudlicenses-machines
    rules:
      - alert: CloudlicensesStorageFull
        expr: cloudlicenses_storage_full{job="cloudlicenses"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses writes: its disk is full.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesStorageFull.md

      - alert: CloudlicensesWaitingForSpace
        expr: max by (cluster, instance) (cloudlicenses_disk_awaited_bytes{job="cloudlicenses"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Background work of {{ $labels.instance }} waits for {{ $value | humanize1024 }}B of disk space.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesWaitingForSpace.md

      - alert: CloudlicensesDiskFilling
        expr: |
          cloudlicenses_disk_free_bytes{job="cloudlicenses"} < 2 * 1024 ^ 3
          or (
            cloudlicenses_disk_free_bytes{job="cloudlicenses"}
            and predict_linear(cloudlicenses_disk_free_bytes{job="cloudlicenses"}[6h], 86400) < 0
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is filling up: {{ $value | humanize1024 }}B are free.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesDiskFilling.md

      - alert: CloudlicensesSlowDisk
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, instance, le) (rate(cloudlicenses_log_write_seconds_bucket{job="cloudlicenses"}[5m]))
          ) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One log write in a hundred on {{ $labels.instance }} takes more than {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesSlowDisk.md

      - alert: CloudlicensesNodeStarved
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, instance, le) (rate(cloudlicenses_tick_late_seconds_bucket{job="cloudlicenses"}[5m]))
          ) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} lacks processor time: its ticks are up to {{ $value | humanizeDuration }} late.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesNodeStarved.md

      # The node sets this after a minute, and by default a lease lasts for five.
      - alert: CloudlicensesShortOfCPU
        expr: cloudlicenses_http_short_of_cpu{job="cloudlicenses"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is short of processor time: new connections wait, and seats can be lost.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesShortOfCPU.md

      # From 0.5 s on, the node leads nothing.
      - alert: CloudlicensesClockOff
        expr: abs(cloudlicenses_clock_offset_seconds{job="cloudlicenses"}) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesClockOff.md

      # The public address accepts half as many connections as the process may have files.
      - alert: CloudlicensesConnectionsNearLimit
        expr: process_open_fds{job="cloudlicenses"} / process_max_fds{job="cloudlicenses"} > 0.4
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of its files open, and accepts no clients from about 50%.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesConnectionsNearLimit.md

  - name: cloudlicenses-upkeep
    rules:
      # Not 30 days, which is when tools such as certbot renew.
      - alert: CloudlicensesCertificateExpiring
        expr: cloudlicenses_certificate_expires_seconds{job="cloudlicenses"} < 21 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate "{{ $labels.certificate }}" of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesCertificateExpiring.md

      - alert: CloudlicensesCertificateExpiring
        expr: cloudlicenses_certificate_expires_seconds{job="cloudlicenses"} < 3 * 86400
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'The certificate "{{ $labels.certificate }}" of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesCertificateExpiring.md

      - alert: CloudlicensesPublicCertificateExpiring
        expr: min by (cluster) (cloudlicenses_certificate_expiry_timestamp_seconds{job="cloudlicenses"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A public certificate {{ if gt $value 0.0 }}was not renewed and expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesPublicCertificateExpiring.md

      - alert: CloudlicensesPublicCertificateExpiring
        expr: min by (cluster) (cloudlicenses_certificate_expiry_timestamp_seconds{job="cloudlicenses"}) - time() < 3 * 86400
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'A public certificate {{ if gt $value 0.0 }}was not renewed and expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesPublicCertificateExpiring.md

      - alert: CloudlicensesBackupTooOld
        expr: cluster:cloudlicenses_backup_age_seconds:max > 25 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'A group has had no backup for more than a day.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesBackupTooOld.md

      - alert: CloudlicensesMailNotConfigured
        expr: cloudlicenses_mail_configured{job="cloudlicenses"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has no mail server.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMailNotConfigured.md

      # The age of the oldest delivery would not do: one customer's broken webhook keeps it high for days.
      - alert: CloudlicensesMailNotLeaving
        expr: |
          sum by (cluster) (increase(cloudlicenses_outbox_attempts_total{job="cloudlicenses", type="mail", result="retry"}[1h])) > 4
          and sum by (cluster) (increase(cloudlicenses_outbox_attempts_total{job="cloudlicenses", type="mail", result="delivered"}[1h])) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Mails are tried again and again, and none has left for an hour.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesMailNotLeaving.md

      - alert: CloudlicensesDeliveriesPilingUp
        expr: sum by (cluster, type) (max by (cluster, group, type) (cloudlicenses_outbox_pending{job="cloudlicenses"})) > 1000
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} deliveries of type {{ $labels.type }} are waiting.'
          runbook_url: https://github.com/cloudlicenses/cloudlicenses/blob/main/docs/runbooks/CloudlicensesDeliveriesPilingUp.md
