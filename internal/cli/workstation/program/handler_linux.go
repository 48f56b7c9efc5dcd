//go:build amd64 || arm64

package program

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// info is the beginning of a siginfo_t (sigaction(2)). The zero value is a mark between signals.
//
//	0       4      8     12   16      20   24     32
//	| signo | errno | code | - | sender | uid | value |
type info struct {
	Number, _, Code, _ int32
	Sender, User       int32 // if Code is not positive
	Value              uint64
}

// Values of info.Code. Positive ones are the kernel's.
const (
	bySigqueue = -1
	byKernel   = 0x80 // as for a terminal
)

func (i info) signal() syscall.Signal { return syscall.Signal(i.Number) }

func (i info) sentBy(pid int) bool { return i.Code <= 0 && int(i.Sender) == pid }

// homemade reports whether this process has caused a signal that it got: by its children, its runtime or a failed write.
func (i info) homemade() bool {
	return i.sentBy(os.Getpid()) || i.signal() == unix.SIGCHLD && i.Code > 0
}

// sendTo sends a signal on, with its value if it has one.
func (i info) sendTo(pid int) error {
	if i.Code != bySigqueue {
		return unix.Kill(pid, i.signal())
	}
	whole := [4]info{i} // as long as a siginfo_t
	if _, _, errno := unix.Syscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(pid), uintptr(i.Number), uintptr(unsafe.Pointer(&whole))); errno != 0 {
		return errno
	}
	return nil
}

// sigset is the kernel's set of signals.
type sigset uint64

const (
	allSignals    = ^sigset(0)
	firstRealTime = syscall.Signal(32)
	lastSignal    = syscall.Signal(64)
)

func setOf(signals ...syscall.Signal) (set sigset) {
	for _, s := range signals {
		set |= 1 << (s - 1)
	}
	return set
}

func (set sigset) has(s syscall.Signal) bool { return set&setOf(s) != 0 }

// Signals by what they do to a process without a handler (signal(7)). All others end it.
var (
	harmless = setOf(unix.SIGCHLD, unix.SIGCONT, unix.SIGURG, unix.SIGWINCH)
	stopping = setOf(unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU)
)

// faults are those by which the kernel tells Go's runtime of an error, such as a nil pointer.
var faults = setOf(unix.SIGILL, unix.SIGTRAP, unix.SIGBUS, unix.SIGFPE, unix.SIGSEGV, unix.SIGSYS)

// action is the kernel's struct sigaction.
type action struct {
	handler, flags, restorer uintptr
	mask                     sigset
}

// Values of action.handler.
const (
	byDefault = 0
	ignore    = 1
)

// swapAction returns the action that a signal has, and sets another unless that is nil.
func swapAction(s syscall.Signal, to *action) (old action) {
	_, _, _ = syscall.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(to)), uintptr(unsafe.Pointer(&old)), unsafe.Sizeof(old.mask), 0, 0)
	return old // nothing for SIGKILL and SIGSTOP
}

// withMask calls f on a thread that blocks just these signals, and returns those that it blocks otherwise.
func withMask(blocked sigset, f func()) (usual sigset) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var old unix.Sigset_t
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &unix.Sigset_t{Val: [16]uint64{uint64(blocked)}}, &old)
	f()
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &old, nil)
	return sigset(old.Val[0])
}

// handlers returns the addresses of two signal handlers. The first writes the signal's info to handlerPipe. The
// second does so if a process has sent the signal, and else goes on to runtimeHandler.
func handlers() (onSignal, onFault uintptr)

var handlerPipe, runtimeHandler uintptr //nolint:unused // the handlers read them

// catcher has the signals of this process.
type catcher struct {
	signals          <-chan info
	pipe             *os.File // that leads there
	ignored, blocked sigset   // when the process started
}

// catchAll takes all signals away from Go's runtime, for the rest of the process's life.
func catchAll() (*catcher, error) {
	var pipe [2]int
	if err := unix.Pipe2(pipe[:], unix.O_CLOEXEC|unix.O_NONBLOCK); err != nil {
		return nil, fmt.Errorf("catch signals: %w", err)
	}
	c := &catcher{
		signals: records[info](os.NewFile(uintptr(pipe[0]), "signals")), pipe: os.NewFile(uintptr(pipe[1]), "signals"),
		blocked: withMask(allSignals, func() {}),
	}
	// The runtime doesn't say whether SIGQUIT was ignored. A shell ignores both of these for a command with &.
	if signal.Ignored(unix.SIGINT) {
		signal.Ignore(unix.SIGQUIT)
	}
	signal.Ignore(unix.SIGPIPE) // or package os ends the process when nobody reads its messages any more

	catch := swapAction(unix.SIGSEGV, nil) // for the runtime's flags, which name its stack for signals
	handlerPipe, runtimeHandler = uintptr(pipe[1]), catch.handler
	onSignal, onFault := handlers()
	for s := syscall.Signal(1); s <= lastSignal; s++ {
		catch.handler = onSignal
		if faults.has(s) {
			catch.handler = onFault
		}
		if old := swapAction(s, &catch); old.handler == ignore && s != unix.SIGPIPE {
			c.ignored |= setOf(s)
		}
	}
	if c.blocked != 0 { // the program may unblock them, so one thread takes them
		go withMask(0, func() { select {} })
	}
	return c, nil
}

// mark puts a mark behind all signals that have been sent to this process so far.
func (c *catcher) mark() {
	withMask(allSignals, func() {}) // a thread that unblocks signals handles those that are pending
	go send(c.pipe, info{})         // the pipe may be full
}

// spawn starts a process with the descriptors, and the ignored and blocked signals, that this one has inherited.
func (c *catcher) spawn(path string, args, env []string, sys *syscall.SysProcAttr) (pid int, err error) {
	for s := syscall.Signal(1); s <= lastSignal; s++ {
		if c.ignored.has(s) {
			caught := swapAction(s, &action{handler: ignore})
			defer swapAction(s, &caught)
		}
	}
	return syscall.ForkExec(path, args, &syscall.ProcAttr{Env: env, Files: []uintptr{0, 1, 2}, Sys: sys})
}

// raise lets a signal do to this process what it does without a handler.
func raise(s syscall.Signal) {
	caught := swapAction(s, &action{handler: byDefault})
	withMask(0, func() { _ = unix.Tgkill(os.Getpid(), unix.Gettid(), s) })
	swapAction(s, &caught)
}

func dieOf(s syscall.Signal) {
	// A limit of zero would not keep the core from a collector such as systemd-coredump.
	if unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) == nil {
		raise(s)
	}
}

// records returns what is written to a pipe or socket. The channel is closed at its end.
func records[T any](from *os.File) <-chan T {
	all := make(chan T)
	go func() {
		defer close(all)
		for {
			var one T
			if binary.Read(from, binary.NativeEndian, &one) != nil {
				return
			}
			all <- one
		}
	}()
	return all
}

// send writes a record. Whoever reads from the socket notices if the other side has ended.
func send(to *os.File, record any) { _ = binary.Write(to, binary.NativeEndian, record) }

// socketPair returns this process's end, and that for a child.
func socketPair() (own *os.File, other int, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, 0, err
	}
	return socketAt(pair[0]), pair[1], nil
}

func socketAt(fd int) *os.File {
	_ = unix.SetNonblock(fd, true) // or it takes a thread to wait
	return os.NewFile(uintptr(fd), "socket")
}
