package cluster

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// A refusal answers further heartbeats only for as long as an answer would count: a voter that
// has disappeared since then must not keep a leader in office.
func TestRefusalsAreRemembered(t *testing.T) {
	v := &voterAnswers{term: 2, last: time.Now(), waiting: 1}
	v.end(nil, &raft.AppendEntriesResponse{Term: 3})
	room, refusal := v.begin(time.Minute)
	require.False(t, room)
	require.EqualValues(t, 3, refusal.Term)
	v.refused = time.Now().Add(-time.Minute)
	room, refusal = v.begin(time.Minute)
	require.True(t, room)
	require.Nil(t, refusal)
}

// Only heartbeats without an answer count against a voter, whatever the answers were: one that
// was out of reach for a while must be asked again.
func TestAnsweredHeartbeatsMakeRoom(t *testing.T) {
	for name, answer := range map[string]struct {
		err  error
		resp raft.AppendEntriesResponse
	}{
		"success": {resp: raft.AppendEntriesResponse{Term: 2, Success: true}},
		"refusal": {resp: raft.AppendEntriesResponse{Term: 3}},
		"failure": {err: errors.New("connection refused")},
	} {
		v := &voterAnswers{term: 2, last: time.Now()}
		for range 2 * heartbeatsInFlight {
			room, _ := v.begin(0)
			require.True(t, room, name)
			v.end(answer.err, &answer.resp)
		}
		for range heartbeatsInFlight {
			room, _ := v.begin(0)
			require.True(t, room, name)
		}
		room, _ := v.begin(0)
		require.False(t, room, name)
	}
}

// What a voter answered in an earlier term says nothing about a later one.
func TestVotersAreHeardByTerm(t *testing.T) {
	trans := &leaderTransport{voters: map[raft.ServerID]*voterAnswers{}}
	second := trans.voter("n2", 2)
	second.last = time.Now().Add(-time.Hour)
	require.Same(t, second, trans.voter("n2", 2), "silence adds up within a term")
	require.NotSame(t, second, trans.voter("n3", 2))
	third := trans.voter("n2", 3)
	require.Less(t, third.since(), time.Minute)
	require.Nil(t, trans.voter("n2", 2))
}

// voterLine is a leader's transport, and the calls that reach its voter n2. The leader's patience is a second.
type voterLine struct {
	*leaderTransport
	calls chan raft.RPC
}

func (s *sim) voterLine() voterLine {
	open := func(name string) (*raft.NetworkTransport, *raftStream) {
		stream := s.open(name).port.stream(1, nil, onDisk)
		trans := raft.NewNetworkTransport(stream, 3, time.Minute, io.Discard)
		s.t.Cleanup(func() { require.NoError(s.t, trans.Close()) })
		return trans, stream
	}
	near, stream := open("n1")
	far, _ := open("n2")
	l := voterLine{&leaderTransport{
		cappedTransport: cappedTransport{near, &raftlog.Log{}, always, nil, nil, &stream.doubts}, patience: func() time.Duration { return time.Second }, transfers: new(transfers), voters: map[raft.ServerID]*voterAnswers{},
	}, make(chan raft.RPC, 9)}
	go func() {
		for {
			select {
			case rpc := <-far.Consumer():
				l.calls <- rpc
			case <-s.t.Context().Done():
				return
			}
		}
	}()
	return l
}

// answers has the voter answer its oldest call after a while.
func (l voterLine) answers(after time.Duration, reply any, err error) {
	time.AfterFunc(after, func() { rpc := <-l.calls; rpc.Respond(reply, err) })
}

func TestLastAnswerStandsInForALateOne(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		l := s.voterLine()
		beats := func(term uint64, want raft.AppendEntriesResponse, wantErr error, takes time.Duration) {
			t.Helper()
			var got raft.AppendEntriesResponse
			began := time.Now()
			err := l.AppendEntries("n2", "n2@n2", &raft.AppendEntriesRequest{RPCHeader: headerOf("n1"), Term: term}, &got)
			require.Equal(t, []any{want, fmt.Sprint(wantErr), takes}, []any{got, fmt.Sprint(err), time.Since(began)})
		}
		var none raft.AppendEntriesResponse
		own, standIn, refusal := raft.AppendEntriesResponse{Term: 2, Success: true, LastLog: 7}, raft.AppendEntriesResponse{Term: 2, Success: true}, raft.AppendEntriesResponse{Term: 3}
		l.answers(0, &own, nil)
		beats(2, own, nil, 0)
		l.answers(0, &none, io.EOF)
		beats(2, none, io.EOF, 0)
		for range 4 {
			beats(2, standIn, nil, 20*time.Millisecond)
		}
		require.Len(t, l.calls, 3)
		s.pass(900 * time.Millisecond)
		beats(2, none, errSilent, 20*time.Millisecond)

		for range 3 {
			l.answers(0, &own, io.EOF) // a failure is no sign of life
		}
		s.pass(time.Millisecond)
		l.answers(time.Second, &none, io.EOF)
		beats(2, none, io.EOF, time.Second)
		l.answers(time.Second, &own, nil)
		beats(2, own, nil, time.Second)
		l.answers(0, &raft.AppendEntriesResponse{Term: 2}, nil) // no later term
		beats(2, raft.AppendEntriesResponse{Term: 2}, nil, 0)
		l.answers(time.Second, &refusal, nil)
		beats(2, standIn, nil, 20*time.Millisecond)
		s.pass(time.Second)
		beats(2, refusal, nil, 0)

		l.answers(time.Second, &own, nil)
		beats(1, own, nil, time.Second) // nothing stands in for an earlier term
	})
}

func TestForHowLongAPeerIsTried(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		l := s.voterLine()
		replicate := func(target raft.ServerAddress) error {
			return l.AppendEntries("n2", target, &raft.AppendEntriesRequest{RPCHeader: headerOf("n1"), Term: 2, PrevLogEntry: 1}, new(raft.AppendEntriesResponse))
		}
		require.ErrorIs(t, replicate("n2@"), errNoAddress)
		require.EqualValues(t, 602, l.doubts.Load(), "ten times a second, until more than a minute has passed")
		l.answers(time.Second, nil, io.EOF)
		require.EqualError(t, replicate("n2@n2"), "EOF", "it was reached")
	})
}

func TestLogIsHeldForASnapshotOnItsWay(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		l := s.voterLine()
		for _, c := range []struct {
			success bool
			err     error
		}{{true, nil}, {false, nil}, {true, io.EOF}} {
			l.answers(0, &raft.AppendEntriesResponse{}, nil) // it lacks the snapshot's entries
			sent := make(chan error, 1)
			go func() {
				snapshot := &raft.InstallSnapshotRequest{RPCHeader: headerOf("n1"), Term: 2, LastLogIndex: 7}
				sent <- l.InstallSnapshot("n2", "n2@n2", snapshot, new(raft.InstallSnapshotResponse), strings.NewReader(""))
			}()
			s.pass(0)
			l.answers(time.Second, &raft.InstallSnapshotResponse{Success: c.success}, c.err)
			s.pass(0)
			require.True(t, l.transfers.holdLog())
			require.Equal(t, c.err == nil, <-sent == nil)
			require.Equal(t, []bool{c.success && c.err == nil, false}, []bool{l.transfers.holdLog(), l.transfers.holdLog()}, c)
		}
	})
}
