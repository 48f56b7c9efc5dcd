# promtail, started with -config.expand-env=true: sends the log of the node on this machine to Loki 3
# at LOKI_URL, such as https://loki.example.com/loki/api/v1/push. See docs/operators/collect-logs.md.
server:
  disable: true

positions:
  filename: /var/lib/promtail/positions.yaml

clients:
  - url: ${LOKI_URL}

scrape_configs:
  - job_name: cloudlicenses
    journal:
      matches: _SYSTEMD_UNIT=cloudlicenses.service
      labels:
        service_name: cloudlicenses
    pipeline_stages:
      # A line that is not JSON, such as a crash's stack, passes as it is.
      - json:
          expressions:
            time: time
            level: level
            node: node
            tenant: tenant
            request_id: request_id
            trace_id: trace_id
      - timestamp:
          source: time
          format: RFC3339Nano
          action_on_failure: skip
      # Each combination of labels is a stream, so only what has few values is one.
      - labels:
          level:
          node:
      - structured_metadata:
          tenant:
          request_id:
          trace_id:
