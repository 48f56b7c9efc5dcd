package child

import "syscall"

// Attributes gives a child its own process group, which Ctrl-C doesn't reach, and kills it when its parent ends.
func Attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
