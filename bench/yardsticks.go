//go:build linux

package bench

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/bench/floor"
)

// The cluster is compared with two servers that keep no state: the echo, which is its HTTP edge alone, and the floor,
// which pays for disks and followers too.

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

// ServeFloor runs a node of the floor on addr, with its log at path, until ctx ends: the leader of some followers, which
// must be listening, or without any a follower.
func ServeFloor(ctx context.Context, addr, path string, followers []string) error {
	var conns []net.Conn
	for _, follower := range followers {
		c, err := net.DialTimeout("tcp", follower, dialTimeout)
		if err != nil {
			return err
		}
		conns = append(conns, c)
	}
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	if len(conns) > 0 {
		return floor.Lead(ctx, ln, conns, path)
	}
	defer context.AfterFunc(ctx, func() { _ = ln.Close() })()
	for err == nil {
		var leader net.Conn
		if leader, err = ln.Accept(); err == nil {
			stop := context.AfterFunc(ctx, func() { _ = leader.Close() })
			err = errors.Join(floor.Follow(leader, path), leader.Close())
			stop()
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// yardstick is the processes of the echo or the floor.
type yardstick struct {
	binary, dir string
	processes   []*process
	addr        string // of the last one
}

// start starts a subcommand of bench with a free address, and waits until it listens there.
func (y *yardstick) start(ctx context.Context, args ...string) error {
	free, err := addresses(1)
	if err != nil {
		return err
	}
	y.addr = free[0]
	p := &process{
		argv:    append(append([]string{y.binary, "bench"}, args...), "--http", y.addr),
		logPath: filepath.Join(y.dir, strconv.Itoa(len(y.processes))+".log"),
	}
	if err := p.start(); err != nil {
		return err
	}
	y.processes = append(y.processes, p)
	return await(ctx, args[0]+" that listens", readyWithin, func() error {
		c, err := net.DialTimeout("tcp", y.addr, time.Second)
		if err == nil {
			_ = c.Close()
		}
		return err
	})
}

func (y *yardstick) startEcho(ctx context.Context) error { return y.start(ctx, "echo-server") }

func (y *yardstick) startFloor(ctx context.Context) error {
	var followers []string
	for i := range usualNodes {
		args := []string{"floor-server", "--log", filepath.Join(y.dir, strconv.Itoa(i))}
		if i == usualNodes-1 {
			args = append(args, followers...)
		}
		if err := y.start(ctx, args...); err != nil {
			return err
		}
		followers = append(followers, "--follower", y.addr)
	}
	return nil
}

func (r *runner) echo(ctx context.Context, callers []int) error {
	return r.measureYardstick(ctx, systemEcho, (*yardstick).startEcho, callers)
}

func (r *runner) floor(ctx context.Context, callers []int) error {
	return r.measureYardstick(ctx, systemFloor, (*yardstick).startFloor, callers)
}

// measureYardstick starts a yardstick, measures it with each number of callers, and stops it.
func (r *runner) measureYardstick(ctx context.Context, system string, start func(*yardstick, context.Context) error, callers []int) error {
	dir, err := os.MkdirTemp(r.dir, system)
	if err != nil {
		return err
	}
	y := &yardstick{binary: r.cfg.Binary, dir: dir}
	defer func() {
		for _, p := range y.processes {
			_ = p.stop(syscall.SIGKILL) // the data is discarded anyway
		}
		_ = os.RemoveAll(dir)
	}()
	if err := start(y, ctx); err != nil {
		return err
	}
	t := &httpTarget{
		system: system, domain: domain, addrs: []string{y.addr}, silent: true,
		tenants: []Tenant{{ID: benchTenant, Key: uncheckedKey}}, product: benchProduct, perTenant: 1,
	}
	t.prepare()
	s := &subject{target: t, system: system, plan: usual}
	for _, p := range y.processes {
		s.pids = append(s.pids, p.PID())
	}
	for _, n := range callers {
		if _, err := r.measure(ctx, s, r.optionsOf(s, Hot, n)); err != nil {
			return err
		}
	}
	if system == systemFloor && (r.cfg.Rate > 0 || !slices.Contains(callers, 1)) { // the limit is still missing
		lone := r.optionsOf(s, Hot, 1)
		lone.Rate = 0
		_, err = r.measure(ctx, s, lone)
	}
	return err
}

// uncheckedKey has the length of a real key.
const uncheckedKey = "clsk_bench_0123456789abcdefghijklmnopqrstuvwxyzABCDEF"
