//go:build amd64 || arm64

package program

import (
	"encoding/binary"
	"io"
	"os"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// witness is a process that tells of each signal it gets: cat, which has them all blocked and copies a signalfd. It
// resembles the program in all by which senders choose processes. It has the same group, session, cgroup and parent,
// a command line that ends with the program's, and another executable than run.
type witness struct {
	pid  int         // 0 if there is none, or once it is reaped
	seen <-chan info // nil if there is none, or once it has ended
}

// startWitness returns the zero value where there is no cat, as in some containers.
func startWitness(program []string) (w witness) {
	signals, err := unix.Signalfd(-1, &unix.Sigset_t{Val: [16]uint64{uint64(allSignals)}}, unix.SFD_CLOEXEC) // it has those of whoever reads it
	if err != nil {
		return w
	}
	defer func() { _ = unix.Close(signals) }()
	socket, other, err := socketPair()
	if err != nil {
		return w
	}
	defer func() { _ = unix.Close(other) }()
	const closed = ^uintptr(0)
	withMask(allSignals, func() { // its input never ends, so it opens none of the program's arguments
		w.pid, err = syscall.ForkExec(witnessPath, slices.Concat([]string{"cat", "--", "-"}, program), &syscall.ProcAttr{
			Files: []uintptr{uintptr(signals), uintptr(other), closed}, Sys: &syscall.SysProcAttr{Pdeathsig: unix.SIGKILL},
		})
	})
	if err != nil {
		_ = socket.Close()
		return w
	}
	w.seen = testimony(socket)
	return w
}

var witnessPath = "/bin/cat"

// witnessMark overtakes no other signal, since it has the highest number. Its value is line breaks, because the cat
// of uutils holds back what follows the last one.
func witnessMark() info {
	return info{Number: int32(lastSignal), Code: bySigqueue, Sender: int32(os.Getpid()), Value: 0x0a0a0a0a0a0a0a0a}
}

// testimony returns the signals and marks that a witness writes. Each is told as soon as its beginning is there.
func testimony(from io.Reader) <-chan info {
	all := make(chan info)
	go func() {
		defer close(all)
		var head struct{ Number, _, Code, Sender int32 } // of a signalfd_siginfo (signalfd(2))
		for binary.Read(from, binary.NativeEndian, &head) == nil {
			if s := (info{Number: head.Number, Code: head.Code, Sender: head.Sender}); !s.sentBy(os.Getpid()) {
				all <- s
			} else if s.signal() == lastSignal {
				all <- info{}
			}
			_, _ = io.CopyN(io.Discard, from, int64(unsafe.Sizeof(unix.SignalfdSiginfo{})-unsafe.Sizeof(head)))
		}
	}()
	return all
}

// witnessPatience bounds the wait for a witness that somebody has stopped.
const witnessPatience = 5 * time.Second

// rest returns the signals that have been sent to the witness, and have not come from seen yet.
func (w *witness) rest() (signals []info) {
	if w.pid == 0 || w.seen == nil || witnessMark().sendTo(w.pid) != nil {
		return nil
	}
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

// dismiss closes the witness's copies of what run has inherited, and leaves no zombie, which the first process of
// many a container would never reap.
func (w *witness) dismiss() {
	if w.pid != 0 {
		_ = unix.Kill(w.pid, unix.SIGKILL)
		_, _ = syscall.Wait4(w.pid, nil, 0, nil)
	}
	*w = witness{}
}

// fromTerminal reports whether the kernel has sent a signal to a terminal's whole process group. It tells only
// the session's leader of a hangup.
func fromTerminal(s info, leadsSession bool) bool {
	keys := stopping | setOf(unix.SIGINT, unix.SIGQUIT, unix.SIGWINCH)
	hangup := setOf(unix.SIGHUP, unix.SIGCONT)
	return s.Code == byKernel && (keys.has(s.signal()) || hangup.has(s.signal()) && !leadsSession)
}
