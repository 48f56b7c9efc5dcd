//go:build unix

package raftlog

import (
	"errors"
	"os"
	"syscall"
)

// lockedByBolt reports whether a process has the file open with bbolt, which locks it.
func lockedByBolt(file *os.File) bool {
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
