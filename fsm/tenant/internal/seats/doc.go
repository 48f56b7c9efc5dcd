// Package seats is the seat engine.
package seats
