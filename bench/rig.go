//go:build linux

package bench

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	domain    = "localhost"
	joinToken = "bench-join-token"
	// readyWithin is how long a start may take.
	readyWithin = time.Minute
	// lastWords is the number of lines from a node's log that are included in an error.
	lastWords = 8
	// adminTimeout bounds a call to an admin address; the longest one creates a million
	// licenses.
	adminTimeout = 15 * time.Minute
)

// rigConfig configures the cluster to start.
type rigConfig struct {
	binary string // the cloudlicenses executable
	dir    string // for everything, including logs
	nodes  int
	groups int
	// secured gives the nodes certificates; otherwise they run with --insecure.
	secured bool
	// snapshotEntries is the number of log entries between two snapshots; 0: the default.
	snapshotEntries int
	// resolver is a DNS server for sign-ups. With one, the nodes may also ask an OpenID provider on loopback.
	resolver string
	// front is the address of a balancer that ends TLS; empty: there is none.
	front string
	small NodeSize
}

// server is a node of the cluster.
type server struct {
	process
	id          string
	http, admin string // host:port
	dir         string
	mails       string // directory for the mails it sends
	ready       string // path of its ready file
}

// rig is a cluster of server processes on loopback.
type rig struct {
	cfg     rigConfig
	servers []*server
	token   string
	tls     *tls.Config // for clients; nil: plaintext
	client  *http.Client
}

// startRig starts a cluster and waits until it is ready. If that fails, it stops what it
// has started.
func startRig(ctx context.Context, cfg rigConfig) (*rig, error) {
	c := &rig{cfg: cfg}
	if err := os.MkdirAll(cfg.dir, 0o700); err != nil {
		return nil, err
	}
	if cfg.secured {
		if err := c.makeCertificates(); err != nil {
			return nil, err
		}
	}
	c.client = &http.Client{Timeout: adminTimeout, Transport: &http.Transport{TLSClientConfig: c.tls}}
	if err := c.layOut(); err != nil {
		return nil, err
	}
	for _, s := range c.servers {
		if err := s.start(); err != nil {
			c.stop()
			return nil, err
		}
	}
	if err := await(ctx, "cluster that serves", readyWithin, c.readToken); err != nil {
		err = fmt.Errorf("%w\n%s", err, c.servers[0].lastLines(lastWords))
		c.stop()
		return nil, err
	}
	return c, nil
}

// layOut assigns addresses and command lines.
func (c *rig) layOut() error {
	const perNode = 4
	addrs, err := addresses(perNode * c.cfg.nodes)
	if err != nil {
		return err
	}
	var gossip []string
	for i := range c.cfg.nodes {
		gossip = append(gossip, addrs[perNode*i+3])
	}
	for i := range c.cfg.nodes {
		a := addrs[perNode*i : perNode*(i+1)]
		id := "n" + strconv.Itoa(i+1)
		s := &server{id: id, http: a[0], admin: a[1], dir: filepath.Join(c.cfg.dir, id), ready: filepath.Join(c.cfg.dir, id+".ready.json"), mails: filepath.Join(c.cfg.dir, id+".mails")}
		s.logPath = filepath.Join(c.cfg.dir, id+".log")
		s.argv = []string{
			c.cfg.binary, "server", "--node-id", id, "--data-dir", s.dir,
			"--http", a[0], "--admin", a[1], "--raft", a[2], "--gossip", a[3], "--join", strings.Join(gossip, ","),
			"--bootstrap-expect", strconv.Itoa(c.cfg.nodes), "--join-token", joinToken, "--groups", strconv.Itoa(c.cfg.groups),
			"--replicas", strconv.Itoa(c.cfg.nodes), "--domain", domain, "--ready-file", s.ready, "--log-level", "warn", "--mail-dir", s.mails,
			"--snapshot-entries", strconv.Itoa(c.cfg.snapshotEntries),
		}
		if c.cfg.resolver != "" {
			s.argv = append(s.argv, "--dns-resolver", c.cfg.resolver, "--webhook-allow-private")
		}
		if _, port, behind := strings.Cut(c.cfg.front, ":"); behind {
			s.argv = append(s.argv, "--trusted-proxies", "127.0.0.1", "--advertise-http", "https://vendors."+domain+":"+port)
		}
		if c.cfg.secured {
			s.argv = append(s.argv, "--cert-dir", filepath.Join(c.certDir(), id), "--kek-file", filepath.Join(c.certDir(), "kek.key"))
		} else {
			s.argv = append(s.argv, "--insecure")
		}
		if files := c.cfg.small.Files; files > 0 { // the hard limit too, to which Go raises the other
			s.argv = append([]string{"sh", "-c", `ulimit -n "$0" && exec "$@"`, strconv.Itoa(files)}, s.argv...)
		}
		if mib := c.cfg.small.MemoryMiB; mib > 0 {
			s.env = []string{fmt.Sprintf("GOMEMLIMIT=%dMiB", mib)}
		}
		c.servers = append(c.servers, s)
	}
	return nil
}

func (c *rig) certDir() string { return filepath.Join(c.cfg.dir, "certs") }

// makeCertificates creates a CA and a certificate for each node.
func (c *rig) makeCertificates() error {
	commands := [][]string{{"cert", "create-ca", "--cert-dir", c.certDir()}}
	for i := range c.cfg.nodes {
		commands = append(commands, []string{
			"cert", "create-node", "--cert-dir", c.certDir(), "--node-id", "n" + strconv.Itoa(i+1), "--domain", domain, "--host", "127.0.0.1",
		})
	}
	for _, args := range commands {
		if out, err := exec.Command(c.cfg.binary, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", strings.Join(args[:2], " "), err, out)
		}
	}
	pool, err := caPool(filepath.Join(c.certDir(), "ca.crt"))
	if err != nil {
		return err
	}
	c.tls = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS13, NextProtos: []string{"http/1.1"}}
	return nil
}

// readToken reads the admin token from the nodes' ready files; it fails until all of them
// exist.
func (c *rig) readToken() error {
	for _, s := range c.servers {
		if !s.Running() {
			return fmt.Errorf("%s has ended", s.id)
		}
		b, err := os.ReadFile(s.ready)
		if err != nil {
			return err
		}
		var ready struct {
			AdminToken string `json:"admin_token"`
		}
		if err := json.Unmarshal(b, &ready); err != nil {
			return err
		}
		c.token = ready.AdminToken
	}
	return nil
}

// stop kills all processes.
func (c *rig) stop() {
	for _, s := range c.servers {
		_ = s.stop(syscall.SIGKILL) // the data is discarded anyway
	}
	c.client.CloseIdleConnections()
}

// deaths returns an error with the last log lines of each node that has exited, or nil if
// all are running.
func (c *rig) deaths() error {
	var errs []error
	for _, s := range c.servers {
		if !s.Running() {
			errs = append(errs, fmt.Errorf("%s has ended: %s", s.id, s.lastLines(lastWords)))
		}
	}
	return errors.Join(errs...)
}

// pids returns the pids of the running nodes.
func (c *rig) pids() []int {
	var pids []int
	for _, s := range c.servers {
		if s.Running() {
			pids = append(pids, s.PID())
		}
	}
	return pids
}

// admin returns a client for a node's admin address.
func (c *rig) admin(s *server) mgmt.Client { return c.api(s.admin, "", c.token) }

// api returns a client for an address, with this Host header and token unless they are empty.
func (c *rig) api(addr, host, token string) mgmt.Client {
	scheme := "http://"
	if c.cfg.secured {
		scheme = "https://"
	}
	return mgmt.Client{
		URL: scheme + addr, Host: host, Token: token, HTTP: c.client, Intercept: mgmt.Verbose,
		Header: http.Header{"Sec-Fetch-Site": {"same-origin"}}, // like a page on that host, which is required to log in
	}
}

// seats is the size of a pool, more than enough for any load.
const seats = 1_000_000

// createTenant creates a tenant with pools for the products product-0000 and so on, as
// `tenant create` does.
func (c *rig) createTenant(ctx context.Context, id, product string, pools int) (Tenant, error) {
	return c.createTenantFor(ctx, id, product, pools, "")
}

// createTenantFor is createTenant with an owner, who is sent a mail.
func (c *rig) createTenantFor(ctx context.Context, id, product string, pools int, owner string) (Tenant, error) {
	created, err := c.admin(c.servers[0]).CreateTenant(ctx, mgmt.NewTenant{
		ID: id, Plan: "enterprise", OwnerEmail: mgmt.Optional(owner),
		Licenses: mgmt.NewTenantLicenses{Product: product, Commit: new(int64(seats)), Count: new(int64(pools))},
	})
	if err != nil {
		return Tenant{}, fmt.Errorf("tenant %s: %w", id, err)
	}
	if created.APIKey == "" {
		return Tenant{}, errors.New("a tenant was made without an API key")
	}
	return Tenant{ID: id, Key: created.APIKey}, nil
}

// creators is the number of tenants created concurrently.
const creators = 8

// populate creates the tenants of a plan, and returns them as a target.
func (c *rig) populate(ctx context.Context, p plan) (*httpTarget, error) {
	tenants := make([]Tenant, p.tenants)
	var group errgroup.Group
	group.SetLimit(creators)
	for i := range tenants {
		group.Go(func() (err error) {
			id := benchTenant
			if p.tenants > 1 {
				id += strconv.Itoa(i)
			}
			tenants[i], err = c.createTenant(ctx, id, benchProduct, p.pools)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	t := c.target(tenants, p.pools)
	t.batch = p.batch
	if p.route == RouteLeader {
		return t, t.findLeaders()
	}
	return t, nil
}

// at returns the node with a public address, or nil.
func (c *rig) at(addr string) *server {
	for _, s := range c.servers {
		if s.http == addr {
			return s
		}
	}
	return nil
}
