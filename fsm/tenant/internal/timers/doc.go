// Package timers orders what falls due in a group, alike on every replica. Timers follow from the state, and are not stored.
package timers
