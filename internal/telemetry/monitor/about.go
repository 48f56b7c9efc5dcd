package monitor

import "time"

// About is what only the program knows about its node, for whoever looks after it.
type About struct {
	Version string
	// Settings are those that the node was started with, without secrets.
	Settings map[string]any
	// Certificates returns when the certificates expire that were read from files, by path.
	Certificates func() map[string]time.Time
	// Log returns the last lines of the log; nil: the node does not keep them.
	Log func() []byte
}
