//go:build race

package cluster

// The goroutines of a bubble share one context of the race detector when they fire a timer that is already due, and the detector
// crashes if two do so at once (go.dev/issue/78156). It finds races on one processor too.
func init() { simProcessors = 1 }
