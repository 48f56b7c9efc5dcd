//go:build clients

package client

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/stretchr/testify/require"
)

// line is a connection to a proxy. Once it is silent its client gets nothing, as if a NAT had dropped it.
type line struct {
	net.Conn
	silent atomic.Bool
}

func (l *line) Write(b []byte) (int, error) {
	if l.silent.Load() {
		return len(b), nil
	}
	return l.Conn.Write(b)
}

// lines are the connections that the proxies have accepted.
type lines struct {
	mu         sync.Mutex
	all        []*line
	known      int // of them, when the scenario last began to count
	unanswered int // requests on silent ones since then
}

type lineListener struct {
	net.Listener
	*lines
}

func (l lineListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, &line{Conn: conn})
	return l.all[len(l.all)-1], nil
}

type lineKey struct{}

// watch takes charge of the connections of a server that hasn't started.
func (ls *lines) watch(server *httptest.Server) {
	server.Listener = lineListener{server.Listener, ls}
	server.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
			conn = secure.NetConn()
		}
		return context.WithValue(ctx, lineKey{}, conn)
	}
	answer := server.Config.Handler
	server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.Context().Value(lineKey{}).(*line).silent.Load() {
			answer.ServeHTTP(w, r)
			return
		}
		ls.mu.Lock()
		ls.unanswered++
		ls.mu.Unlock()
		_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice the connection's end
		<-r.Context().Done()
	})
}

// countAnew forgets the requests and connections so far, and can silence those.
func (p *proxies) countAnew(silence bool) {
	p.lines.mu.Lock()
	for _, l := range p.lines.all {
		l.silent.CompareAndSwap(false, silence)
	}
	p.lines.known, p.lines.unanswered = len(p.lines.all), 0
	p.lines.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seen = nil
}

// lineLimits bound what has happened since the scenario began to count.
type lineLimits struct{ Connections, Unanswered *int }

func (p *play) atMost(want *lineLimits) {
	ls := &p.proxies.lines
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if want.Connections != nil {
		require.LessOrEqual(p.t, len(ls.all)-ls.known, *want.Connections, "new connections")
	}
	if want.Unanswered != nil {
		require.LessOrEqual(p.t, ls.unanswered, *want.Unanswered, "requests on silent connections")
	}
}

// addresses are what a name can stand for. A resolver keeps this order, since it prefers what is nearest to 127.0.0.1.
var addresses = map[string]byte{"down": 2, "dropping": 3, "frozen": 4, "up": 64, "moved": 128}

// name is the one that a scenario's applications connect to, in a hosts file that only they see.
type name struct {
	host, file string
	port       int
	machines   map[string]context.CancelFunc // by key of addresses
}

// resolveTo gives the name these addresses. The machines at its former ones stop.
func (p *play) resolveTo(kinds []string) {
	if p.name == nil {
		p.name = &name{host: p.values["tenant"] + "." + companyDomain, file: filepath.Join(p.t.TempDir(), "hosts"), machines: map[string]context.CancelFunc{}}
		port := p.values["front.port"]
		if p.company != nil {
			p.name.host, port, _ = net.SplitHostPort(p.values["company.name"])
		}
		_, err := fmt.Sscan(port, &p.name.port)
		require.NoError(p.t, err)
	}
	hosts, err := os.ReadFile("/etc/hosts")
	require.NoError(p.t, err)
	for _, kind := range kinds {
		at := &net.TCPAddr{IP: net.IPv4(127, 0, 0, addresses[kind]), Port: p.name.port}
		hosts = fmt.Appendf(hosts, "\n%s %s\n", at.IP, p.name.host)
		if p.name.machines[kind] == nil && kind != "down" {
			p.name.machines[kind] = p.startMachine(kind, at)
		}
	}
	require.NoError(p.t, os.WriteFile(p.name.file, hosts, 0o600))
	for kind, stop := range p.name.machines {
		if !slices.Contains(kinds, kind) {
			stop()
		}
	}
}

// startMachine listens at an address. A frozen machine's system accepts connections that nobody serves. Where its queue
// is full too, it drops their packets.
func (p *play) startMachine(kind string, at *net.TCPAddr) context.CancelFunc {
	listener, err := net.ListenTCP("tcp", at)
	require.NoError(p.t, err)
	running, stop := context.WithCancel(p.t.Context())
	closeAtEnd := func(c io.Closer) { context.AfterFunc(running, func() { _ = c.Close() }) }
	closeAtEnd(listener)
	switch kind {
	case "frozen":
	case "dropping":
		raw, err := listener.SyscallConn()
		require.NoError(p.t, err)
		require.NoError(p.t, raw.Control(func(fd uintptr) { require.NoError(p.t, syscall.Listen(int(fd), 0)) }))
		first, err := net.Dial("tcp", at.String())
		require.NoError(p.t, err)
		closeAtEnd(first)
	default:
		go func() {
			for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
				closeAtEnd(near)
				go passOn(near, at.Port)
			}
		}()
	}
	return stop
}

func passOn(near net.Conn, port int) {
	defer near.Close()
	far, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(far, near)
		far.Close()
	}()
	_, _ = io.Copy(near, far)
}

// onMachine returns a command that runs with the scenario's hosts file, if it has one.
func (p *play) onMachine(command ...string) []string {
	if p.name == nil {
		return command
	}
	unshare := []string{"unshare", "--mount"}
	if os.Geteuid() != 0 {
		unshare = append(unshare, "--map-root-user")
	}
	return slices.Concat(unshare, []string{"sh", "-c", `mount --bind "$0" /etc/hosts && RESOLV_MULTI=on exec "$@"`, p.name.file}, command)
}
