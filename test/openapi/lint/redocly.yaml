extends: [recommended-strict]
telemetry: off
rules:
  # Refusals of every status are one `default` response, a Problem.
  operation-4xx-response: off
  info-license: off
  # TenantSettings says what Settings holds on a tenant's host; no operation names it.
  no-unused-components: off
