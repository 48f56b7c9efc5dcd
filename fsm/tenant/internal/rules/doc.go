// Package rules is the part of the tenant machine that holds seat rules and groups, and says what they mean for somebody: a Match.
// Matching is pure. What the rules' limits and reservations have left is counted in package seats.
package rules
