package slow

import (
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// closeNoticed is how long a queue takes at most to notice that its file is closed.
const closeNoticed = 200 * time.Millisecond

// queue holds back what comes from one file, in order. It waits in ppoll(2), since Go's timers round up to a millisecond, and
// its poller would double the processor time that a delay costs.
type queue struct {
	held []held
}

type held struct {
	due     time.Time
	release func()
}

func (q *queue) hold(delay time.Duration, release func()) {
	q.held = append(q.held, held{time.Now().Add(delay), release})
}

// serve calls receive for each event of a blocking file, and releases what is due. It ends when the file is closed, or receive returns false.
func (q *queue) serve(file *os.File, receive func(fd int, events int16) bool) {
	addProcessors(1) // a goroutine keeps its processor for a while when it blocks, and the others would wait for that
	defer addProcessors(-1)
	conn, err := file.SyscallConn()
	for more := true; more && err == nil; {
		wait := unix.NsecToTimespec(int64(q.releaseDue()))
		err = conn.Control(func(fd uintptr) {
			polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
			if n, _ := unix.Ppoll(polled, &wait, nil); n > 0 { // it fails only if it is interrupted
				more = receive(int(fd), polled[0].Revents)
			}
		})
	}
}

var processors sync.Mutex

func addProcessors(n int) {
	processors.Lock()
	defer processors.Unlock()
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + n)
}

// releaseDue returns how long to wait until the next call.
func (q *queue) releaseDue() time.Duration {
	for ; len(q.held) > 0; q.held = q.held[1:] {
		if left := time.Until(q.held[0].due); left > 0 {
			return min(left, closeNoticed)
		}
		q.held[0].release()
	}
	return closeNoticed
}
