package platform

// ResumeLicensesNow finishes the unfinished sagas of licenses, for tests that use package api too.
var ResumeLicensesNow = resume

// EnterAll enters the licenses of all tenants once.
var EnterAll = enterAll
