//go:build unix

package edge

import (
	"syscall"
)

// openFiles returns how many files the process may have open.
func openFiles() (uint64, error) {
	var files syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files)
	return files.Cur, err
}
