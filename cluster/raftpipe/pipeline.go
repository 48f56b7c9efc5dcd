package raftpipe

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Pipeline is a raft.AppendPipeline. One goroutine sends on it.
type Pipeline struct {
	link     *link
	id       uint32
	timeout  time.Duration
	alive    context.Context
	end      context.CancelCauseFunc
	greeting chan []byte
	answered chan raft.AppendFuture
	sending  atomic.Bool

	mu       sync.Mutex
	room     sync.Cond // the window has moved, or the pipeline has ended
	waiting  []*call   // oldest first
	bytes    int       // of their entries
	progress time.Time // when the wait for the oldest began
	watched  bool      // a timer will look at that
}

func newPipeline(ctx context.Context, l *link, id uint32, timeout time.Duration) *Pipeline {
	p := &Pipeline{link: l, id: id, timeout: timeout, greeting: make(chan []byte, 1), answered: make(chan raft.AppendFuture, 2*windowCalls)}
	p.alive, p.end = context.WithCancelCause(ctx)
	p.room.L = &p.mu
	return p
}

// call is a raft.AppendFuture.
type call struct {
	request  *raft.AppendEntriesRequest
	response *raft.AppendEntriesResponse
	start    time.Time
	bytes    int
	pending  sync.WaitGroup
	err      error
}

func (c *call) Start() time.Time                      { return c.start }
func (c *call) Request() *raft.AppendEntriesRequest   { return c.request }
func (c *call) Response() *raft.AppendEntriesResponse { return c.response }

func (c *call) Error() error {
	c.pending.Wait()
	return c.err
}

// AppendEntries implements raft.AppendPipeline.
func (p *Pipeline) AppendEntries(request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	c := &call{request: request, response: response}
	for _, l := range request.Entries {
		c.bytes += len(l.Data)
	}
	if err := p.admit(c); err != nil {
		return nil, err
	}
	p.sending.Store(true)
	defer p.sending.Store(false)
	p.link.send(kindAppend, p.id, func(b []byte) []byte { return appendRequest(b, request) })
	return c, nil
}

// admit waits until the window has room for a call.
func (p *Pipeline) admit(c *call) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.alive.Err() == nil && (len(p.waiting) == windowCalls || p.bytes >= windowBytes) {
		p.room.Wait()
	}
	if p.alive.Err() != nil {
		return context.Cause(p.alive)
	}
	if c.start = time.Now(); len(p.waiting) == 0 {
		p.progress = c.start
	}
	c.pending.Add(1)
	if p.waiting, p.bytes = append(p.waiting, c), p.bytes+c.bytes; !p.watched {
		p.watched = true
		time.AfterFunc(p.timeout, p.watch)
	}
	return nil
}

// watch ends the pipeline if an answer is overdue. That is cheaper than a timer for each call.
func (p *Pipeline) watch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch left := p.timeout - time.Since(p.progress); {
	case len(p.waiting) == 0:
		p.watched = false
	case left > 0:
		time.AfterFunc(left, p.watch)
	default:
		p.end(errSilent)
	}
}

// answer completes the oldest call. It returns false if the frame can't be its answer.
func (p *Pipeline) answer(body *fields) bool {
	response := body.response()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !body.exact() || len(p.waiting) == 0 {
		return p.alive.Err() != nil
	}
	c := p.waiting[0]
	p.waiting, p.bytes, p.progress = slices.Delete(p.waiting, 0, 1), p.bytes-c.bytes, time.Now()
	*c.response = response
	c.pending.Done()
	p.deliver(c)
	p.room.Signal()
	return true
}

// abandon fails the calls of a pipeline that has ended. Raft gets a failure even if there is no call: it would
// otherwise notice only by losing its next one, and repeat that late.
func (p *Pipeline) abandon() {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := context.Cause(p.alive)
	if p.sending.Load() {
		p.link.fail(err) // nothing else ends a write that hangs, and Raft's shutdown waits for it
	}
	for _, c := range p.waiting {
		c.err = err
		c.pending.Done()
	}
	p.waiting = nil
	p.deliver(&call{request: &raft.AppendEntriesRequest{}, response: &raft.AppendEntriesResponse{}, start: time.Now(), err: err})
	p.room.Signal()
}

func (p *Pipeline) deliver(c *call) {
	select {
	case p.answered <- c:
	default: // Raft has stopped listening
		p.end(raft.ErrPipelineShutdown)
	}
}

// Consumer implements raft.AppendPipeline.
func (p *Pipeline) Consumer() <-chan raft.AppendFuture { return p.answered }

// Close implements raft.AppendPipeline.
func (p *Pipeline) Close() error {
	p.end(raft.ErrPipelineShutdown)
	return nil
}
