package edge

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
)

// acceptedH2 returns a connection for requests that a test hands to handleH2 itself.
func acceptedH2(t *testing.T, s *Server) *h2Conn {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return &h2Conn{guard: acceptFrom(t, s, tls.NewListener(ln, &tls.Config{MinVersion: tls.VersionTLS13})).(*guard.TLSConn)}
}

// TestH2RequestIsPassedOnWhole, and counts as being answered meanwhile.
func TestH2RequestIsPassedOnWhole(t *testing.T) {
	s := tenantsCall().server
	conn := acceptedH2(t, s)
	g := conn.guard
	s.everywhere[0].Handle = func(c *Call) {
		require.Equal(t, "[a b] text 1", fmt.Sprintf("%s %s %d", c.HTTP.Request.Header.PeekAll("X-Twice"), c.HTTP.Request.Body(), g.Answering.Load()))
		c.HTTP.Response.Header.Add("X-Twice", "c")
		c.HTTP.Response.Header.Add("X-Twice", "d")
		c.HTTP.SetConnectionClose()
		c.Out = []byte("answer")
		c.Reply(http.StatusAccepted)
	}
	r := httptest.NewRequestWithContext(context.WithValue(t.Context(), h2Key{}, conn), "GET", s.everywhere[0].Path, strings.NewReader("text"))
	r.Host, r.Header["X-Twice"] = "192.0.2.1", []string{"a", "b"}
	answer := &timedRecorder{ResponseRecorder: httptest.NewRecorder()}
	synctest.Test(t, func(*testing.T) { s.handleH2(answer, r) })
	require.Equal(t, "202 [c d] [close] answer [30s]", fmt.Sprint(answer.Code, " ", answer.Header()["X-Twice"], " ", answer.Header()["Connection"], " ", answer.Body, " ", answer.deadlines))
	require.Zero(t, g.Answering.Load())
}

// timedRecorder also notes how long each read deadline is away.
type timedRecorder struct {
	*httptest.ResponseRecorder
	deadlines []time.Duration
}

func (r *timedRecorder) SetReadDeadline(at time.Time) error {
	r.deadlines = append(r.deadlines, time.Until(at))
	return nil
}

// TestH2DropsARefusedBody if the client has begun to send it.
func TestH2DropsARefusedBody(t *testing.T) {
	s := tenantsCall().server
	conn := acceptedH2(t, s)
	for sent, want := range map[string]string{"": "[30s 100ms]", "text": "[30s 100ms 1s]"} {
		text, answer := strings.NewReader(sent), &timedRecorder{ResponseRecorder: httptest.NewRecorder()}
		r := httptest.NewRequestWithContext(context.WithValue(t.Context(), h2Key{}, conn), "POST", "/none", text)
		r.Host, r.ContentLength = "example.com", -1
		synctest.Test(t, func(*testing.T) { s.handleH2(answer, r) })
		require.Equal(t, []any{404, true, 0, want}, []any{answer.Code, answer.Flushed, text.Len(), fmt.Sprint(answer.deadlines)})
	}
}

// TestH2StreamEndsWithItsClient, and is closed if it ends first.
func TestH2StreamEndsWithItsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events, writer := io.Pipe()
		var response fasthttp.Response
		response.SetBodyStream(events, -1)
		ctx, leave := context.WithCancel(t.Context())
		answer := httptest.NewRecorder()
		go copyH2(answer, httptest.NewRequestWithContext(ctx, "GET", "/", nil), &response)
		_, err := io.WriteString(writer, "a")
		require.NoError(t, err)
		synctest.Wait()
		require.Equal(t, "a true", fmt.Sprint(answer.Body, " ", answer.Flushed))
		leave()
		synctest.Wait()
		_, err = io.WriteString(writer, "b")
		require.ErrorIs(t, err, io.ErrClosedPipe)
	})
	var response fasthttp.Response
	response.SetBodyStream(strings.NewReader("all"), -1)
	copyH2(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil), &response)
	require.False(t, response.IsBodyStream())
}
