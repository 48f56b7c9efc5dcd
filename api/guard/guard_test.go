package guard

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const goodGet = "GET /openapi.yaml HTTP/1.1\r\nHost: localhost\r\n\r\n"

// FuzzHead compares the guard with net/http: any header that the guard accepts must be read as
// the same request by net/http.
func FuzzHead(f *testing.F) {
	f.Add([]byte(goodGet))
	for _, fields := range []string{
		"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", "Transfer-Encoding: chunked\r\n", "Content-Length: 5\r\n",
		"Content-Length: +5\r\n", "Host: b\r\n", "X: a\r\n b\r\n", "X: \x00\r\n", "X : a\r\n", "Transfer-Encoding: \tChunked \r\n",
	} {
		f.Add([]byte("POST /a?b HTTP/1.1\r\nHost: localhost\r\n" + fields + "\r\n0\r\n\r\n"))
	}
	f.Add([]byte("GET http://localhost/%2e%2e/a HTTP/1.0\r\nHost: localhost\r\n\r\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		from := 0
		end, r := headEnd(raw, &from)
		if r != nil || end == 0 {
			return
		}
		frame, r := parseHead(raw[:end])
		if r != nil {
			return
		}
		request, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(raw)))
		if err != nil {
			return // net/http may be stricter: fasthttp refuses these too, or they don't affect framing
		}
		if frame.chunked {
			require.Equal(t, []string{"chunked"}, request.TransferEncoding)
		} else {
			require.Equal(t, frame.length, request.ContentLength)
			require.Empty(t, request.TransferEncoding)
		}
	})
}

func TestLastContentTypeCounts(t *testing.T) {
	head := []byte("POST / HTTP/1.1\r\nContent-Type: a/a\r\nHost: a\r\ncontent-type:b/b\r\nCONTENT-TYPE: c/c\r\n\r\n")
	_, r := parseHead(head)
	require.Nil(t, r)
	var header fasthttp.RequestHeader
	require.NoError(t, header.Read(bufio.NewReader(bytes.NewReader(head))))
	require.Equal(t, "c/c", string(header.ContentType()))
}

// verdict returns the guard's answer to a request that arrives at once: how many of its bytes wait
// for more or for the next request, or why it is refused.
func verdict(raw string) string {
	n, r := (&Conn{Conn: &repeatConn{}}).scan([]byte(raw))
	if r != nil {
		return fmt.Sprintf("%d %s: %s", r.Status, r.Code, r.Detail)
	}
	return fmt.Sprintf("passed on but for %d bytes", len(raw)-n)
}

// TestRefusals checks that the guard itself refuses what the parser behind it may let pass, and says
// why.
func TestRefusals(t *testing.T) {
	get := func(target, fields string) string {
		return "GET " + target + " HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n"
	}
	chunks := func(body string) string { return get("/", "Transfer-Encoding: chunked\r\n") + body }
	const mebibyte = 1 << 20
	for want, requests := range map[string][]string{
		"400 malformed_request: a line ends in LF without CR":      {"\n", "GET / HTTP/1.1\r\nHost: a\n\r\n", get("/", "X: y\n")},
		"400 malformed_request: a NUL or a bare CR in the headers": {"\x00" + goodGet, get("/", "X: \x00\r\n"), get("/", "X: \ry\r\n")},
		"400 malformed_request: the request line is not METHOD SP target SP HTTP/1.1": {
			"\r\n", "\r\n" + goodGet, "GET\r\n\r\n", "GET /\r\n\r\n", " / HTTP/1.1\r\n\r\n", "GET  HTTP/1.1\r\n\r\n", "GET / HTTP/1.1x\r\n\r\n", "GET / HTTPS1.1\r\n\r\n",
			"GET / HTTP/:.1\r\n\r\n", "GET / HTTP//.1\r\n\r\n", "GET / HTTP/1:1\r\n\r\n", "GET / HTTP/1.:\r\n\r\n", "GET / HTTP/1./\r\n\r\n",
		},
		"505 malformed_request: only HTTP/1.1 is spoken here": {
			"GET / HTTP/0.9\r\nHost: a\r\n\r\n", "GET / HTTP/9.0\r\nHost: a\r\n\r\n", "GET / HTTP/1.2\r\nHost: a\r\n\r\n",
		},
		"400 malformed_request: a folded header line":               {get("/", " X: y\r\n"), get("/", "X: y\r\n\tz\r\n")},
		"400 malformed_request: a header line without a valid name": {get("/", ": y\r\n"), get("/", "X\r\n"), get("/", "X : y\r\n")},
		"400 malformed_request: exactly one Host header with a host name is needed": {
			"GET / HTTP/1.1\r\n\r\n", get("/", "HOST: a\r\n"), "GET / HTTP/1.1\r\nHost: \t\r\n\r\n", "GET http://a/ HTTP/1.0\r\n\r\n",
		},
		"400 malformed_request: Authorization and Idempotency-Key may be given once": {
			get("/", "Authorization: x\r\nAUTHORIZATION: x\r\n"), get("/", "Idempotency-Key: x\r\nidempotency-key: x\r\n"),
		},
		"400 malformed_request: Content-Length must be one decimal number, given once": {
			get("/", "Content-Length: 0\r\ncontent-length: 0\r\n"), get("/", "Content-Length:\r\n"), get("/", "Content-Length: 1:\r\n"),
			get("/", "Content-Length: /1\r\n"), get("/", "Content-Length: 0000000000000000001\r\n"),
		},
		"400 malformed_request: Transfer-Encoding may only be chunked, given once": {
			get("/", "Transfer-Encoding: chunked\r\ntransfer-encoding: chunked\r\n"), get("/", "Transfer-Encoding: gzip\r\n"),
			get("/", "Transfer-Encoding: chunk\r\n"), get("/", "Transfer-Encoding: chunked, gzip\r\n"),
		},
		"400 malformed_request: both Content-Length and Transfer-Encoding": {
			get("/", "Transfer-Encoding: chunked\r\nContent-Length: 0\r\n"), get("/", "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n"),
			"GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
		},
		"400 malformed_request: the request target is neither a path nor an absolute URL": {
			get("a", ""), get("*", ""), get("http://", ""), get("ftp://a/", ""), get("/#", ""), get("/\x1f", ""), get("/\x7f", ""), get("/?\xe9", ""),
		},
		"400 malformed_request: the request target names another host than the Host header": {get("http://b/", ""), get("https://b", ""), get("http://a:1?a", "")},
		"400 malformed_request: the path has empty, dot or percent-encoded separator segments": {
			get("//", ""), get("/a//b", ""), get("/.", ""), get("/../a", ""), get("/a/%2E./", ""), get("/a\\b", ""), get("/a%2", ""), get("/a%", ""), get("http://a/./", ""), "GET /../a HTTP/1.0\r\n\r\n",
		},
		"431 malformed_request: request line and headers are larger than 16 KiB": {
			strings.Repeat("a", 16<<10+1), get("/", "X: "+strings.Repeat("y", 16<<10-len(get("/", "X: \r\n"))+1)+"\r\n"),
		},
		"413 body_too_large: the body is larger than 1 MiB":                         {get("/", "Content-Length: 1048577\r\n"), chunks("100001\r\n"), chunks("1\r\nx\r\n100000\r\n")},
		"400 malformed_request: a chunk is not framed as RFC 9112 section 7.1 says": {chunks("\r\n"), chunks("1;\n"), chunks("g\r\n"), chunks("000000001\r\n"), chunks("1\r\rx"), chunks("1\r\nxy"), chunks("1\r\nx\r\r"), chunks("0\r\n\r\r")},
		"400 malformed_request: trailer fields are not accepted":                    {chunks("0\r\nX: y\r\n\r\n")},

		"passed on but for 16384 bytes": {strings.Repeat("a", 16<<10)},
		"passed on but for 1 bytes":     {get("/", "Content-Length: 1\r\n") + "xG", chunks("1\r\nx\r\n0\r\n\r\nG")},
		"passed on but for 0 bytes": {
			get("/", "Content-Length: 000000000000000000\r\n"), get("http://a?b=//", ""), get("HTTPS://A", ""), get("/...", ""),
			"GET / HTTP/1.0\r\n\r\n", get("/a?b=//../%2F%5c%", ""), get("/", "X: "+strings.Repeat("y", 16<<10-len(get("/", "X: \r\n")))+"\r\n"),
			get("/", "Content-Length: 1048576\r\n") + strings.Repeat("x", mebibyte), chunks("00100000\r\n" + strings.Repeat("x", mebibyte) + "\r\n0\r\n\r\n"),
		},
	} {
		for _, raw := range requests {
			require.Equal(t, want, verdict(raw), "%.100q", raw)
		}
	}
}

// TestEveryByte checks which bytes names, hosts and paths may have.
func TestEveryByte(t *testing.T) {
	const alnum = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	passes := func(raw string) bool { return strings.HasSuffix(verdict(raw), "bytes") }
	for c := range 256 {
		b := string([]byte{byte(c)})
		if c != '\n' && c != '\r' && c != ':' {
			require.Equal(t, strings.Contains(alnum+"!#$%&'*+-.^_`|~", b), passes("GET / HTTP/1.1\r\nHost: a\r\nX"+b+"Y: z\r\n\r\n"), "name with %q", b)
			require.Equal(t, strings.Contains(alnum+".-_[]", b), passes("GET / HTTP/1.1\r\nHost: a"+b+"b\r\n\r\n"), "host with %q", b)
		}
		for _, escape := range []string{fmt.Sprintf("%%%02x", c), fmt.Sprintf("%%%02X", c), "%4" + b, "%" + b + "4"} {
			path, err := url.PathUnescape("/a" + escape)
			good := err == nil && !strings.ContainsFunc(path[2:], func(r rune) bool { return r < ' ' || strings.ContainsRune("/\\%\x7f", r) })
			require.Equal(t, good, passes("GET /a"+escape+" HTTP/1.1\r\nHost: a\r\n\r\n"), "%q", escape)
		}
	}
}

// FuzzChunks compares the chunk scanner with net/http's reader.
func FuzzChunks(f *testing.F) {
	for _, seed := range []string{"0\r\n\r\n", "2\r\n{}\r\n0\r\n\r\n", "a\r\n0123456789\r\n1\r\nx\r\n0\r\n\r\nrest", "1;a\r\nx\r\n0\r\n\r\n"} {
		f.Add([]byte(seed), 3)
	}
	f.Fuzz(func(t *testing.T, raw []byte, cut int) {
		var whole chunkScanner
		n, done, r := whole.scan(raw)
		// Scanning it in two pieces must give the same result.
		if cut > 0 && cut < len(raw) && r == nil {
			var pieces chunkScanner
			first, firstDone, r := pieces.scan(raw[:cut])
			require.Nil(t, r)
			if !firstDone {
				second, secondDone, r := pieces.scan(raw[cut:])
				require.Nil(t, r)
				first, firstDone = first+second, secondDone
			}
			require.Equal(t, n, first)
			require.Equal(t, done, firstDone)
		}
		if r != nil || !done {
			return
		}
		head := "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
		reader := bufio.NewReader(io.MultiReader(strings.NewReader(head), bytes.NewReader(raw)))
		request, err := http.ReadRequest(reader)
		require.NoError(t, err)
		body, err := io.ReadAll(request.Body)
		require.NoError(t, err)
		require.Equal(t, whole.size, int64(len(body)))
		rest, err := io.ReadAll(reader)
		require.NoError(t, err)
		require.Equal(t, string(raw[n:]), string(rest))
	})
}

// TestDeadlines runs on a clock that stands still, since it measures each deadline from now.
func TestDeadlines(t *testing.T) { synctest.Test(t, testDeadlines) }

func testDeadlines(t *testing.T) {
	require.Equal(t, 10*time.Second, core.HeaderTimeout)
	client, server := net.Pipe()
	defer client.Close()
	conn := &deadlineConn{Conn: server}
	g := &Conn{Conn: conn, refuse: func(*Refusal) []byte { return nil }, idle: core.IdleTimeout}
	read := func(piece string) {
		go func() { _, _ = io.WriteString(client, piece) }()
		buf := make([]byte, 4096)
		for got := 0; got == 0; {
			n, err := g.Read(buf)
			require.NoError(t, err)
			got += n
		}
	}
	read(goodGet)
	require.Equal(t, []time.Duration{core.IdleTimeout}, conn.set, "a fresh connection idles like any other")
	g.timed, conn.set = deadlineOver, nil // as a second later
	go func() {
		_, _ = io.WriteString(client, goodGet[:20])
		_, _ = io.WriteString(client, goodGet[20:])
	}()
	_, err := g.Read(make([]byte, 4096))
	require.NoError(t, err)
	require.Equal(t, []time.Duration{core.IdleTimeout, core.HeaderTimeout}, conn.set)
	g.timed, conn.set = deadlineOver, nil
	go func() {
		for _, piece := range []string{goodGet[:20], goodGet[20:] + goodGet[:20], goodGet[20:]} {
			_, _ = io.WriteString(client, piece)
		}
	}()
	for range 2 {
		_, err = g.Read(make([]byte, 4096))
		require.NoError(t, err)
	}
	require.Equal(t, []time.Duration{core.IdleTimeout, core.HeaderTimeout, core.HeaderTimeout}, conn.set, "each header has its own")
	conn.set = nil
	head := "POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\n"
	read(head + "ab")
	require.Equal(t, []time.Duration{core.IdleTimeout, core.BodyTimeout}, conn.set)
	require.Zero(t, g.Answering.Load(), "the request is not whole yet")
	conn.set = nil
	read("c")
	read("d")
	require.Empty(t, conn.set, "a body's deadline is for the whole of it")
	require.EqualValues(t, 1, g.Answering.Load())
	read(goodGet)
	require.Equal(t, []time.Duration{core.IdleTimeout}, conn.set, "the next request has its own")

	read(head + "ab")
	require.NoError(t, client.Close())
	_, err = g.Read(make([]byte, 4096))
	require.ErrorIs(t, err, io.EOF, "a body that breaks off")
}

// deadlineConn records the read deadlines that are set, relative to now.
type deadlineConn struct {
	net.Conn
	set []time.Duration
}

func (c *deadlineConn) SetReadDeadline(at time.Time) error {
	c.set = append(c.set, time.Until(at).Round(time.Second))
	return nil
}

// BenchmarkGuard measures the guard's overhead for a request that arrives in one read.
func BenchmarkGuard(b *testing.B) {
	raw := []byte("POST /api/v1/licenses/checkout HTTP/1.1\r\nHost: acme.localhost\r\nAuthorization: Bearer clsk_acme_0123456789012345678901234567\r\nContent-Type: application/json\r\nUser-Agent: x\r\nAccept: */*\r\nContent-Length: 29\r\n\r\n" + `{"product_id":"p","user":"u"}`)
	g := &Conn{Conn: &repeatConn{raw: raw}}
	buf := make([]byte, core.MaxHeaderBytes+512)
	b.ReportAllocs()
	b.SetBytes(int64(len(raw)))
	for b.Loop() {
		if n, err := g.Read(buf); n != len(raw) || err != nil {
			b.Fatal(n, err)
		}
	}
}

// repeatConn returns the same bytes on every read.
type repeatConn struct {
	net.Conn
	raw []byte
}

func (c *repeatConn) Read(p []byte) (int, error)        { return copy(p, c.raw), nil }
func (c *repeatConn) SetReadDeadline(_ time.Time) error { return nil }

// converse sends pieces to a guarded connection, each once the one before has been read. It returns
// what the guard has passed on until it refused something, and what the client has read.
func converse(t *testing.T, byHead func(net.Conn, []byte) (int64, []byte, bool), pieces ...string) (passed, read string) {
	t.Helper()
	client, server := net.Pipe()
	closed := 0
	g := &Conn{
		Conn: server, byHead: byHead, idle: time.Minute, left: func() { closed++ },
		refuse: func(r *Refusal) []byte { return []byte(r.Detail) },
	}
	g.outer = g
	through, answers := make(chan string), make(chan string)
	go func() {
		all, _ := io.ReadAll(g)
		_, late := g.Write([]byte("too late"))
		_, _ = g.Close(), g.Close()
		if late == nil || closed != 1 {
			all = append(all, " and the connection has not ended as it should"...)
		}
		through <- string(all)
	}()
	go func() { all, _ := io.ReadAll(client); answers <- string(all) }()
	for _, piece := range pieces {
		if _, err := io.WriteString(client, piece); err != nil {
			break // what follows a refusal
		}
	}
	return <-through, <-answers
}

// TestClientLeavesBetweenRequests: whoever closes a connection that is idle has asked for nothing more.
func TestClientLeavesBetweenRequests(t *testing.T) {
	client, server := net.Pipe()
	go func() {
		_, _ = io.WriteString(client, goodGet)
		_ = client.Close()
	}()
	passed, err := io.ReadAll(&Conn{Conn: server, idle: time.Minute})
	require.NoError(t, err)
	require.Equal(t, goodGet, string(passed))
}

// TestConversations: requests in pieces, bodies that nobody needs, and what ends a connection.
func TestConversations(t *testing.T) {
	const length = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n"
	const chunked = "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
	const end, ended = "\n", "a line ends in LF without CR"
	byHead := func(maxBody int64, response string, last bool) func(net.Conn, []byte) (int64, []byte, bool) {
		return func(_ net.Conn, head []byte) (int64, []byte, bool) {
			require.Contains(t, []string{length, chunked}, string(head))
			if response == "" {
				return maxBody, nil, false
			}
			return 0, []byte(response), last
		}
	}
	for _, c := range []struct {
		name         string
		byHead       func(net.Conn, []byte) (int64, []byte, bool)
		pieces       []string
		passed, read string
	}{
		{"pieces", nil, []string{
			goodGet[:20], goodGet[20:], length, "ab", "cde", length + "ab", "cde" + goodGet, chunked + "2\r\na", "b\r", "\n0\r\n\r\n" + goodGet[:7], goodGet[7:], end,
		}, goodGet + length + "abcde" + length + "abcde" + goodGet + chunked + "2\r\nab\r\n0\r\n\r\n" + goodGet, ended},
		{"a wrong chunk", nil, []string{chunked, "1\r\n", "xy", "z"}, chunked + "1\r\n", refuseChunk.Detail},
		{"a wrong head", nil, []string{"GET / HTTP/1.1\r\nHo", "st : a\r\n\r\n"}, "", refuseHeaderName.Detail},
		{"a long head", nil, []string{"GET / HTTP/1.1\r\nX: ", strings.Repeat("x", core.MaxHeaderBytes)}, "", refuseHeaderSize.Detail},
		{"as long as it may be", byHead(5, "", false), []string{length, "abcde", chunked, "5\r\nabcde\r\n", "0\r\n\r\n", end}, length + "abcde" + chunked + "5\r\nabcde\r\n0\r\n\r\n", ended},
		{"too long", byHead(4, "", false), []string{length, "abcde"}, "", OpenBodyTooLarge},
		{"too long in one chunk", byHead(4, "", false), []string{chunked + "5\r\n", "abcde"}, "", OpenBodyTooLarge},
		{"too long in all chunks", byHead(4, "", false), []string{chunked, "3\r\nabc\r\n", "2\r\n", "de"}, chunked + "3\r\nabc\r\n", OpenBodyTooLarge},
		{"answered", byHead(0, "no;", false), []string{length + "a", "bcde", chunked, "1\r\n", "x\r\n0\r\n\r\n" + goodGet, end}, goodGet, "no;no;" + ended},
		{"answered for good", byHead(0, "no;", true), []string{length, "abcde"}, "", "no;"},
		{"answered, then wrong", byHead(0, "no;", false), []string{chunked, "x"}, "", "no;"},
	} {
		passed, read := converse(t, c.byHead, c.pieces...)
		require.Equal(t, c.passed, passed, c.name)
		require.Equal(t, c.read, read, c.name)
	}
}

func TestEqualFold(t *testing.T) {
	require.True(t, EqualFold([]byte("AZaz@[_\r"), "azaz@[_\r"))
	for text, lower := range map[string]string{"@": "`", "[": "{", "\r": "-", "a": "ab", "ab": "a"} {
		require.False(t, EqualFold([]byte(text), lower), "%q", text)
	}
}

// HTTP/2 has no request line, which would keep such targets out.
func TestTargetsOutsideRequestLines(t *testing.T) {
	for _, target := range []string{"", "/a b"} {
		require.Equal(t, refuseTarget, CheckTarget([]byte(target), []byte("a")), "%q", target)
	}
}
