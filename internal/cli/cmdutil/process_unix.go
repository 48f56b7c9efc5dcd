//go:build unix

package cmdutil

import (
	"golang.org/x/sys/unix"
)

// DisableCoreDumps keeps a crash from writing keys and users to disk.
func DisableCoreDumps() error { return unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}) }
