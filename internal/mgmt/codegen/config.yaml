# Settings of oapi-codegen. Its own client has a type and a parser for each status of each operation, so client.tmpl
# replaces it.
package: mgmt
output: api_gen.go
generate:
  models: true
  client: true
output-options:
  # Only what a program of this repository calls.
  include-operation-ids: [
    # the cluster
    addGroup, cancelMove, cluster, drain, groupHash, health, history, joinCluster, moveTenant, node, outbox, placement,
    rebalance, rebuildReplica, removeNode, renameRegion, rotateRootKey, rotateSigningKey, showKEKs, traffic, upgradeCluster, useKEK,
    # operators
    adminTokens, createAdminToken, endOperatorSession, logInOperator, operatorsAudit, revokeAdminToken, verifyOperatorsAudit,
    # accounts, for operators
    createTenant, createVendor, limitTenant, listPlans, listTenants, listVendors, operatorDeletesTenant, operatorKeepsTenant,
    inviteTenantOwner, inviteVendorOwner, planFees, resetTenantTotp, resetVendorTotp, revenueShare, rotateTenantDataKey, rotateVendorDataKey, setRevenueShare,
    setTenant, setVendor, showTenant, showVendor, tenantAudit, tenantLeases, tenantLicenses, tenantOverage, tenantUsage,
    verifyAudit,
    setEnterpriseFee, tenantLimits,
    # an account's users and settings
    changeSettings, createWebhook, getSSO, getWebhook, inviteUser, listUsers, listWebhooks, login, loginWays, logout, me,
    removeSSO, removeUser, removeWebhook, rotateWebhook, setPassword, setSSO, settings, updateUser, updateWebhook,
    # tenants
    acceptVendor, blockVendor, generateKey, listKeys, listLinkedVendors, listSeatGroups, listSeatRules, putSeatGroup,
    putSeatRules, restrictKey, revokeKey, rotateKey,
    deleteBudget, deleteSeatGroup, deleteSeatRules, getSeatGroup, getSeatRules, listBudgets, putBudget,
    changeNamedUsers, getNamedUsers,
    # vendors
    amendLicense, changeProduct, createProduct, generateLicense, getLicense, listCustomers, listLicenses, product, products,
    provisionLicense, resumeLicense, revokeLicense, searchCustomers, suspendLicense, updateCustomer,
  ]
  name-normalizer: ToCamelCaseWithInitialisms
  additional-initialisms: [CRM, SSO, TOTP, KEK, MTLS, CN, SAN]
  resolve-type-name-collisions: true
  prefer-skip-optional-pointer: true
  struct-tags:
    tags: [{name: json, template: "{{.FieldName}}{{if .IsOptional}},omitzero{{end}}"}]
  type-mapping:
    integer:
      default: {type: int64}
      formats: {int32: {type: int64}}
    number:
      default: {type: json.Number}
    string:
      formats: {date: {type: string}, date-time: {type: string}, email: {type: string}, uuid: {type: string}}
  overlay:
    path: codegen/overlay.yaml
  user-templates:
    imports.tmpl: codegen/imports.tmpl
    client.tmpl: codegen/client.tmpl
    client-with-responses.tmpl: &nothing |
      {{/* An empty template would not replace the built-in one. */}}
      {{""}}
    param-types.tmpl: *nothing
    request-bodies.tmpl: *nothing
