package guard

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	postOfFive  = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n"
	postChunked = "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
)

// script is a client whose pieces arrive one per read. After the last one, the read's deadline passes.
type script struct {
	net.Conn
	pieces   []string
	pause    time.Duration // before each piece
	writeErr error
	events   []string
}

func (s *script) note(event string) error { s.events = append(s.events, event); return nil }

func (s *script) Read(p []byte) (int, error) {
	if len(s.pieces) == 0 {
		return 0, os.ErrDeadlineExceeded
	}
	time.Sleep(s.pause)
	n := copy(p, s.pieces[0])
	if s.pieces[0] = s.pieces[0][n:]; s.pieces[0] == "" {
		s.pieces = s.pieces[1:]
	}
	return n, nil
}

func (s *script) Write(p []byte) (int, error) {
	if s.writeErr != nil {
		return 0, s.writeErr
	}
	return len(p), s.note(string(p))
}

func (s *script) Close() error                  { return s.note("close") }
func (s *script) CloseWrite() error             { return s.note("half") }
func (s *script) SetDeadline(t time.Time) error { return s.note(fmt.Sprint("both ", time.Until(t))) }
func (s *script) SetReadDeadline(t time.Time) error {
	return s.note(fmt.Sprint("read ", time.Until(t)))
}

func (s *script) SetWriteDeadline(t time.Time) error {
	return s.note(fmt.Sprint("write ", time.Until(t)))
}

func (s *script) guarded() *Conn {
	return &Conn{Conn: s, idle: time.Minute, refuse: func(r *Refusal) []byte { return fmt.Append(nil, r.Status) }}
}

// reads returns what each read gives until one fails, with a "!" if a request is then being answered.
func reads(g *Conn, size int) (all []string) {
	buffer := make([]byte, size)
	for range 1000 {
		n, err := g.Read(buffer)
		if text := string(buffer[:n]) + "!"[:g.Answering.Load()]; text != "" {
			all = append(all, text)
		}
		if err != nil {
			break
		}
	}
	return all
}

// TestOneRequestAtATime: the parser behind the guard gets nothing of a request with the one before it.
func TestOneRequestAtATime(t *testing.T) {
	const short, chunks = "GET / HTTP/1.0\r\n\r\n", postChunked + "0\r\n\r\n"
	for _, c := range []struct {
		size         int
		pieces, want []string
	}{
		{1000, []string{goodGet + short + chunks + short}, []string{goodGet + "!", short + "!", chunks + "!", short + "!"}},
		{1000, []string{goodGet[:45], goodGet[45:], short}, []string{goodGet + "!", short + "!"}},
		{1000, []string{postOfFive + "ab", "cde" + short}, []string{postOfFive + "ab", "cde!", short + "!"}},
		{30, []string{goodGet + short}, []string{goodGet[:30], goodGet[30:] + "!", short + "!"}},
	} {
		require.Equal(t, c.want, reads((&script{pieces: c.pieces}).guarded(), c.size))
	}
}

// TestEnds: what a client is told before its connection is closed, and for how long it is waited for.
func TestEnds(t *testing.T) {
	drained := func(events ...string) []string { return append(events, "half", "read 1s", "close") }
	for name, c := range map[string]struct {
		script
		want []string
	}{
		"idle":              {script{}, []string{"read 1m0s", "close"}},
		"two in a second":   {script{pieces: []string{goodGet, goodGet}, pause: time.Second / 2}, []string{"read 1m0s", "read 1m0s", "close"}},
		"one a second":      {script{pieces: []string{goodGet, goodGet}, pause: time.Second}, []string{"read 1m0s", "read 1m0s", "read 1m0s", "close"}},
		"a head that drips": {script{pieces: []string{"G", "E", "T"}}, drained("read 1m0s", "read 10s", "write 1s", "408")},
		"refused":           {script{pieces: []string{"\n", "unread"}}, drained("read 1m0s", "write 1s", "400")},
		"refused and gone":  {script{pieces: []string{"\n"}, writeErr: io.ErrClosedPipe}, []string{"read 1m0s", "write 1s", "close"}},
		"answered, wrong":   {script{pieces: []string{postChunked, "x"}}, drained("read 1m0s", "write 30s", "no", "read 30s")},
		"answered and gone": {script{pieces: []string{postChunked}, writeErr: io.ErrClosedPipe}, []string{"read 1m0s", "write 30s", "close"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := c.guarded()
			g.byHead = func(net.Conn, []byte) (int64, []byte, bool) { return 0, []byte("no"), false }
			reads(g, 1000)
			require.NoError(t, g.Close())
			require.Equal(t, c.want, c.events, name)
			require.Empty(t, c.pieces, name)
		})
	}
}

func TestAnsweredBodyIsDroppedThroughSmallReads(t *testing.T) {
	g := (&script{pieces: []string{postChunked, "20\r\n0123456789abcdef0123456789abcdef\r\n0\r\n\r\n"}}).guarded()
	g.byHead = func(net.Conn, []byte) (int64, []byte, bool) { return 0, []byte("no"), false }
	require.Empty(t, reads(g, 8))
}

func TestWriteDeadlineIsRenewedEachSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{}
		g := s.guarded()
		for _, text := range []string{"a", "b", "c"} {
			_, err := io.WriteString(g, text)
			require.NoError(t, err)
			time.Sleep(time.Second / 2)
		}
		require.Equal(t, []string{"write 30s", "a", "b", "write 30s", "c"}, s.events)
	})
}

// TestFailedHandshake: only a client that speaks plain HTTP is told why it gets no further.
func TestFailedHandshake(t *testing.T) {
	told, silent := []string{"both 10s", "400", "half", "read 1s"}, []string{"both 10s"}
	for start, want := range map[string][]string{"GET / ": told, "AZA / ": told, "GE@ / ": silent, "[ET / ": silent} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{pieces: []string{start}}
			secure := tls.Server(s, &tls.Config{MinVersion: tls.VersionTLS13})
			g := &TLSConn{Conn: s.guarded(), tls: secure}
			require.Error(t, g.Handshake())
			require.Equal(t, want, s.events, start)
			_, err := io.WriteString(g, "answer")
			require.ErrorIs(t, err, net.ErrClosed)
		})
	}
}

// wrapped is a connection over another, as one of TLS is.
type wrapped struct {
	net.Conn
	under net.Conn
}

func (w wrapped) NetConn() net.Conn { return w.under }

// Closing a connection of TLS writes to its client, which may not be reading.
func TestCutClosesTheSocketItself(t *testing.T) {
	secure, socket := &script{}, &script{}
	(&Conn{Conn: wrapped{secure, socket}}).cut()
	require.Empty(t, secure.events)
	require.Equal(t, []string{"close"}, socket.events)
}

// shaken is a connection of TLS after its handshake.
type shaken tls.ConnectionState

func (s *shaken) Handshake() error                     { return nil }
func (s *shaken) ConnectionState() tls.ConnectionState { return tls.ConnectionState(*s) }

// What is known about certificates is remembered by their sum, so it must cover all that were presented.
func TestWhatAClientHasSaid(t *testing.T) {
	certs := []*x509.Certificate{{Raw: []byte("own")}, {Raw: []byte("issuer")}}
	g := &TLSConn{tls: &shaken{ServerName: "acme", PeerCertificates: certs}}
	require.Equal(t, &Client{ServerName: "acme", Certificates: certs, Sum: sha256.Sum256([]byte("ownissuer"))}, g.Client())
}

// TestLargeBufferIsGivenUp: an idle connection keeps little memory, whatever its last request took.
func TestLargeBufferIsGivenUp(t *testing.T) {
	for size, kept := range map[int]bool{100: true, 16_000: false} {
		head := "GET / HTTP/1.1\r\nHost: a\r\nX: " + strings.Repeat("x", size) + "\r\n\r\n"
		g := (&script{pieces: []string{head[:1], head[1:]}}).guarded()
		require.Equal(t, []string{head + "!"}, reads(g, 20_000))
		require.Equal(t, kept, cap(g.rest) > 0)
	}
}

// untimed is a connection on which only so many deadlines can be set.
type untimed struct {
	*script
	left int
}

func (u *untimed) SetDeadline(time.Time) error      { return u.SetReadDeadline(time.Time{}) }
func (u *untimed) SetWriteDeadline(time.Time) error { return u.SetReadDeadline(time.Time{}) }
func (u *untimed) SetReadDeadline(time.Time) error {
	if u.left--; u.left < 0 {
		return net.ErrClosed
	}
	return nil
}

// TestNothingWithoutADeadline: a connection that can't get one could be held forever.
func TestNothingWithoutADeadline(t *testing.T) {
	for left, firsts := range [][]string{{goodGet}, {"GE", postOfFive}} {
		for _, first := range firsts {
			conn := &untimed{&script{pieces: []string{first, "unread"}}, left}
			g := &Conn{Conn: conn}
			_, err := g.Read(make([]byte, 1000))
			require.ErrorIs(t, err, net.ErrClosed)
			_, err = io.WriteString(g, "answer")
			require.ErrorIs(t, err, net.ErrClosed)
			require.ErrorIs(t, (&TLSConn{Conn: g, tls: &shaken{}}).Handshake(), net.ErrClosed)
			require.Contains(t, conn.pieces, "unread")
			require.Empty(t, conn.events)
		}
	}
}

// TestTimeoutsAreAnsweredOnlyWithinARequest: the server behind the guard answers every error but the end of input.
func TestTimeoutsAreAnsweredOnlyWithinARequest(t *testing.T) {
	for _, c := range []struct {
		sent, answer string
		want         error
	}{{goodGet, "", io.EOF}, {postOfFive, "", os.ErrDeadlineExceeded}, {postChunked, "", os.ErrDeadlineExceeded}, {postOfFive, "no", io.EOF}} {
		g := (&script{pieces: []string{c.sent}}).guarded()
		if c.answer != "" {
			g.byHead = func(net.Conn, []byte) (int64, []byte, bool) { return 0, []byte(c.answer), false }
		}
		_, err := io.ReadAll(g)
		require.Equal(t, c.want, cmp.Or(err, io.EOF), c.sent)
	}
}
