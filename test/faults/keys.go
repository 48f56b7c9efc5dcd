package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// keyKinds replace the keys and certificates of a secured cluster, by the steps of docs/operators.
var keyKinds = []faultKind{
	{"turn-join-token", 1, turning(func(r *rig, ctx context.Context) error { return r.turnShared(ctx, r.tokenFile()) })},
	{"turn-gossip-key", 1, turning(func(r *rig, ctx context.Context) error { return r.turnShared(ctx, r.everywhere("gossip.key")...) })},
	{"turn-kek", 1, turning((*rig).turnKEK)},
	{"renew-certificates", 1, turning(func(r *rig, ctx context.Context) error { return r.renewCertificates(ctx, r.certDir()) })},
	{"turn-ca", 1, turning((*rig).turnCA)},
}

// turning makes a fault of a procedure. Open connections outlive a key, so afterwards a node is restarted: the
// procedure took effect if that one, which knows only the new key, opens its folder and is let in.
func turning(turn func(*rig, context.Context) error) func(*nemesis, context.Context) (strike, error) {
	return func(n *nemesis, ctx context.Context) (strike, error) {
		p := n.other(nil)
		s := strike{Target: "all"}
		err := turn(n.rig, ctx)
		if err == nil {
			s.Detail = p.id + " restarted"
			err = errors.Join(p.Terminate(drainWithin), p.start())
		}
		if err == nil {
			err = n.rig.awaitHealthy(ctx)
		}
		if s.Effective = err == nil; err != nil {
			n.found.add(flawOperation, "replace a key: %v", err)
		}
		return s, err
	}
}

func (r *rig) tokenFile() string { return filepath.Join(r.cfg.dir, "join.token") }

// kekFile returns the file with the key that opens backups.
func (r *rig) kekFile() string {
	if r.cfg.secured() {
		return filepath.Join(r.certDir(), "kek.key")
	}
	return filepath.Join(r.nodes[0].dir, "kek.key")
}

// everywhere returns the paths of a file in the CA's folder and in those of the nodes.
func (r *rig) everywhere(name string) []string {
	paths := []string{filepath.Join(r.certDir(), name)}
	for _, p := range r.nodes {
		paths = append(paths, filepath.Join(r.certDir(), p.id, name))
	}
	return paths
}

// reloaded is what a node logs once it has read its keys and certificates again.
const reloaded = "the certificates were reloaded"

// reload has the nodes read their files, one after the other.
func (r *rig) reload(ctx context.Context) error {
	for _, p := range r.nodes {
		info, err := os.Stat(p.logPath)
		if err != nil {
			return err
		}
		if err := await(ctx, "SIGHUP to "+p.id, readyWithin, func() error { return p.Signal(syscall.SIGHUP) }); err != nil {
			return err
		}
		err = await(ctx, p.id+" reloads", readyWithin, func() error {
			if !p.loggedSince(info.Size(), reloaded) {
				return errors.New("its log does not say so")
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("%w\n%s", err, p.logTail(4))
		}
	}
	return nil
}

// spread writes lines into files, and has the nodes read them.
func (r *rig) spread(ctx context.Context, paths []string, lines ...string) error {
	for _, path := range paths {
		if err := atomicfile.Write(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			return err
		}
	}
	return r.reload(ctx)
}

// oldAndNew returns the keys of a file, and a new one.
func oldAndNew(path string) (old, fresh string, err error) {
	b, err := os.ReadFile(path)
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return strings.TrimSpace(string(b)), hex.EncodeToString(key), err
}

// turnShared replaces a key that nodes show each other: the new one is accepted, then used, then the only one.
func (r *rig) turnShared(ctx context.Context, paths ...string) error {
	old, fresh, err := oldAndNew(paths[0])
	if err != nil {
		return err
	}
	for _, lines := range [][]string{{old, fresh}, {fresh, old}, {fresh}} {
		if err := r.spread(ctx, paths, lines...); err != nil {
			return err
		}
	}
	return nil
}

// turnKEK has every node encrypt its data anew.
func (r *rig) turnKEK(ctx context.Context) error {
	paths := []string{r.kekFile()}
	old, fresh, err := oldAndNew(paths[0])
	if err != nil {
		return err
	}
	if err := r.spread(ctx, paths, fresh, old); err != nil {
		return err
	}
	err = await(ctx, "cluster rewrap", readyWithin, func() error { // it is to be run again if it is interrupted
		_, err := r.operate(r.nodes[0], "cluster", "rewrap")
		return err
	})
	if err != nil {
		return err
	}
	return r.spread(ctx, paths, fresh)
}

// renewCertificates gives each node a new certificate of the CA in a folder.
func (r *rig) renewCertificates(ctx context.Context, caDir string) error {
	if err := r.certifyNodes(caDir); err != nil {
		return err
	}
	for _, p := range r.nodes {
		for _, name := range []string{"node.key", "node.crt"} {
			if err := copyFile(filepath.Join(caDir, p.id, name), filepath.Join(r.certDir(), p.id, name)); err != nil {
				return err
			}
		}
	}
	if err := r.reload(ctx); err != nil {
		return err
	}
	for _, p := range r.nodes {
		if err := r.serves(ctx, p, filepath.Join(caDir, p.id)); err != nil {
			return err
		}
	}
	return nil
}

// turnCA has all trust a second CA, renews the certificates from it, and drops the first.
func (r *rig) turnCA(ctx context.Context) error {
	next, err := os.MkdirTemp(r.cfg.dir, "ca-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(next) }()
	if _, err := r.run("cert", "create-ca", "--cert-dir", next); err != nil {
		return err
	}
	old, err := os.ReadFile(r.ca)
	if err != nil {
		return err
	}
	fresh, err := os.ReadFile(filepath.Join(next, "ca.crt"))
	if err != nil {
		return err
	}
	trust := func(bundle []byte) error {
		return errors.Join(r.trust.use(bundle), r.spread(ctx, r.everywhere("ca.crt"), strings.TrimSpace(string(bundle))))
	}
	if err := trust(slices.Concat(fresh, old)); err != nil {
		return err
	}
	if err := r.renewCertificates(ctx, next); err != nil {
		return err
	}
	return errors.Join(trust(fresh), copyFile(filepath.Join(next, "ca.key"), filepath.Join(r.certDir(), "ca.key")))
}

func copyFile(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return atomicfile.Write(to, b, 0o600)
}
