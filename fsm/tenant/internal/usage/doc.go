// Package usage counts what a license is used for, by hour, day and month: seat time, peaks, checkouts, refusals and distinct
// users. It is told the seats in use, and knows nothing of leases.
package usage
