//go:build linux

package bench

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
)

// ServeEcho serves the HTTP edge's responses on addr, each after a wait and without anything behind
// them, until ctx ends.
func ServeEcho(ctx context.Context, addr string, wait time.Duration) error {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = ln.Close() })
	defer stop()
	err = edge.Echo(ln, wait)
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// echoKey has the length of a real key; it is not checked.
const echoKey = "clsk_bench_0123456789abcdefghijklmnopqrstuvwxyzABCDEF"

// commitWait is about how long a commit takes under load. An echo that waits for it costs the wake-ups
// that any server needs which has something to wait for.
const commitWait = 1500 * time.Microsecond

// schemeWaiting is the scheme of the echo that waits.
var schemeWaiting = "after " + commitWait.String()

// echoServer is the echo running as a separate process.
type echoServer struct {
	process
	addr string
}

// startEcho starts the echo and waits until it listens.
func startEcho(ctx context.Context, binary, dir string, wait time.Duration) (*echoServer, error) {
	free, err := addresses(1)
	if err != nil {
		return nil, err
	}
	e := &echoServer{addr: free[0]}
	e.argv = []string{binary, "bench", "echo-server", "--http", e.addr, "--wait", wait.String()}
	e.logPath = filepath.Join(dir, "echo.log")
	if err := e.start(); err != nil {
		return nil, err
	}
	err = await(ctx, "echo that listens", readyWithin, func() error {
		c, err := net.DialTimeout("tcp", e.addr, time.Second)
		if err == nil {
			_ = c.Close()
		}
		return err
	})
	return e, err
}
