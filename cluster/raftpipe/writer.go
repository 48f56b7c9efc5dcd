package raftpipe

import (
	"io"
	"runtime"
	"sync"
)

const (
	// loneAfter is how many frames in a row make a pipeline the only busy one.
	loneAfter = 8
	// keptBytes limits the buffers that a connection reuses.
	keptBytes = 1 << 20
)

// writer joins the frames that pipelines send at about the same time into one write.
type writer struct {
	conn io.Writer
	fail func(error)

	mu             sync.Mutex
	pending, spare []byte
	writing        bool
	last           uint32 // the pipeline of the last frames
	inARow         int    // their number
}

// send queues a frame whose body is appended by a function; nil: it has none. The only busy pipeline writes its calls and
// answers itself, which saves waking a thread. Nothing else waits for the connection.
func (w *writer) send(kind byte, pipeline uint32, body func([]byte) []byte) {
	w.mu.Lock()
	at := len(w.pending)
	if w.pending = order.AppendUint32(append(w.pending, 0, 0, 0, 0, kind), pipeline); body != nil {
		w.pending = body(w.pending)
	}
	order.PutUint32(w.pending[at:], uint32(len(w.pending)-at-headSize))
	if pipeline != w.last {
		w.last, w.inARow = pipeline, 0
	}
	w.inARow = min(w.inARow+1, loneAfter)
	idle, lone := !w.writing, kind == kindAppend && w.inARow == loneAfter
	w.writing = true
	w.mu.Unlock()
	if idle && (!lone || w.write()) {
		go w.drain()
	}
}

func (w *writer) drain() {
	runtime.Gosched() // other groups may be about to send
	for more := true; more; {
		more = w.write()
	}
}

// write writes what is pending. If more has come meanwhile, its caller is still in charge.
func (w *writer) write() (more bool) {
	w.mu.Lock()
	b := w.pending
	w.pending, w.spare = w.spare, nil
	w.mu.Unlock()
	if _, err := w.conn.Write(b); err != nil {
		w.fail(err)
		return false // writing stays set: nothing may follow half a frame
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if cap(b) <= keptBytes {
		w.spare = b[:0]
	}
	w.writing = len(w.pending) > 0
	return w.writing
}
