package slowdisk

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// notification and response are seccomp_notif and seccomp_notif_resp of seccomp_unotify(2).
type (
	notification struct {
		id uint64
		_  [72]byte // the caller and its call
	}
	response struct {
		id    uint64
		_     [12]byte // a result of our own
		flags uint32
	}
)

// New returns a disk without delay.
func New() (*Disk, error) {
	d := &Disk{starts: make(chan func())}
	filtered := make(chan error)
	var listener *os.File
	go func() {
		runtime.LockOSThread() // for good: a thread can't lose its filter
		var err error
		listener, err = filterThread()
		if filtered <- err; err != nil {
			return
		}
		for start := range d.starts {
			start()
		}
	}()
	if err := <-filtered; err != nil {
		return nil, fmt.Errorf("a slow disk needs seccomp notifications: %w", err)
	}
	d.close = func() {
		_ = listener.Close() // nothing is buffered
		close(d.starts)
	}
	go d.serve(listener)
	return d, nil
}

// filterThread makes the syncs of this thread and its future children wait for an answer on the listener.
func filterThread() (listener *os.File, err error) {
	const is = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	rules := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the call's number
		{Code: is, K: unix.SYS_FSYNC, Jt: 2},
		{Code: is, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if os.Geteuid() != 0 {
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return nil, err
		}
	}
	// Without WAIT_KILLABLE_RECV, each of Go's preemption signals would restart the wait.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	program := unix.SockFprog{Len: uint16(len(rules)), Filter: &rules[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return nil, errno
	}
	if err := unix.SetNonblock(int(fd), true); err != nil { // so that Go polls it
		return nil, errors.Join(err, unix.Close(int(fd)))
	}
	return os.NewFile(fd, "seccomp"), nil
}

// serve answers notifications until the listener is closed. Its calls fail only if the caller was killed or interrupted.
func (d *Disk) serve(listener *os.File) {
	conn, err := listener.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Read(func(fd uintptr) (done bool) {
		for pending(fd) { // receiving blocks, whatever the file's mode
			var call notification
			if _, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
				continue
			}
			go func() {
				d.hold()
				_ = conn.Control(func(fd uintptr) {
					answer := response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
					for errno := unix.EINTR; errno == unix.EINTR; {
						_, _, errno = unix.Syscall(unix.SYS_IOCTL, fd, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&answer)))
					}
				})
			}()
		}
		return false
	})
}

// pending reports whether a notification waits to be received.
func pending(fd uintptr) bool {
	for {
		polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		_, err := unix.Poll(polled, 0)
		if interrupted := errors.Is(err, unix.EINTR) || polled[0].Revents&unix.POLLERR != 0; !interrupted {
			return polled[0].Revents&unix.POLLIN != 0
		}
	}
}
