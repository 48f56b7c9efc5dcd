// Package charges finds a tenant's overage records, and corrects them for the vendor or after a crash. A record never changes: a correction is
// another record that refers to it.
package charges
