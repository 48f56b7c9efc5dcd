//go:build !linux

package server

// availableMemory returns 0: the memory is not known here.
func availableMemory() int64 { return 0 }
