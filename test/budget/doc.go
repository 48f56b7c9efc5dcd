// Package budget tests what a checkout, a heartbeat and a return cost in allocations and stored bytes.
// Allocations are counted for the whole process, so no other test belongs here.
package budget
