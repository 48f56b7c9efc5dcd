// Package core defines the domain types of the license platform: vendors, tenants,
// licenses, pools, leases, money, ids, refusal codes and limits.
//
// It holds the rule that everything else builds on, which seats a checkout gets (Pool.Grant),
// and imports only the standard library. It must not depend on how a pool is stored,
// replicated or reached.
package core
