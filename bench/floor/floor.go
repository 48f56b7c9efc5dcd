//go:build linux

// Package floor is the least that a replicated server can do, as a baseline for the cluster. The requests that wait become
// one record. The leader sends it to its followers, writes it to its own disk, and answers once a follower has done the
// same. There are no state, no elections and no checks.
package floor

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strconv"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

const (
	// logBytes is the size of a log, which is written in a circle.
	logBytes = 16 << 20
	// mostWaiting requests of up to mostBodyBytes fit into one record.
	mostWaiting   = 1024
	mostBodyBytes = 4 << 10
	// lengthBytes is the size of a record's length, which comes first and counts itself.
	lengthBytes = 4
)

// log is a file that is filled with zeros, so that a sync writes no metadata.
type log struct {
	file *os.File
	at   int64
}

func openLog(path string) (*log, error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	if _, err = file.Write(make([]byte, logBytes)); err == nil {
		err = file.Sync()
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &log{file: file}, nil
}

func (l *log) append(record []byte) error {
	if l.at+int64(len(record)) > logBytes {
		l.at = 0
	}
	if _, err := l.file.WriteAt(record, l.at); err != nil {
		return err
	}
	l.at += int64(len(record))
	return unix.Fdatasync(int(l.file.Fd()))
}

// Follow writes the records that a leader sends to the file at path, and acknowledges each with a byte. It returns
// when the leader has gone.
func Follow(leader net.Conn, path string) error {
	l, err := openLog(path)
	if err != nil {
		return err
	}
	defer func() { _ = l.file.Close() }() // every write is synced
	from, record := bufio.NewReaderSize(leader, 64<<10), make([]byte, lengthBytes+mostWaiting*mostBodyBytes)
	for {
		if _, err := io.ReadFull(from, record[:lengthBytes]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		length := int(binary.BigEndian.Uint32(record))
		if length < lengthBytes || length > len(record) {
			return errors.New("the leader has sent no record")
		}
		if _, err := io.ReadFull(from, record[lengthBytes:length]); err != nil {
			return err
		}
		if err := l.append(record[:length]); err != nil {
			return err
		}
		if _, err := leader.Write([]byte{1}); err != nil {
			return err
		}
	}
}

// leader commits requests.
type leader struct {
	log       *log
	followers []net.Conn
	waiting   chan request
	acked     chan int // how many records a follower has written
}

type request struct {
	body      []byte
	committed chan struct{}
}

// Lead answers the checkouts and returns that arrive at ln, until ctx ends or something fails. Its log is the file at path.
func Lead(ctx context.Context, ln net.Listener, followers []net.Conn, path string) error {
	file, err := openLog(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.file.Close() }() // every write is synced
	l := &leader{log: file, followers: followers, waiting: make(chan request, mostWaiting), acked: make(chan int, mostWaiting)}
	group, running := errgroup.WithContext(ctx)
	context.AfterFunc(running, func() {
		_ = ln.Close()
		for _, f := range followers {
			_ = f.Close()
		}
	})
	for _, f := range followers {
		group.Go(func() error { return l.listen(running, f) })
	}
	group.Go(func() error { return l.commit(running) })
	group.Go(func() error {
		return (&fasthttp.Server{Handler: l.answer, MaxRequestBodySize: mostBodyBytes}).Serve(ln)
	})
	if err := group.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// listen passes a follower's acknowledgments on.
func (l *leader) listen(ctx context.Context, follower net.Conn) error {
	acks := make([]byte, mostWaiting)
	for written := 0; ; {
		n, err := follower.Read(acks)
		if err != nil {
			return err
		}
		written += n
		select {
		case l.acked <- written:
		case <-ctx.Done():
			return nil
		}
	}
}

// commit writes one record after the other.
func (l *leader) commit(ctx context.Context) error {
	var requests []request
	record := make([]byte, lengthBytes)
	for sent, acked := 1, 0; ; sent++ {
		select {
		case first := <-l.waiting:
			requests = append(requests[:0], first)
		case <-ctx.Done():
			return nil
		}
		for len(l.waiting) > 0 && len(requests) < mostWaiting {
			requests = append(requests, <-l.waiting)
		}
		record = record[:lengthBytes]
		for _, r := range requests {
			record = append(record, r.body...)
		}
		if err := l.write(record); err != nil {
			return err
		}
		for acked < sent {
			select {
			case written := <-l.acked:
				acked = max(acked, written)
			case <-ctx.Done():
				return nil
			}
		}
		for _, r := range requests {
			close(r.committed)
		}
	}
}

// write sends a record to the followers, and writes it to the disk while they do.
func (l *leader) write(record []byte) error {
	binary.BigEndian.PutUint32(record, uint32(len(record)))
	for _, f := range l.followers {
		if _, err := f.Write(record); err != nil {
			return err
		}
	}
	return l.log.append(record)
}

// answer replies as briefly as the benchmark's callers accept.
func (l *leader) answer(c *fasthttp.RequestCtx) {
	r := request{c.PostBody(), make(chan struct{})}
	l.waiting <- r
	<-r.committed
	if bytes.HasSuffix(c.Path(), []byte("/return")) {
		c.SetBodyString(`{"reason":"returned"}`)
		return
	}
	c.SetStatusCode(fasthttp.StatusCreated)
	c.SetBodyString(`{"lease_id":"lease-` + strconv.FormatUint(c.ID(), 10) + `"}`)
}
