// Package rules is the part of the tenant machine that holds seat rules and groups, and matches them against requesters.
// Matching changes no state. Package seats counts the usage of limits and reservations.
package rules
