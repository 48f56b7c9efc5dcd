// Package stored has the records of the seat engine, and the arithmetic on their fields. Moves and erasures read them too.
package stored
