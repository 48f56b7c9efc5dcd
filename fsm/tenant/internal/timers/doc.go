// Package timers orders a group's deadlines identically on every replica. Timers are derived from the state and are not stored.
package timers
