package platform

// EnterAll enters the licenses of all tenants once.
var EnterAll = enterAll
