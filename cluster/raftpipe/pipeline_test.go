package raftpipe

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

const timeout = 2 * time.Second

// pair is a leader and a follower with the groups 0 and 1.
type pair struct {
	Links
	t       *testing.T
	calls   [2]chan raft.RPC
	closed  [2]chan struct{}
	far     chan net.Conn // the follower's end of each connection
	serving atomic.Int32
	vouch   func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error
}

func withPair(t *testing.T, test func(t *testing.T, p *pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{t: t, far: make(chan net.Conn, 9)}
		p.vouch = func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error { return nil }
		for i := range p.calls {
			p.calls[i], p.closed[i] = make(chan raft.RPC), make(chan struct{})
		}
		test(t, p)
	})
}

func (p *pair) target(group uint32) Target {
	return Target{Peer: "n2", Group: group, Timeout: timeout, Check: func([]byte) error { return nil }, Dial: func() (net.Conn, error) {
		near, far := net.Pipe()
		p.far <- far
		p.serving.Add(1)
		go func() {
			defer p.serving.Add(-1)
			_ = Serve(far, func(group uint32) *Replica {
				if group > 1 {
					return nil
				}
				return &Replica{Calls: p.calls[group], Closed: p.closed[group], Vouch: p.vouch}
			})
		}()
		return near, nil
	}}
}

func (p *pair) open(group uint32) *Pipeline {
	pipe, err := p.Open(p.t.Context(), p.target(group))
	require.NoError(p.t, err)
	return pipe
}

func sample(index uint64) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{
		ProtocolVersion: 3, ID: []byte("n1"), Addr: []byte("n1@a"), Term: 5, PrevLogEntry: index, PrevLogTerm: 4, LeaderCommitIndex: 2,
		Entries: []*raft.Log{{Index: index + 1, Term: 5, Data: []byte("ab"), Extensions: []byte("x"), AppendedAt: time.Unix(1, 2)}, {Type: raft.LogBarrier}},
	}
}

// works requires that calls arrive whole and in order, and each gets its own answer, while no time passes.
func (p *pair) works(pipe *Pipeline, group uint32) {
	began := time.Now()
	for i := range uint64(3 * loneAfter) {
		_, err := pipe.AppendEntries(sample(i), &raft.AppendEntriesResponse{})
		require.NoError(p.t, err)
	}
	for i := range uint64(3 * loneAfter) {
		call, response := <-p.calls[group], &raft.AppendEntriesResponse{Term: 6, LastLog: i, Success: i%2 == 0, NoRetryBackoff: i%3 == 0}
		require.Equal(p.t, sample(i), call.Command)
		call.Respond(response, nil)
		done := <-pipe.Consumer()
		require.Equal(p.t, []any{nil, sample(i), response}, []any{done.Error(), done.Request(), done.Response()})
	}
	require.Zero(p.t, time.Since(began))
}

func (p *pair) fails(pipe *Pipeline, want error) {
	done := <-pipe.Consumer()
	require.ErrorIs(p.t, done.Error(), want)
	require.False(p.t, done.Response().Success, "Raft looks at nothing else")
	_, err := pipe.AppendEntries(sample(0), nil)
	require.ErrorIs(p.t, err, want)
}

func TestGroupsShareAConnectionUntilTheLastLeaves(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		a, b := p.open(0), p.open(1)
		p.works(a, 0)
		require.NoError(t, a.Close())
		time.Sleep(365 * 24 * time.Hour)
		p.works(b, 1)
		require.NoError(t, b.Close())
		synctest.Wait()
		require.Equal(t, []int{1, 0, 0}, []int{len(p.far), int(p.serving.Load()), len(p.byPeer)})
	})
}

// A replica takes no calls while it installs a snapshot, or while its machine hangs.
func TestStuckGroupHoldsUpNoOther(t *testing.T) {
	for size, window := range map[int]int32{1: windowCalls, windowBytes / 4: 4} {
		withPair(t, func(t *testing.T, p *pair) {
			stuck, other, began := p.open(0), p.open(1), time.Now()
			var sent atomic.Int32
			go func() {
				for range 2 * windowCalls {
					if _, err := stuck.AppendEntries(&raft.AppendEntriesRequest{Entries: []*raft.Log{{Data: make([]byte, size)}}}, nil); err == nil {
						sent.Add(1)
					}
				}
			}()
			synctest.Wait()
			p.works(other, 1)
			p.fails(stuck, errSilent)
			require.Equal(t, []any{window, timeout}, []any{sent.Load(), time.Since(began)})
			synctest.Wait()
			p.works(other, 1)
			p.works(p.open(0), 0) // without the calls that were given up
		})
	}
}

func TestEachAnswerGetsTheWholeTimeout(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		pipe := p.open(0)
		for range 3 {
			_, err := pipe.AppendEntries(sample(0), &raft.AppendEntriesResponse{})
			require.NoError(t, err)
		}
		for range 2 {
			time.Sleep(timeout - 1)
			(<-p.calls[0]).RespChan <- raft.RPCResponse{Response: &raft.AppendEntriesResponse{}}
			require.NoError(t, (<-pipe.Consumer()).Error())
		}
		late := <-p.calls[0]
		p.open(1) // keeps the connection
		p.fails(pipe, errSilent)
		next := p.open(0)
		late.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		p.works(next, 0)
	})
}

func TestIdlePipelinesLearnOfTheirEnd(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		a, b := p.open(0), p.open(1)
		close(p.closed[0])
		p.fails(a, errClosedByPeer)
		_, err := p.Open(t.Context(), p.target(2))
		require.ErrorIs(t, err, errClosedByPeer)
		p.works(b, 1)
		synctest.Wait()
		require.NoError(t, (<-p.far).Close())
		p.fails(b, io.EOF)

		replica, closeReplica := context.WithCancel(t.Context())
		b, err = p.Open(replica, p.target(1))
		require.NoError(t, err)
		p.works(b, 1)
		closeReplica()
		p.fails(b, context.Canceled)
	})
}

func TestPeerThatHangsGetsANewConnection(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		deaf := p.target(0)
		deaf.Dial = func() (net.Conn, error) { near, _ := net.Pipe(); return near, nil }
		_, err := p.Open(t.Context(), deaf)
		require.ErrorIs(t, err, errSilent)
		p.works(p.open(0), 0)
	})
}

func TestFormatOfARequest(t *testing.T) {
	n := func(last string) string { return "\x00\x00\x00\x00\x00\x00\x00" + last }
	r := sample(7)
	r.Entries, r.Entries[0].AppendedAt = r.Entries[:1], time.Unix(0, 9)
	require.Equal(t, n("\x03")+n("\x05")+n("\x07")+n("\x04")+n("\x02")+"\x00\x00\x00\x02n1\x00\x00\x00\x04n1@a"+
		n("\x08")+n("\x05")+n("\x09")+"\x00\x00\x00\x00\x02ab\x00\x00\x00\x01x", string(appendRequest(nil, r)))
}

// FuzzRequest: a body that is accepted has one meaning.
func FuzzRequest(f *testing.F) {
	whole := appendRequest(nil, sample(1))
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Fuzz(func(t *testing.T, body []byte) {
		in := fields{rest: body}
		again := appendRequest(nil, in.request())
		require.Equal(t, in.exact(), bytes.Equal(body, again))
	})
}

func TestLeaderThatHangsWithinAFrameIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() { _, _ = near.Write([]byte("\x00\x00\x00\x04O\x00\x00\x00\x01\x00")) }()
		require.ErrorIs(t, Serve(far, nil), os.ErrDeadlineExceeded)
	})
}
