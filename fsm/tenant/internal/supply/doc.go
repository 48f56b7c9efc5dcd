// Package supply knows what a tenant has bought: which licenses are in force, which succeed which, their weights and prices, and what
// counts against a cap. It knows no leases or tickets. Package seats decides those, and its ledger keeps each license's counters.
//
// A Table has a tenant's Licenses. Those of a vendor's product form a Line. Lines that serve the same product, by weights, are siblings.
package supply
