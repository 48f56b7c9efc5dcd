// Package raftpipe carries the replication pipelines of all Raft groups to one peer over one connection, so that a system call
// serves every group that is sending. Votes, heartbeats and snapshots have connections of their own; see docs/adr/0023.
//
// Both directions consist of frames. Numbers are big endian, and bytes follow their length (u32).
//
//	frame:  | size of the body (u32) | kind (u8) | pipeline (u32) | body |
//
//	kind    from the leader                                from the follower
//	'O'     group (u32)                                    the replica's greeting
//	'A'     protocol version, term, previous index,        term, last index (u64 each),
//	        previous term, commit index (u64 each),        success, no backoff (u8 each)
//	        id, address (bytes), entries
//	'C'     nothing: the pipeline is closed                likewise, or it is refused
//
//	entry:  | index, term, appended at (u64 each) | type (u8) | data, extensions (bytes) |
package raftpipe

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

const (
	kindOpen   = 'O'
	kindAppend = 'A'
	kindClose  = 'C'

	headSize = 9
	// maxFrameBytes limits the body of a frame.
	maxFrameBytes = 256 << 20
	readBytes     = 64 << 10
	// frameTimeout is far longer than a sender waits for its answer.
	frameTimeout = 15 * time.Second

	// A pipeline waits while so many of its calls or bytes are unanswered. So the follower always has room for a frame, and
	// a group that is stuck holds up no other.
	windowCalls = 128
	windowBytes = 512 << 10
)

var (
	errFrame = errors.New("malformed replication frame")
	order    = binary.BigEndian
)

type frame struct {
	kind     byte
	pipeline uint32
	body     fields
}

// readFrame reads from a connection through its buffer. A peer may be silent between frames, but not for long within one.
func readFrame(r *bufio.Reader, conn net.Conn) (frame, error) {
	head, err := r.Peek(headSize)
	if err != nil {
		return frame{}, err
	}
	size := order.Uint32(head)
	if size > maxFrameBytes {
		return frame{}, errFrame
	}
	f := frame{head[4], order.Uint32(head[5:]), fields{rest: make([]byte, size)}}
	_, _ = r.Discard(headSize) // it is buffered
	if int(size) > r.Buffered() {
		_ = conn.SetReadDeadline(time.Now().Add(frameTimeout))
		defer func() { _ = conn.SetReadDeadline(time.Time{}) }()
	}
	_, err = io.ReadFull(r, f.body.rest)
	return f, err
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = order.AppendUint64(b, n)
	}
	return b
}

func appendBytes(b, value []byte) []byte {
	return append(order.AppendUint32(b, uint32(len(value))), value...)
}

func appendFlag(b []byte, set bool) []byte {
	if set {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendRequest(b []byte, r *raft.AppendEntriesRequest) []byte {
	b = appendNumbers(b, uint64(r.ProtocolVersion), r.Term, r.PrevLogEntry, r.PrevLogTerm, r.LeaderCommitIndex)
	b = appendBytes(appendBytes(b, r.ID), r.Addr)
	for _, l := range r.Entries {
		var at uint64
		if !l.AppendedAt.IsZero() {
			at = uint64(l.AppendedAt.UnixNano())
		}
		b = appendBytes(appendBytes(append(appendNumbers(b, l.Index, l.Term, at), byte(l.Type)), l.Data), l.Extensions)
	}
	return b
}

func appendResponse(b []byte, r *raft.AppendEntriesResponse) []byte {
	return appendFlag(appendFlag(appendNumbers(b, r.Term, r.LastLog), r.Success), r.NoRetryBackoff)
}

// fields takes values off a frame's body. Once that is too short, it returns zeros.
type fields struct {
	rest  []byte
	short bool
}

func (f *fields) take(n uint64) (taken []byte) {
	if f.short = f.short || n > uint64(len(f.rest)); !f.short && n > 0 {
		taken, f.rest = f.rest[:n:n], f.rest[n:]
	}
	return taken
}

func (f *fields) number(size uint64) (n uint64) {
	for _, c := range f.take(size) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (f *fields) bytes() []byte { return f.take(f.number(4)) }

// exact reports whether the body had all that was taken, and no more.
func (f *fields) exact() bool { return !f.short && len(f.rest) == 0 }

func (f *fields) request() *raft.AppendEntriesRequest {
	r := &raft.AppendEntriesRequest{}
	r.ProtocolVersion = raft.ProtocolVersion(f.number(8))
	r.Term, r.PrevLogEntry, r.PrevLogTerm, r.LeaderCommitIndex = f.number(8), f.number(8), f.number(8), f.number(8)
	r.ID, r.Addr = f.bytes(), f.bytes()
	for len(f.rest) > 0 && !f.short {
		l := &raft.Log{Index: f.number(8), Term: f.number(8)}
		if at := f.number(8); at != 0 {
			l.AppendedAt = time.Unix(0, int64(at))
		}
		l.Type, l.Data, l.Extensions = raft.LogType(f.number(1)), f.bytes(), f.bytes()
		r.Entries = append(r.Entries, l)
	}
	return r
}

func (f *fields) response() raft.AppendEntriesResponse {
	return raft.AppendEntriesResponse{Term: f.number(8), LastLog: f.number(8), Success: f.number(1) == 1, NoRetryBackoff: f.number(1) == 1}
}
