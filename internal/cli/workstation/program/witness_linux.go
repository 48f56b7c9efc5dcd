//go:build amd64 || arm64

package program

import (
	"fmt"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The witness and the waker are forks that never call exec, since starting this program again would take longer than
// all the rest of `run`. A fork has one thread and no working runtime. So all signals are blocked in it, and
// its code only makes raw system calls, on memory that was allocated before.

// witness is a process that tells of each signal it gets. It resembles the program in all by which senders choose
// processes: it has the same group, session, cgroup and parent, and a command line that ends with the program's.
type witness struct {
	pid    int // 0 once it is reaped
	socket *os.File
	seen   <-chan info // nil once it has ended
}

// witnessName is unlike run's, so that pkill can name one without the other.
const witnessName = "witness\x00"

// witnessMemory is all that the fork uses.
type witnessMemory struct {
	title      []byte         // the command line before the program's
	polled     [2]unix.PollFd // its signals and its socket
	parentsEnd uintptr
	got        unix.SignalfdSiginfo
	told       info
}

// startWitness takes how many of this process's arguments are the program's. The witness shares all
// open files, so start it before opening any.
func startWitness(programArgs int) (*witness, error) {
	all := unix.Sigset_t{Val: [16]uint64{uint64(allSignals)}}
	signals, err := unix.Signalfd(-1, &all, unix.SFD_CLOEXEC|unix.SFD_NONBLOCK) // it has those of whoever reads it
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(signals) }()
	socket, other, err := socketPair()
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(other) }()

	length := 0
	for _, arg := range os.Args[:len(os.Args)-programArgs] {
		length += len(arg) + 1
	}
	memory := &witnessMemory{
		title:      unsafe.Slice(unsafe.StringData(os.Args[0]), length), // os.Args points to what the kernel shows
		polled:     [2]unix.PollFd{{Fd: int32(signals), Events: unix.POLLIN}, {Fd: int32(other), Events: unix.POLLIN}},
		parentsEnd: socket.Fd(),
	}
	pid, err := forked(memory.fork)
	if err != nil {
		return nil, err
	}
	return &witness{pid: pid, socket: socket, seen: records[info](socket)}, nil
}

func forked(fork func() (uintptr, syscall.Errno)) (int, error) {
	var pid uintptr
	var errno syscall.Errno
	withMask(allSignals, func() { pid, errno = fork() })
	if errno != 0 {
		return 0, os.NewSyscallError("fork", errno)
	}
	return int(pid), nil
}

// fork returns only in the parent. The child answers each byte on its socket with a mark, and ends with that socket.
//
//go:nosplit
//go:norace
func (m *witnessMemory) fork() (pid uintptr, errno syscall.Errno) {
	if pid, _, errno = syscall.RawSyscall6(unix.SYS_CLONE, uintptr(unix.SIGCHLD), 0, 0, 0, 0, 0); pid != 0 {
		return pid, errno
	}
	clear(m.title)
	copy(m.title, witnessName)
	_, _, _ = syscall.RawSyscall(unix.SYS_PRCTL, unix.PR_SET_NAME, uintptr(unsafe.Pointer(unsafe.SliceData(m.title))), 0)
	_, _, _ = syscall.RawSyscall(unix.SYS_CLOSE, m.parentsEnd, 0, 0)
	signals, socket := uintptr(m.polled[0].Fd), uintptr(m.polled[1].Fd)
	for {
		_, _, _ = syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&m.polled)), uintptr(len(m.polled)), 0, 0, 0, 0)
		if _, _, errno = syscall.RawSyscall(unix.SYS_READ, signals, uintptr(unsafe.Pointer(&m.got)), unsafe.Sizeof(m.got)); errno == 0 {
			m.told = info{Number: int32(m.got.Signo), Code: m.got.Code, Sender: int32(m.got.Pid)}
		} else if m.polled[1].Revents == 0 {
			continue
		} else if n, _, _ := syscall.RawSyscall(unix.SYS_READ, socket, uintptr(unsafe.Pointer(&m.got)), 1); n == 1 {
			m.told = info{}
		} else {
			_, _, _ = syscall.RawSyscall(unix.SYS_EXIT_GROUP, 0, 0, 0)
		}
		_, _, _ = syscall.RawSyscall(unix.SYS_WRITE, socket, uintptr(unsafe.Pointer(&m.told)), unsafe.Sizeof(m.told))
	}
}

// witnessPatience bounds the wait for a witness that somebody has stopped.
const witnessPatience = 5 * time.Second

// rest returns the signals that have been sent to the witness, and have not come from seen yet.
func (w *witness) rest() (signals []info) {
	if w.seen == nil {
		return nil
	}
	send(w.socket, byte(0))
	for over := time.After(witnessPatience); ; {
		select {
		case s := <-w.seen:
			if s.Number == 0 {
				return signals
			}
			signals = append(signals, s)
		case <-over:
			return signals
		}
	}
}

// dismiss tells the witness to end.
func (w *witness) dismiss() {
	_ = w.socket.Close()
	w.seen = nil
}

func (w *witness) reap() {
	if w.pid != 0 {
		killAndReap(w.pid)
	}
	w.pid, w.seen = 0, nil
}

// killAndReap leaves no zombie, which the first process of many a container would never reap.
func killAndReap(child int) {
	_ = unix.Kill(child, unix.SIGKILL)
	_, _ = syscall.Wait4(child, nil, 0, nil)
}

// wakerLook is how often a waker looks at the program.
const wakerLook = 100 * time.Millisecond

// waker is a process that continues its stopped parent if somebody continues or kills only the program.
type waker struct {
	parent, stat uintptr // a process, and the descriptor of the program's /proc/PID/stat
	stateAt      uintptr // in that file
	state        byte
	pause        unix.Timespec
}

// suspend stops this process like the program, which is 0 if there is none yet. It returns when either goes on.
func suspend(by syscall.Signal, program int) {
	if stat, err := os.Open(fmt.Sprintf("/proc/%d/stat", program)); err == nil {
		defer stat.Close()
		text := make([]byte, 256)
		n, _ := stat.Read(text)
		w := &waker{parent: uintptr(os.Getpid()), stat: stat.Fd(), stateAt: uintptr(stateAt(text[:n])), pause: unix.NsecToTimespec(int64(wakerLook))}
		if pid, err := forked(w.fork); err == nil {
			defer killAndReap(pid)
		}
	}
	raise(by)
}

// fork returns only in the parent.
//
//go:nosplit
//go:norace
func (w *waker) fork() (pid uintptr, errno syscall.Errno) {
	if pid, _, errno = syscall.RawSyscall6(unix.SYS_CLONE, uintptr(unix.SIGCHLD), 0, 0, 0, 0, 0); pid != 0 {
		return pid, errno
	}
	for {
		_, _, _ = syscall.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&w.pause)), 0, 0)
		if parent, _, _ := syscall.RawSyscall(unix.SYS_GETPPID, 0, 0, 0); parent != w.parent {
			_, _, _ = syscall.RawSyscall(unix.SYS_EXIT_GROUP, 0, 0, 0)
		}
		if n, _, _ := syscall.RawSyscall6(unix.SYS_PREAD64, w.stat, uintptr(unsafe.Pointer(&w.state)), 1, w.stateAt, 0, 0); n != 1 || w.state != 'T' {
			_, _, _ = syscall.RawSyscall(unix.SYS_TGKILL, w.parent, w.parent, uintptr(unix.SIGCONT))
		}
	}
}
