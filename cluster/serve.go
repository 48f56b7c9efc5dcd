package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// serveForward answers the frames of one incoming forwarding connection. began is no later
// than the caller's start of the connection. Each request is handled on its own goroutine;
// replies are gathered in one buffer.
func (n *Node) serveForward(conn net.Conn, began time.Time) {
	defer conn.Close()
	w := &replyWriter{conn: conn, wake: make(chan struct{}, 1)}
	var writer, requests sync.WaitGroup
	writer.Go(w.run)

	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	in := &requestReader{conn: conn}
	br := bufio.NewReaderSize(in, 64<<10)
	var head [4 + 8 + 1 + 4 + 4]byte
	var clocks drift
	for !clocks.apart {
		in.begun = br.Buffered() > 0
		payload, err := readRequest(br, head[:], w)
		if err != nil {
			break
		}
		id := binary.BigEndian.Uint64(head[4:12])
		m, group := method(head[12]), GroupID(binary.BigEndian.Uint32(head[13:17]))
		onWay := transitTime(time.Since(began), binary.BigEndian.Uint32(head[17:21]))
		clocks.note(onWay)
		if id == 0 {
			switch m {
			case methodAnnounce:
				n.heard(payload, max(0, onWay))
			case methodStarved:
				n.starved.hear(payload)
			default:
			}
			continue
		}
		if onWay.Abs() > maxOnWay {
			// The caller has given up, and may have had the request executed elsewhere. The
			// request id that would reveal the duplicate may already be forgotten.
			w.reply(id, statusOf(ErrNoLeader), nil)
			continue
		}
		requests.Go(func() {
			reply, err := n.answerSafely(ctx, m, group, payload)
			if err != nil && statusOf(err) == statusOther {
				reply = []byte(err.Error())
			}
			w.reply(id, statusOf(err), reply)
		})
	}
	if clocks.apart {
		// The caller is still there and gets the replies to its earlier requests. It dials again.
		n.log.Info("closing a connection whose frames seem late or early", "from", conn.RemoteAddr().String())
		defer time.AfterFunc(stallLimit, cancel).Stop()
	} else {
		cancel()
	}
	requests.Wait()
	w.end()
	writer.Wait()
}

// readRequest fills head with that of the next request, and returns its payload. The caller's probes
// wait behind a large one, so it gets a reply to no request for each part, as a sign of life.
func readRequest(r io.Reader, head []byte, w *replyWriter) ([]byte, error) {
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head)
	if size < 17 || size > maxFrameBytes {
		return nil, fmt.Errorf("a frame of %d bytes", size)
	}
	payload := make([]byte, size-17)
	for rest := payload; ; w.reply(0, statusOK, nil) {
		n, err := io.ReadFull(r, rest[:min(len(rest), progressStep)])
		if rest = rest[n:]; err != nil || len(rest) == 0 {
			return payload, err
		}
	}
}

// drift tells a backlog of late frames, which passes, from clocks that have moved apart.
type drift struct {
	since time.Time // all frames since then were off by more than maxDrift; zero: the last one was not
	apart bool
}

func (d *drift) note(onWay time.Duration) {
	switch {
	case onWay.Abs() <= maxDrift:
		d.since = time.Time{}
	case onWay.Abs() > maxOnWay:
		d.apart = true
	case d.since.IsZero():
		d.since = time.Now()
	default:
		d.apart = time.Since(d.since) >= probeInterval
	}
}

// answerSafely is answer, with a panic as the request's error.
func (n *Node) answerSafely(ctx context.Context, m method, group GroupID, payload []byte) (reply []byte, err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = panics.Report(n.log, panics.Handler, recovered, "group", group, "method", m)
		}
	}()
	return n.answer(ctx, m, group, payload)
}

// replyWriter gathers replies and sends them in as few writes as possible.
type replyWriter struct {
	conn net.Conn

	mu    sync.Mutex
	out   []byte
	spare []byte
	ended bool
	wake  chan struct{}
}

func (w *replyWriter) reply(id uint64, status byte, payload []byte) {
	w.mu.Lock()
	w.out = binary.BigEndian.AppendUint32(w.out, uint32(9+len(payload)))
	w.out = binary.BigEndian.AppendUint64(w.out, id)
	w.out = append(w.out, status)
	w.out = append(w.out, payload...)
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *replyWriter) end() {
	w.mu.Lock()
	w.ended = true
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *replyWriter) run() {
	for range w.wake {
		runtime.Gosched() // the other callers of the same entry are about to reply
		w.mu.Lock()
		b, ended := w.out, w.ended
		w.out, w.spare = w.spare[:0], nil
		w.mu.Unlock()
		_, _ = writeSteadily(w.conn, b) // an error closes the connection, which ends its reader
		if ended {
			return
		}
		w.mu.Lock()
		if cap(b) <= 1<<20 {
			w.spare = b[:0]
		}
		w.mu.Unlock()
	}
}

// answer handles one request from a peer. Proposals and linearizable queries are answered by
// the leader or refused; nothing is forwarded twice.
func (n *Node) answer(ctx context.Context, m method, group GroupID, payload []byte) ([]byte, error) {
	switch m {
	case methodPropose, methodProposeAll, methodQuery, methodRejoin, methodReleased, methodHistory, methodDemote:
		g := n.group(group)
		if g == nil || g.halted() != nil {
			return nil, ErrNoGroup
		}
		switch m {
		case methodPropose:
			replies, err := g.propose(ctx, [][]byte{payload})
			if err != nil {
				return nil, err
			}
			return appendReply(nil, replies[0]), nil
		case methodProposeAll:
			return answerProposeAll(ctx, g, payload)
		case methodRejoin:
			return nil, g.takeIn(payload)
		case methodDemote:
			return answerRebuild(g.demote(ctx, string(payload)))
		case methodHistory:
			return g.answerHistory(payload)
		case methodReleased:
			return nil, g.release(string(payload))
		default:
			return answerQuery(ctx, g, payload)
		}
	case methodRebuild:
		return answerRebuild(n.rebuild(ctx, group))
	case methodOffer:
		return nil, n.space.answerOffer(group, payload)
	case methodTraced:
		return n.answerTraced(ctx, group, payload)
	case methodGoodbye:
		n.saidGoodbye(string(payload))
		return nil, nil
	case methodVoid:
		n.isVoid(string(payload))
		return nil, nil
	case methodProbe:
		return nil, nil
	case methodClock:
		return n.fit.answer()
	case methodStatus:
		return Marshal(n.ownStatus())
	case methodPast:
		return Marshal(n.past.spans())
	case methodAsk:
		return n.answerAsked(payload)
	case methodPlacement:
		return n.placementJSON()
	case methodPromise:
		return nil, n.promise(payload)
	case methodForm:
		return nil, n.formed(payload)
	default:
		return nil, errUnknownMethod
	}
}

func answerProposeAll(ctx context.Context, g *group, payload []byte) ([]byte, error) {
	commands, err := splitFrames(payload)
	if err != nil {
		return nil, err
	}
	replies, err := g.propose(ctx, commands)
	if err != nil {
		return nil, err
	}
	var out []byte
	for _, r := range replies {
		out = appendFrame(out, appendReply(nil, r))
	}
	return out, nil
}

func answerQuery(ctx context.Context, g *group, payload []byte) ([]byte, error) {
	if len(payload) < 9 {
		return nil, errShortFrame
	}
	opt := ReadOptions{Linearizable: payload[0] == 1, MinIndex: binary.BigEndian.Uint64(payload[1:9])}
	r, err := g.query(ctx, payload[9:], opt)
	if err != nil {
		return nil, err
	}
	return appendReply(nil, r), nil
}
