package cluster

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// openTransport returns a transport whose calls may wait for several syncs of a slow disk.
func openTransport(t *testing.T) *raft.NetworkTransport {
	n, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, 20*time.Second, io.Discard)
	require.NoError(t, err)
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// A heartbeat reaches Raft outside its main goroutine only on a follower, in the heartbeat's
// own term. Other calls always go to the main goroutine.
func TestOnlyFollowersTakeHeartbeats(t *testing.T) {
	var follows atomic.Bool
	receiver := cappedTransport{openTransport(t), &raftlog.Log{}, never, follows.Load, nil, nil}
	handled, term := 0, uint64(1)
	receiver.SetHeartbeatHandler(func(rpc raft.RPC) { // as Raft does it
		asked, _ := rpc.Command.(*raft.AppendEntriesRequest)
		if receiver.log.Beats.TryLock() {
			t.Error("a term can begin while a heartbeat is handled")
			receiver.log.Beats.Unlock()
		}
		if asked.Term >= term {
			handled++
		}
		rpc.Respond(&raft.AppendEntriesResponse{Term: term, Success: asked.Term >= term}, nil)
	})
	sender := cappedTransport{openTransport(t), &raftlog.Log{}, never, nil, nil, &atomic.Uint64{}}
	sender.log.Durable.Store(3)
	call := func(commitIndex uint64) (raft.AppendEntriesResponse, error) {
		var reply raft.AppendEntriesResponse
		err := sender.AppendEntries("r", receiver.LocalAddr(), &raft.AppendEntriesRequest{
			Addr: []byte("s"), Term: 2, PrevLogEntry: commitIndex, LeaderCommitIndex: commitIndex,
		}, &reply)
		return reply, err
	}
	answer := func(right func(*raft.AppendEntriesRequest) bool) {
		rpc := <-receiver.Consumer()
		asked, _ := rpc.Command.(*raft.AppendEntriesRequest)
		rpc.Respond(&raft.AppendEntriesResponse{Success: right(asked)}, nil)
	}
	go answer(func(asked *raft.AppendEntriesRequest) bool { return asked.Term == 2 && asked.PrevLogEntry == 0 })
	reply, err := call(0)
	require.NoError(t, err)
	require.True(t, reply.Success, "who does not follow hears of the leader by its main goroutine")
	require.Zero(t, handled)

	follows.Store(true)
	go answer(func(asked *raft.AppendEntriesRequest) bool { return asked.Term == 2 })
	reply, err = call(0)
	require.NoError(t, err)
	require.True(t, reply.Success, "who is in another term changes it by the main goroutine")
	require.Zero(t, handled)

	term = 2
	follows.Store(false)
	go answer(func(asked *raft.AppendEntriesRequest) bool { return asked.PrevLogTerm == 2 })
	require.True(t, failureless(call(0)).Success, "so does a candidate in the same term")
	require.Zero(t, handled)

	follows.Store(true)
	reply, err = call(0)
	require.NoError(t, err)
	require.True(t, reply.Success)
	require.Equal(t, 1, handled)

	go answer(func(asked *raft.AppendEntriesRequest) bool { return asked.LeaderCommitIndex == 3 })
	reply, err = call(5)
	require.NoError(t, err)
	require.True(t, reply.Success, "no commit index past the durable one is told")
	require.Equal(t, 1, handled)

	receiver.SetHeartbeatHandler(nil)
	go answer(isHeartbeat)
	require.True(t, failureless(call(0)).Success)
	require.Zero(t, termOf(func(raft.RPC) {}), "a Raft that is ending does not answer")
}

// Followers are told of no more than what the call contains and what is durable here, and get no
// entry of which this node has only the term.
func TestCommitIndexIsCapped(t *testing.T) {
	sender := cappedTransport{log: &raftlog.Log{}}
	entries := []*raft.Log{{Index: 6}, {Index: 7}}
	for _, c := range []struct {
		durable uint64
		entries []*raft.Log
		want    uint64
	}{{100, entries, 7}, {7, entries, 7}, {6, entries, 6}, {100, nil, 5}, {4, nil, 4}} {
		sender.log.Durable.Store(c.durable)
		args := raft.AppendEntriesRequest{PrevLogEntry: 5, Entries: c.entries, LeaderCommitIndex: 50}
		require.NoError(t, sender.cap(&args))
		require.Equal(t, c.want, args.LeaderCommitIndex)
	}
	hollow := &raft.AppendEntriesRequest{Entries: []*raft.Log{{Index: 6, Type: noEntry}, {Index: 7}}}
	require.ErrorIs(t, sender.AppendEntries("r", "", hollow, nil), raft.ErrLogNotFound)
	require.ErrorIs(t, failureOf((&cappedPipeline{trans: sender}).AppendEntries(hollow, nil)), raft.ErrLogNotFound)
}

// Replication to an unreachable peer is retried within one call, and succeeds as soon as the
// peer is back.
func TestReplicationWaitsForAPeer(t *testing.T) {
	lost, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := lost.Addr().String()
	require.NoError(t, lost.Close())
	own, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Second, io.Discard)
	require.NoError(t, err)
	defer own.Close()
	stop := make(chan struct{})
	sender := cappedTransport{own, &raftlog.Log{}, always, nil, stop, &atomic.Uint64{}}
	call := func() error {
		entries := []*raft.Log{{Index: 1, Term: 2}}
		args := raft.AppendEntriesRequest{Addr: []byte("s"), Term: 2, Entries: entries}
		return sender.AppendEntries("r", raft.ServerAddress(address), &args, &raft.AppendEntriesResponse{})
	}
	done := make(chan error, 1)
	go func() { done <- call() }()
	select {
	case err := <-done:
		t.Fatalf("gave up at once: %v", err)
	case <-time.After(3 * unreachPause):
	}
	back, err := raft.NewTCPTransport(address, nil, 1, time.Second, io.Discard)
	require.NoError(t, err)
	defer back.Close()
	rpc := <-back.Consumer()
	rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
	require.NoError(t, <-done)

	require.NoError(t, back.Close())
	back.CloseStreams()
	began := time.Now()
	sender.leads = never
	require.Error(t, call(), "who leads no more waits for nobody")
	sender.leads = always
	close(stop)
	require.Error(t, call(), "a group that ends waits for nobody")
	require.Less(t, time.Since(began), unreachPatience)
}

// A restarting node opens its port before its groups: replication waits for those, too.
func TestReplicationWaitsForAGroup(t *testing.T) {
	near, far := testPort(t, "", "", nil), testPort(t, "", "", nil)
	transport := func(p *port) *raft.NetworkTransport {
		trans := raft.NewNetworkTransport(p.stream(1, nil, onDisk), 1, time.Second, io.Discard)
		t.Cleanup(func() { require.NoError(t, trans.Close()) })
		return trans
	}
	sender := cappedTransport{transport(near), &raftlog.Log{}, always, nil, make(chan struct{}), &atomic.Uint64{}}
	done := make(chan error, 1)
	go func() {
		args := raft.AppendEntriesRequest{Addr: []byte("s"), Term: 2, Entries: []*raft.Log{{Index: 1, Term: 2}}}
		done <- sender.AppendEntries("r", nodeAddress(far.node, far.listener.Addr().String()), &args, &raft.AppendEntriesResponse{})
	}()
	select {
	case err := <-done:
		t.Fatalf("gave up at once: %v", err)
	case <-time.After(3 * unreachPause):
	}
	rpc := <-transport(far).Consumer()
	rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
	require.NoError(t, <-done)
}

// A follower is sent a commit index once, and again only if a heartbeat was refused or failed,
// or if Raft asks sooner than at its regular interval.
func TestWhatIsCommittedIsToldOnce(t *testing.T) {
	receiver := openTransport(t)
	sender := cappedTransport{openTransport(t), &raftlog.Log{}, never, nil, nil, &atomic.Uint64{}}
	p := &cappedPipeline{AppendPipeline: failureless(sender.AppendEntriesPipeline("r", receiver.LocalAddr())), trans: sender}
	defer p.Close()
	type call struct{ last, committed uint64 }
	var heard []call
	hear := func() {
		rpc := <-receiver.Consumer()
		asked, _ := rpc.Command.(*raft.AppendEntriesRequest)
		heard = append(heard, call{asked.PrevLogEntry + uint64(len(asked.Entries)), asked.LeaderCommitIndex})
		rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		<-p.Consumer()
	}
	send := func(last, committed uint64, entries ...*raft.Log) {
		p.asked = p.asked.Add(-commitTimeout) // at Raft's own interval
		_, err := p.AppendEntries(&raft.AppendEntriesRequest{
			Addr: []byte("s"), Term: 2, PrevLogEntry: last, PrevLogTerm: 2, LeaderCommitIndex: committed, Entries: entries,
		}, &raft.AppendEntriesResponse{})
		require.NoError(t, err)
	}
	sender.log.Durable.Store(1)
	send(0, 0, &raft.Log{Index: 1, Term: 2})
	hear()
	send(1, 1)
	hear()
	send(1, 1)
	send(1, 1)
	send(1, 1, &raft.Log{Index: 2, Term: 2})
	hear()
	send(2, 2) // limited to what is durable here
	sender.log.Durable.Store(2)
	send(2, 2)
	hear()
	send(2, 2)
	heartbeat := func(reply *raft.AppendEntriesResponse, failure error) {
		go func() { rpc := <-receiver.Consumer(); rpc.Respond(reply, failure) }()
		err := sender.AppendEntries("r", receiver.LocalAddr(), &raft.AppendEntriesRequest{Addr: []byte("s"), Term: 2}, &raft.AppendEntriesResponse{})
		require.Equal(t, failure == nil, err == nil)
	}
	heartbeat(&raft.AppendEntriesResponse{Success: true}, nil)
	send(2, 2)
	heartbeat(&raft.AppendEntriesResponse{Term: 3}, nil)
	send(2, 2)
	hear()
	heartbeat(nil, errors.New("broken"))
	send(2, 2)
	hear()
	send(2, 2)
	p.asked = time.Now()
	send(2, 2)
	send(2, 2, &raft.Log{Index: 3, Term: 2}, &raft.Log{Index: 4, Term: 2})
	hear()
	send(4, 2)
	p.asked = time.Now().Add(commitTimeout)
	send(4, 2)
	hear()
	send(4, 2, &raft.Log{Index: 5, Term: 2})
	hear()
	require.Equal(t, []call{{1, 0}, {1, 1}, {2, 1}, {2, 2}, {2, 2}, {2, 2}, {4, 2}, {4, 2}, {5, 2}}, heard)
}
