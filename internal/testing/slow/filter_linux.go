package slow

import (
	"fmt"
	"os"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// notification and response are seccomp_notif and seccomp_notif_resp of seccomp_unotify(2).
type (
	notification struct {
		id     uint64
		thread uint32
		_      uint32 // flags
		call   int32
		_      [12]byte // architecture and instruction
		args   [6]uint64
	}
	response struct {
		id    uint64
		_     [12]byte // a result of our own
		flags uint32
	}
)

// NewDisk returns a disk without delay.
func NewDisk() (*Disk, error) { return newDisk(nil) }

// connectHook is called before a thread of another process connects a socket.
type connectHook func(thread, socket int)

// newDisk is NewDisk with a hook, which may be nil.
func newDisk(connecting connectHook) (*Disk, error) {
	calls := []uint32{unix.SYS_FSYNC, unix.SYS_FDATASYNC}
	if connecting != nil {
		calls = append(calls, unix.SYS_CONNECT)
	}
	d := &Disk{starts: make(chan func())}
	filtered := make(chan error)
	var listener *os.File
	go func() {
		runtime.LockOSThread() // for good: a thread can't lose its filter
		var err error
		listener, err = filterThread(calls)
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
	go d.serve(listener, connecting)
	return d, nil
}

// filterThread makes some calls of this thread and its future children wait for an answer on the listener.
func filterThread(calls []uint32) (listener *os.File, err error) {
	rules := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // the call's number
	for _, call := range calls {
		rules = append(rules,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: call, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	rules = append(rules, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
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
	return os.NewFile(fd, "seccomp"), nil
}

// serve answers notifications until the listener is closed. Its calls fail only if the caller was killed or interrupted.
func (d *Disk) serve(listener *os.File, connecting connectHook) {
	var syncs queue
	syncs.serve(listener, func(fd int, events int16) bool {
		var call notification
		if events&unix.POLLIN == 0 || ioctl(uintptr(fd), unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) != 0 {
			return true
		}
		if call.call == unix.SYS_CONNECT {
			connecting(int(call.thread), int(call.args[0]))
			resume(listener, call.id)
		} else {
			d.hold(&syncs, func() { resume(listener, call.id) })
		}
		return true
	})
}

// hold lets a sync that has just begun continue later.
func (d *Disk) hold(syncs *queue, release func()) {
	delay := time.Duration(d.delay.Load())
	running := d.paused.TryRLock()
	if delay > 0 || !running {
		d.delayed.Add(1)
	}
	if running {
		d.paused.RUnlock()
		syncs.hold(delay, release)
		return
	}
	go func() {
		d.paused.RLock()
		defer d.paused.RUnlock()
		time.AfterFunc(delay, release)
	}()
}

// resume lets a call run.
func resume(listener *os.File, id uint64) {
	conn, err := listener.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) {
		answer := response{id: id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
		for errno := unix.EINTR; errno == unix.EINTR; {
			errno = ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&answer))
		}
	})
}

func ioctl(fd, request uintptr, argument unsafe.Pointer) unix.Errno {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, request, uintptr(argument))
	return errno
}
