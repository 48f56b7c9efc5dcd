// Package tenant implements the tenant machine, which holds the tenants of one Raft group. It decodes and authorizes commands,
// answers queries, and loads, moves and erases tenants. Seats are decided by package seats, which it hosts (host.go). Keys, users,
// invoices and the rest are parts in packages of their own (parts.go).
//
// Its messages are defined in package license.
//
// There is one file per family of operations. Memory holds the working copy; package fsm
// writes it to disk behind Apply.
package tenant
