// Package intents remembers which request was granted which lease, and which tries of a request were refused. So a request that
// is repeated takes no second seat.
package intents
