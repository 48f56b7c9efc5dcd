extends: [spectral:oas]
rules:
  # Every operation has a summary, and a description where there is more to say.
  operation-description: off
  # Whom to ask depends on who runs the cluster.
  info-contact: off
  # TenantSettings says what Settings holds on a tenant's host; no operation names it.
  oas3-unused-component: off
