// Package platform runs the business of a licensing platform: tenants and vendors sign up, change
// and leave, and vendors' licenses reach their tenants. What takes several groups is a saga, which
// the directory's leader finishes if a node is lost on the way. It must not depend on HTTP.
package platform
