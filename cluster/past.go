package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// maxSpans bounds how many ended spans a node remembers.
const maxSpans = 2000

// Subject is what a node observes: What, of the node or group with the id Of.
type Subject struct {
	What string `json:"what"`
	Of   string `json:"of"`
}

// Span is a time in which the state of a subject did not change.
type Span struct {
	Subject
	State string    `json:"state"`
	From  time.Time `json:"from"`
	To    time.Time `json:"to,omitzero"` // zero: it lasts
}

// past is what a node has observed since its start, in memory.
type past struct {
	mu    sync.Mutex
	lasts map[Subject]Span
	ended []Span // in the order of their ends
}

// observe records the states of all subjects. Those that are missing exist no longer.
func (p *past) observe(states map[Subject]string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for subject, span := range p.lasts {
		if state, ok := states[subject]; !ok || state != span.State {
			span.To = now
			p.ended = append(p.ended, span)
			delete(p.lasts, subject)
		}
	}
	p.ended = p.ended[max(0, len(p.ended)-maxSpans):]
	if p.lasts == nil {
		p.lasts = map[Subject]Span{}
	}
	for subject, state := range states {
		if _, ok := p.lasts[subject]; !ok {
			p.lasts[subject] = Span{Subject: subject, State: state, From: now}
		}
	}
}

// spans returns everything that is remembered.
func (p *past) spans() []Span {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Clone(p.ended)
	for _, span := range p.lasts {
		all = append(all, span)
	}
	return all
}

// Observe records the states of what this node observes.
func (n *Node) Observe(states map[Subject]string) { n.past.observe(states, time.Now().UTC()) }

// Since returns since when a subject has been in a state; zero: it is not.
func (n *Node) Since(subject Subject, state string) (since time.Time) {
	n.past.mu.Lock()
	defer n.past.mu.Unlock()
	if span := n.past.lasts[subject]; span.State == state {
		since = span.From
	}
	return since
}

// Past returns what each node that answers has observed since its start, by the node's id.
func (n *Node) Past(ctx context.Context) map[string][]Span {
	all := map[string][]Span{n.cfg.NodeID: n.past.spans()}
	var mu sync.Mutex
	n.askPeers(ctx, methodPast, func(id string, reply []byte) {
		var spans []Span
		if Unmarshal(reply, &spans) != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		all[id] = spans
	})
	for _, spans := range all {
		slices.SortFunc(spans, func(a, b Span) int {
			return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.What, b.What), cmp.Compare(a.Of, b.Of))
		})
	}
	return all
}
