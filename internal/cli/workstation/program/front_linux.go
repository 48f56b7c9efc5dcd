//go:build amd64 || arm64

package program

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

const thisProgram = "/proc/self/exe"

// HasFront reports whether `run` can be two processes. When the first process of a container ends, the kernel
// kills all others, so the program leaves nothing running, and nothing could return the seat.
func HasFront() bool {
	_, err := os.Stat(thisProgram)
	return err == nil && os.Getpid() != 1
}

// report is what the process behind tells the one in front. That one sends it the info of each signal.
type report struct {
	Kind   reportKind
	Status syscall.WaitStatus // of reportEnd
	Signal int32              // of reportStop
	Whole  bool               // of reportStop: the process behind is to stop too
}

type reportKind int32

const (
	reportMark reportKind = iota + 1 // asks for a mark
	reportStop
	reportEnd
)

// InFront starts the process behind with this one's arguments. It returns how that has ended, or its word of how the program has.
func InFront() error {
	caught, err := catchAll()
	if err != nil {
		return err
	}
	socket, behind, err := startBehind(caught)
	if err != nil {
		return fmt.Errorf("start the process that holds the license: %w", err)
	}
	exited := make(chan syscall.WaitStatus)
	go func() {
		var status syscall.WaitStatus
		_, _ = syscall.Wait4(behind, &status, 0, nil) // a handler restarts it
		exited <- status
	}()
	for reports := records[report](socket); ; {
		select {
		case status := <-exited:
			return endOf(status)
		case s := <-caught.signals:
			if s.homemade() {
				continue
			}
			send(socket, s)
			switch {
			case s.Number == 0:
			case (stopping | setOf(unix.SIGCONT)).has(s.signal()):
				_ = unix.Kill(behind, unix.SIGCONT) // it may have been stopped with the group
			case setOf(unix.SIGHUP, unix.SIGINT, unix.SIGTERM).has(s.signal()):
				_ = unix.Kill(behind, s.signal()) // that ends it before Open, and is ignored afterwards
			}
		case r := <-reports:
			switch r.Kind {
			case reportMark:
				caught.mark()
			case reportStop:
				if r.Whole {
					_ = unix.Kill(behind, unix.SIGSTOP) // a job that is stopped sends no heartbeats
				}
				raise(syscall.Signal(r.Signal))
				_ = unix.Kill(behind, unix.SIGCONT)
			case reportEnd:
				return endOf(r.Status)
			default:
				reports = nil
			}
		}
	}
}

func startBehind(caught *catcher) (socket *os.File, pid int, err error) {
	socket, other, err := socketPair()
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = unix.Close(other) }()
	// The socket is inherited under its own number. Descriptor 3 may be make's jobserver.
	if _, err := unix.FcntlInt(uintptr(other), unix.F_SETFD, 0); err != nil {
		return nil, 0, err
	}
	at := 2 // after the command's name, by which people look for it
	if strings.HasPrefix(os.Args[1], "-") {
		at = 1
	}
	args := slices.Insert(slices.Clone(os.Args), at, fmt.Sprintf("--%s=%d", BehindFlag, other))
	// If this process is killed while the job is stopped, the other must go on.
	pid, err = caught.spawn(thisProgram, args, os.Environ(), &syscall.SysProcAttr{Pdeathsig: unix.SIGCONT})
	return socket, pid, err
}
