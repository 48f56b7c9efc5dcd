// Package tenant implements the tenant machine, which holds the tenants of one Raft group. This package
// has what a checkout touches: licenses and their pools, leases, queues, API keys, usage and overage. Users,
// invoices, delivery, audit logs and alerts are parts in packages of their own, see parts.go.
//
// Its messages are defined in package license.
//
// There is one file per family of operations. Memory holds the working copy; package fsm
// writes it to disk behind Apply.
package tenant
