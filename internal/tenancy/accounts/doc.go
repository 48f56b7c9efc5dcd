// Package accounts logs people and programs in: the users of tenants and vendors with their
// sessions, passwords and second factors, single sign-on, API keys, and operators. A tenant's group
// or, for a vendor, its account's group keeps what belongs to it, and the directory the operators'
// tokens. The package must not depend on HTTP.
package accounts
