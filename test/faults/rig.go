package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

const (
	// readyWithin bounds a start, and a recovery once every fault is healed.
	readyWithin = 45 * time.Second
	rigDomain   = "localhost"
	joinToken   = "fault-harness-join-token"
	clockFlag   = "--clock-offset-file"
)

// rigConfig says what cluster to build.
type rigConfig struct {
	dir    string // everything of this rig, logs included
	binary string
	// release is another release's binary, which runs by turns with binary.
	release string
	upgrade bool // start with release, to be upgraded to binary
	nodes   int
	// founders form the cluster; further nodes join it and hold no license group.
	founders int
	groups   int
	env      []string // of the servers
	flags    []string // more server flags
	// network puts each node into a network namespace of its own and secures
	// the cluster; nil: on loopback.
	network *network
	secure  bool // secures the cluster on loopback, too
	found   *findings
	conditions
	// slowable starts the nodes on disks that can be slowed down.
	slowable bool
}

// rig is a cluster of real processes.
type rig struct {
	added     int // license groups, beyond those that the cluster was formed with
	cfg       rigConfig
	nodes     []*process
	op        *operator
	gate      *gateway
	ca        string // path of the CA's certificate; empty: plain
	trust     trust
	surprises atomic.Int64
	closed    atomic.Bool

	mu    sync.Mutex
	addrs []peerAddress // of the nodes, in their order
}

// newRig prepares the nodes; nothing runs yet.
func newRig(cfg rigConfig) (*rig, error) {
	r := &rig{cfg: cfg, op: &operator{client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 8}}}}
	var tlsConfig *tls.Config
	if cfg.secured() {
		if err := r.makeCertificates(); err != nil {
			return nil, err
		}
		tlsConfig = r.trust.config()
		r.op.client.Transport = &http.Transport{MaxIdleConnsPerHost: 8, TLSClientConfig: tlsConfig}
	}
	if err := r.layOut(); err != nil {
		return nil, err
	}
	r.gate = newGateway(rigDomain, r.nodes, tlsConfig)
	return r, nil
}

// layOut chooses addresses and command lines.
func (r *rig) layOut() error {
	for i := range r.cfg.nodes {
		client, ports := r.cfg.clientIP(i), [2]string{"8080", "8081"}
		if r.cfg.network == nil {
			if err := freePorts(ports[:]); err != nil {
				return err
			}
		}
		at, err := r.freshAddress()
		if err != nil {
			return err
		}
		r.addrs = append(r.addrs, peerAddress{})
		if err := r.moveTo(i, at); err != nil {
			return err
		}
		p := r.newProcess(i, net.JoinHostPort(client, ports[0]), net.JoinHostPort(client, ports[1]))
		if r.cfg.slowable {
			if p.disk, err = slow.NewDisk(); err != nil {
				return err
			}
			p.disk.SetDelay(r.cfg.syncOf(i))
		}
		r.nodes = append(r.nodes, p)
	}
	return nil
}

// newProcess makes node i's command line.
func (r *rig) newProcess(i int, edge, admin string) *process {
	id := "n" + strconv.Itoa(i+1)
	dir := filepath.Join(r.cfg.dir, id)
	expect := r.cfg.founders
	if i >= expect {
		expect = 0 // it joins what the others form
	}
	argv := []string{
		r.cfg.binary, "server", "--node-id", id, "--data-dir", dir, "--http", edge, "--admin", admin,
		"--bootstrap-expect", strconv.Itoa(expect), "--groups", strconv.Itoa(r.cfg.groups),
		"--replicas", "3", "--domain", rigDomain, "--ready-file", r.readyFile(id), clockFlag, r.clockFile(id),
		"--mail-dir", r.mailDir(),
	}
	if r.cfg.secured() {
		argv = append(argv, "--join-token-file", r.tokenFile())
	} else {
		argv = append(argv, "--join-token", joinToken)
	}
	if r.cfg.wrongClock && i == wrongClockAt {
		argv = append(argv, "--clock-offset", wrongClockBy.String())
	}
	scheme := "http://"
	if !r.cfg.secured() {
		argv = append(argv, "--insecure")
	} else {
		scheme = "https://"
		argv = append(argv, "--cert-dir", filepath.Join(r.certDir(), id), "--kek-file", r.kekFile())
	}
	if r.cfg.network != nil {
		argv = append(r.cfg.network.within(i), argv...)
	}
	return &process{
		binary: r.cfg.binary, release: r.cfg.release, upgrades: r.cfg.upgrade, older: r.cfg.upgrade, starts: i,
		id: id, argv: append(argv, r.cfg.flags...), env: r.cfg.env, dir: dir, logPath: filepath.Join(r.cfg.dir, id+".log"),
		http: scheme + edge, admin: scheme + admin, place: func() []string { return r.place(i) }, surprise: r.surprised,
	}
}

func (r *rig) clockFile(id string) string { return filepath.Join(r.cfg.dir, id+".clock") }
func (r *rig) readyFile(id string) string { return filepath.Join(r.cfg.dir, id+".ready.json") }
func (r *rig) backupDir() string          { return filepath.Join(r.cfg.dir, "backups") }
func (r *rig) mailDir() string            { return filepath.Join(r.cfg.dir, "mail") }
func (r *rig) certDir() string            { return filepath.Join(r.cfg.dir, "certs") }

// surprisesMended bounds how often nodes that ended by themselves are started
// again, as a supervisor would.
const surprisesMended = 100

// surprised records a process that ended by itself, and starts it again.
func (r *rig) surprised(n *process, err error) {
	r.cfg.found.add(flawExit, "%s ended by itself: %v\n%s", n.id, err, n.logTail(12))
	if r.surprises.Add(1) > surprisesMended {
		return
	}
	time.Sleep(time.Second)
	if !r.closed.Load() && !n.Running() {
		_ = n.start() // a node that is missing is found by who waits for it
	}
}

// run runs the binary's operator commands and returns its standard output.
func (r *rig) run(args ...string) ([]byte, error) {
	cmd := exec.Command(r.cfg.binary, args...)
	cmd.Env = append(os.Environ(), "CLOUDLICENSES_ADMIN_TOKEN="+r.op.token)
	var out, complaint bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaint
	if err := cmd.Run(); err != nil {
		return out.Bytes(), fmt.Errorf("%s: %w: %.500s", strings.Join(args, " "), err, complaint.String())
	}
	return out.Bytes(), nil
}

// start starts every node and waits until the cluster serves.
func (r *rig) start(ctx context.Context) error {
	for _, n := range r.nodes {
		if err := os.MkdirAll(filepath.Dir(n.dir), 0o700); err != nil {
			return err
		}
		if err := n.start(); err != nil {
			return err
		}
	}
	if err := await(ctx, "ready files", r.cfg.patience(), r.readToken); err != nil {
		return fmt.Errorf("%w\n%s", err, r.nodes[0].logTail(15))
	}
	return r.awaitHealthy(ctx)
}

// readToken takes the admin token from the ready files, which all must agree.
func (r *rig) readToken() error {
	var token string
	for _, n := range r.nodes {
		b, err := os.ReadFile(r.readyFile(n.id))
		if err != nil {
			return err
		}
		var ready struct {
			AdminToken string `json:"admin_token"`
		}
		if err := json.Unmarshal(b, &ready); err != nil {
			return err
		}
		if token != "" && token != ready.AdminToken {
			return errors.New("nodes differ in their admin token")
		}
		token = ready.AdminToken
	}
	r.op.token = token
	return nil
}

// awaitHealthy waits until every node is ready, sees all others where they are,
// and each group has a leader and all of its voters.
func (r *rig) awaitHealthy(ctx context.Context) error {
	// An empty node gets its replicas one after the other, with about 50 syncs each.
	replicas := time.Duration(50*(r.cfg.groups+1)) * r.cfg.syncOf(slowNodeAt)
	return await(ctx, "a healthy cluster", max(r.cfg.patience(), readyWithin+replicas), func() error {
		for _, n := range r.nodes {
			if !n.Serving() {
				return fmt.Errorf("%s does not run", n.id)
			}
			if err := r.op.ready(ctx, n.admin); err != nil {
				return err
			}
		}
		if err := r.seesEveryone(ctx); err != nil {
			return err
		}
		_, err := r.leaders(ctx)
		return err
	})
}

// seesEveryone returns nil when every node holds every other for alive, at the
// address where that one is, and knows all voters of each group.
func (r *rig) seesEveryone(ctx context.Context) error {
	for _, n := range r.nodes {
		view, err := r.op.at(n.admin).Cluster(ctx)
		if err != nil {
			return err
		}
		for i, other := range r.nodes {
			if m := member(view, other.id); m.State != "alive" || m.Raft != r.address(i).raft {
				return fmt.Errorf("%s sees %s %q at %s, and it runs at %s", n.id, other.id, m.State, m.Raft, r.address(i).raft)
			}
		}
		for _, g := range view.Groups {
			if voters := votersOf(g); voters < min(3, r.cfg.founders) {
				return fmt.Errorf("%s sees %d voters of group %d", n.id, voters, g.ID)
			}
		}
	}
	return nil
}

// leaders returns the leader of each group; an error where one has none or a
// replica does not answer.
func (r *rig) leaders(ctx context.Context) (map[string]*process, error) {
	view, err := r.view(ctx)
	if err != nil {
		return nil, err
	}
	byGroup := map[string]*process{}
	for _, g := range view.Groups {
		n := r.node(mgmt.Value(g.Leader))
		if n == nil {
			return nil, fmt.Errorf("group %d has no leader", g.ID)
		}
		byGroup[groupID(g)] = n
	}
	if want := r.cfg.groups + r.added + 1; len(byGroup) < want {
		return nil, fmt.Errorf("%d groups are known, want %d", len(byGroup), want)
	}
	return byGroup, nil
}

// view asks the first node that answers for the state of the cluster.
func (r *rig) view(ctx context.Context) (mgmt.Cluster, error) {
	err := errors.New("no node runs")
	for _, n := range r.nodes {
		if !n.Serving() {
			continue
		}
		var v mgmt.Cluster
		if v, err = r.op.at(n.admin).Cluster(ctx); err == nil {
			return v, nil
		}
	}
	return mgmt.Cluster{}, err
}

// node finds a node by id; nil: none.
func (r *rig) node(id string) *process {
	for _, n := range r.nodes {
		if n.id == id {
			return n
		}
	}
	return nil
}

// terms sums the terms of all groups: their growth counts elections.
func (r *rig) terms(ctx context.Context) (uint64, error) {
	view, err := r.view(ctx)
	var sum uint64
	for _, g := range view.Groups {
		sum += uint64(g.Term)
	}
	return sum, err
}

// close ends every process of the rig.
func (r *rig) close() {
	r.closed.Store(true)
	var wg sync.WaitGroup
	for _, n := range r.nodes {
		wg.Go(func() {
			n.End()
			if n.disk != nil {
				n.disk.Close()
			}
		})
	}
	wg.Wait()
}

// freePorts finds as many ports as there is room for.
func freePorts(ports []string) error {
	base, err := freeport.Ports(len(ports))
	for i := range ports {
		ports[i] = strconv.Itoa(base + i)
	}
	return err
}
