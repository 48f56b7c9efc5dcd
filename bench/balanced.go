//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

const (
	// seatingEvery is the pause between two workstations' starts. HAProxy's handshakes cost more than a node's.
	seatingEvery = 25 * time.Millisecond
	// balancedLeast is the shortest measurement.
	balancedLeast = 20 * time.Second
)

// balanced measures workstations that keep a connection each to HAProxy, which has the manual's recipe.
func (r *runner) balanced(ctx context.Context) error {
	program, missing := exec.LookPath("haproxy")
	free, err := addresses(1)
	if err := errors.Join(missing, err); err != nil {
		return err
	}
	proxy, n := new(haproxy), r.cfg.Sizes.Connected
	proxy.argv = []string{program}
	_, err = r.tell(ctx, 0, story{
		scenario: "balanced", wiring: wiring{name: "HAProxy ends TLS", http2: true, front: free[0]}, prepare: proxy.prepare, run: proxy.watch,
		seats: func(*overload) float64 { return float64(n) }, seating: time.Duration(n) * seatingEvery,
	})
	return err
}

// haproxy is a balancer that ends TLS.
type haproxy struct {
	process
	idleKiB float64 // its memory without clients
}

// prepare starts it in front of a story's nodes.
func (h *haproxy) prepare(o *overload, ctx context.Context) (stop func(), err error) {
	config, err := o.rig.writeRecipe()
	if err != nil {
		return nil, err
	}
	h.argv, h.logPath = append(h.argv, "-f", config), config+".log"
	if err := h.start(); err != nil {
		return nil, err
	}
	stop = func() { _ = h.stop(syscall.SIGKILL) } // it has no data
	err = await(ctx, "HAProxy that listens", readyWithin, func() error {
		conn, err := net.DialTimeout("tcp", o.wiring.front, time.Second)
		if err != nil {
			return fmt.Errorf("%w: %s", err, h.lastLines(lastWords))
		}
		return conn.Close()
	})
	if err == nil {
		h.idleKiB, err = procField(h.PID(), "status", "VmRSS:")
	}
	if err != nil {
		stop()
	}
	return stop, err
}

// watch notes what heartbeats cost the balancer, and how often it took a node out.
func (h *haproxy) watch(o *overload, ctx context.Context) error {
	used, beats := processorTime(h.PID()), o.beats.Load()
	err := o.watch(ctx, max(o.beatsOf(overloadBeats), balancedLeast))
	used, beats = processorTime(h.PID())-used, o.beats.Load()-beats
	o.figures["haproxy_cpu_us_per_heartbeat"] = float64(used.Microseconds() / max(beats, 1))
	peak, unknown := procField(h.PID(), "status", "VmHWM:")
	log, unread := os.ReadFile(h.logPath)
	o.figures["haproxy_memory_per_workstation_kib"] = (peak - h.idleKiB) / float64(max(o.seated.Load(), 1))
	o.figures["nodes_taken_out"] = float64(strings.Count(string(log), " is DOWN"))
	return errors.Join(err, unknown, unread)
}

var haproxyRecipe = regexp.MustCompile("(?s)<!-- recipe: haproxy ends TLS -->\n```\n(.*?)```")

// writeRecipe writes the manual's configuration of HAProxy with the cluster's addresses and files, and returns its path.
func (c *rig) writeRecipe() (string, error) {
	if len(c.servers) != usualNodes {
		return "", fmt.Errorf("the recipe for HAProxy is for %d nodes", usualNodes)
	}
	page, unknown := cloudlicenses.Manual.ReadFile("docs/operators/set-up-a-load-balancer.md")
	cert, noCert := os.ReadFile(filepath.Join(c.certDir(), c.servers[0].id, pki.NodeCertFile))
	key, noKey := os.ReadFile(filepath.Join(c.certDir(), c.servers[0].id, pki.NodeKeyFile))
	recipe := haproxyRecipe.FindSubmatch(page)
	if recipe == nil {
		unknown = errors.Join(unknown, errors.New("the manual has no recipe for HAProxy"))
	}
	if err := errors.Join(unknown, noCert, noKey); err != nil {
		return "", err
	}
	changes := []string{"user haproxy", "", "bind :443", "bind " + c.cfg.front, "/etc/haproxy", c.certDir(), "example.com", domain}
	for i, s := range c.servers {
		_, admin, _ := strings.Cut(s.admin, ":")
		listed := fmt.Sprintf("10.0.0.%d:443", i+1)
		changes = append(changes, listed, s.http+" port "+admin)
	}
	path := filepath.Join(c.certDir(), "haproxy.cfg")
	return path, errors.Join(
		os.WriteFile(filepath.Join(c.certDir(), domain+".pem"), append(cert, key...), 0o600),
		os.WriteFile(path, []byte(strings.NewReplacer(changes...).Replace(string(recipe[1]))), 0o600))
}
