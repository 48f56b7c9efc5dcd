package: api
output: api/api.go
generate:
  models: true
  client: true
compatibility:
  # Or a constant's name changes when another enum gets the same value.
  always-prefix-enum-values: true
