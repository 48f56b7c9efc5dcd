// Package openid asks OpenID providers who somebody is, for the users of tenants and for operators.
package openid
