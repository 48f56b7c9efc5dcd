package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// network puts each node into a network namespace with two links: one to the
// harness's clients, one to its peers. Cutting the second leaves the node
// reachable by clients, which is when a deposed leader could do harm.
//
//	harness ── bridge c ──┬── n1 ──┬── bridge p
//	                      ├── n2 ──┤
//	                      └── n3 ──┘
type network struct {
	name  string // prefix of all it makes
	octet int    // of its two subnets 10.<octet>.1.0/24 and 10.<octet>.2.0/24
	nodes int
	peers []string   // the nodes' addresses towards each other; empty: none yet
	given int        // last number of the address given out last
	taps  []*os.File // the ends of links with a delay
}

// isolatedVariable is set once the harness has a network namespace of its own.
const isolatedVariable = "FAULTS_ISOLATED"

// isolateHarness re-executes this process in a new network namespace, and returns nil in the new
// process. Other programs would notice bridges in the host's namespace: Chromium aborts its requests
// whenever an address comes or goes. Without the right to make namespaces, the process stays where it is.
func isolateHarness(ctx context.Context, opt options) error {
	if os.Getenv(isolatedVariable) != "" {
		return ip("link", "set", "lo", "up")
	}
	if opt.binary == "" || opt.prove {
		source, err := sourceFolder()
		if err != nil {
			return err
		}
		// Download the modules of the server and the tests while they can be reached.
		if err := runGo(ctx, source, "list", "-deps", "-test", "-tags", "plant", "./..."); err != nil {
			return err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	runtime.LockOSThread() // only this thread moves, and exec ends the others
	defer runtime.UnlockOSThread()
	if err := unshareNetwork(); errors.Is(err, syscall.EPERM) {
		return nil
	} else if err != nil {
		return fmt.Errorf("make a network namespace: %w", err)
	}
	return syscall.Exec(self, os.Args, append(os.Environ(), isolatedVariable+"=1"))
}

// newNetwork builds bridges, namespaces and links, with a round trip added between nodes. It needs root.
func newNetwork(nodes int, roundTrip time.Duration) (*network, error) {
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("network namespaces need root")
	}
	w := &network{name: fmt.Sprintf("clf%03d", rand.IntN(1000)), octet: 64 + rand.IntN(128), nodes: nodes, peers: make([]string, nodes)}
	if err := w.build(roundTrip); err != nil {
		w.close()
		return nil, err
	}
	return w, nil
}

func (w *network) build(roundTrip time.Duration) error {
	client, peers, apart := w.name+"c", w.name+"p", w.name+"q"
	var failed error
	for _, bridge := range []string{client, peers, apart} {
		failed = errors.Join(failed, ip("link", "add", bridge, "up", "type", "bridge"))
	}
	failed = errors.Join(failed, ip("addr", "add", fmt.Sprintf("10.%d.1.254/24", w.octet), "dev", client))
	for i := range w.nodes {
		ns := w.namespace(i)
		failed = errors.Join(failed, ip("netns", "add", ns), ip("link", "add", w.port(i, "c"), "type", "veth", "peer", "name", "client", "netns", ns))
		if roundTrip > 0 {
			failed = errors.Join(failed, w.layDistant(i, roundTrip))
		} else {
			failed = errors.Join(failed, ip("link", "add", w.port(i, "p"), "type", "veth", "peer", "name", "peers", "netns", ns))
		}
		for _, link := range []string{"lo", "client", "peers"} {
			failed = errors.Join(failed, ip("-n", ns, "link", "set", link, "up"))
		}
		failed = errors.Join(failed,
			ip("link", "set", w.port(i, "c"), "master", client, "up"),
			ip("link", "set", w.port(i, "p"), "master", peers, "up"),
			ip("-n", ns, "addr", "add", w.clientIP(i)+"/24", "dev", "client"))
	}
	return failed
}

// close removes everything, in any state; what is not there is passed over.
func (w *network) close() {
	for _, tap := range w.taps {
		_ = tap.Close()
	}
	for i := range w.nodes {
		_ = ip("link", "del", w.port(i, "c"))
		_ = ip("link", "del", w.port(i, "p"))
		_ = ip("netns", "del", w.namespace(i))
	}
	_ = ip("link", "del", w.name+"c")
	_ = ip("link", "del", w.name+"p")
	_ = ip("link", "del", w.name+"q")
}

func (w *network) namespace(i int) string         { return w.name + "n" + strconv.Itoa(i+1) }
func (w *network) port(i int, side string) string { return w.name + side + strconv.Itoa(i+1) }
func (w *network) clientIP(i int) string          { return fmt.Sprintf("10.%d.1.%d", w.octet, i+1) }

// freshIP returns an address towards the peers that is nobody's, and was nobody's
// for as long as the subnet allows.
func (w *network) freshIP() (string, error) {
	const hosts = 250
	for range hosts {
		w.given = w.given%hosts + 1
		if fresh := fmt.Sprintf("10.%d.2.%d", w.octet, w.given); !slices.Contains(w.peers, fresh) {
			return fresh, nil
		}
	}
	return "", errors.New("no address is free")
}

// assign moves node i to an address, which whoever had it loses.
func (w *network) assign(i int, address string) error {
	var failed error
	for j, had := range w.peers {
		if had != "" && (j == i || had == address) {
			failed = errors.Join(failed, ip("-n", w.namespace(j), "addr", "del", had+"/24", "dev", "peers"))
			w.peers[j] = ""
		}
	}
	failed = errors.Join(failed, ip("-n", w.namespace(i), "addr", "add", address+"/24", "dev", "peers"))
	w.peers[i] = address
	for j := range w.peers { // they know the former owner's link
		failed = errors.Join(failed, ip("-n", w.namespace(j), "neigh", "flush", "dev", "peers"))
	}
	return failed
}

// within is what precedes a command line that runs beside node i; the command
// takes the place of ip, so that the process id is its own.
func (w *network) within(i int) []string { return []string{"ip", "netns", "exec", w.namespace(i)} }

// isolate cuts node i from its peers, or joins it again.
func (w *network) isolate(i int, cut bool) error {
	return ip("link", "set", w.port(i, "p"), map[bool]string{true: "down", false: "up"}[cut])
}

// split puts nodes on a bridge of their own, or back on that of the others. All
// of them keep their links to the clients.
func (w *network) split(nodes []int, cut bool) error {
	var failed error
	for _, i := range nodes {
		failed = errors.Join(failed, ip("link", "set", w.port(i, "p"), "master", w.name+map[bool]string{true: "q", false: "p"}[cut]))
	}
	return failed
}

// mute drops what node from sends to node to; the other way stays open.
func (w *network) mute(from, to int, cut bool) error {
	verb := map[bool]string{true: "add", false: "del"}[cut]
	return ip("-n", w.namespace(from), "route", verb, "blackhole", w.peers[to]+"/32")
}

// reaches reports whether node from can open a connection to an address.
func (w *network) reaches(from int, addr string) bool {
	_, err := w.connect(from, addr)
	return err == nil
}

// connect returns how long node from takes to open a connection to an address.
func (w *network) connect(from int, addr string) (time.Duration, error) {
	host, port, _ := strings.Cut(addr, ":")
	script := "began=${EPOCHREALTIME//[.,]}; exec 3<>/dev/tcp/" + host + "/" + port + " && printf %dus $((${EPOCHREALTIME//[.,]} - began))"
	argv := append(w.within(from), "timeout", "1", "bash", "-c", script)
	took, err := exec.Command(argv[0], argv[1:]...).Output()
	if err != nil {
		return 0, err
	}
	return time.ParseDuration(string(took))
}

func ip(args ...string) error {
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %.200s", strings.Join(args, " "), err, out)
	}
	return nil
}
