# How the generator reads api/openapi.yaml.
overlay: 1.0.0
info: {title: Go types of the management API, version: "1"}
actions:
  - description: A newer server may send values that this client does not know, so these are plain strings.
    target: $..['enum','const']
    remove: true
  - description: The descriptions are in the specification.
    target: $.components.schemas..[?@.type || @['$ref']].description
    remove: true
  - description: What can be null is a pointer. In a change, that also tells false, 0 and "" from "leave as it is".
    target: $.components.schemas.*.properties[?@.type[?@ == 'null'] && !@.type[?@ == 'array' || @ == 'object']]
    update: {x-go-type-skip-optional-pointer: false}
  - target: $.components.schemas['TenantPlace','Replica','EnterpriseFee'].properties['move','halt','next']
    update: {x-go-type-skip-optional-pointer: false}
  - description: These replies have members whose 0 or false differs from their absence.
    target: $.components.schemas['SeatRule','User'].properties['seats','level','weekly_mail']
    update: {x-go-type-skip-optional-pointer: false}
  - target: $.components.schemas.SeatTerms.properties['expiry_grace_seconds','revocation_grace_seconds']
    update: {x-go-type-skip-optional-pointer: false}
  - description: These members are optional, but commands print them always.
    target: $.components.schemas['Cluster','Node'].required
    update: [format]
  - target: $.components.schemas.Node.required
    update: [holds_format]
  - description: Money never passes through a float.
    target: $..[?@['x-go-type'] == 'float64']
    update: {x-go-type: json.Number}
  - description: Metadata keeps the spelling of its values.
    target: $.components.schemas['Key','KeyRequest'].properties.metadata
    update: {x-go-type: "map[string]json.RawMessage"}
  - description: These are plain structs.
    target: $.components.schemas['Me','Node']['oneOf','additionalProperties']
    remove: true
  - description: Only tenants' settings are changed by a program.
    target: $.paths['/api/v1/settings'].patch.requestBody.content.*.schema
    update: {$ref: "#/components/schemas/TenantSettingsChange"}
