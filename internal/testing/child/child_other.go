//go:build unix && !linux

package child

import "syscall"

// Attributes gives a child its own process group, which Ctrl-C doesn't reach.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
