package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tightKind takes minutes, so it strikes once, and only in a longRun or by its name.
var tightKind = faultKind{"tight-disks", 0, (*nemesis).tightDisks}

const (
	longRun      = 20 * time.Minute
	tightReserve = 32 << 20
	// The history of the large tenant doesn't fit on the disks twice.
	largeBatches, smallBatches = 2000, 100
	rewrittenWithin            = 5 * time.Minute
	longestGap                 = 15 * time.Second
	erasedPerson               = "leaver"
)

// tightCluster is a cluster beside the one under test, on disks of its own.
type tightCluster struct {
	*rig
	disks                  []*fickleDisk
	large, small, neighbor *tenant
	owner                  *tenant // a session of large
}

// tightDisks takes a cluster whose disks are two thirds full through each kind of copy. None may touch the reserve.
func (n *nemesis) tightDisks(ctx context.Context) (s strike, err error) {
	s.Target = "a new cluster"
	dir, err := os.MkdirTemp(n.rig.cfg.dir, "tight-")
	if err != nil {
		return s, err
	}
	c := &tightCluster{}
	c.rig, err = newRig(rigConfig{
		dir: dir, binary: n.rig.cfg.binary, nodes: 3, founders: 3, groups: 2, env: n.rig.cfg.env, found: n.found,
		flags: []string{"--min-free-disk", strconv.Itoa(tightReserve)},
	})
	if err != nil {
		return s, err
	}
	defer func() {
		c.close()
		for _, d := range c.disks {
			err = errors.Join(err, d.close())
		}
		if s.Effective = err == nil; err != nil {
			n.found.add(flawSpace, "%v; see %s", err, dir)
		}
	}()
	if err := c.fill(ctx); err != nil {
		return s, err
	}
	s.Detail = fmt.Sprintf("%d MiB free, and at least", c.leastFree()>>20)
	for _, step := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"erasure", c.erase}, {"new data key", c.rekey}, {"move", c.move},
		{"move that waits", c.moveTooMuch}, {"replaced node", c.replace}, {"restore", c.restore},
	} {
		began := time.Now()
		least, gap, err := c.watching(ctx, step.run)
		if gap > longestGap && step.name != "restore" { // which stops all nodes
			err = errors.Join(fmt.Errorf("the neighbor got no seat for %s", gap), err)
		}
		if s.Detail += fmt.Sprintf(" · %d in %s (%.0f s)", least>>20, step.name, time.Since(began).Seconds()); err != nil {
			return s, fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return s, nil
}

// fill starts the cluster, writes history, and then shrinks the disks.
func (c *tightCluster) fill(ctx context.Context) (err error) {
	for _, p := range c.nodes {
		d, err := mountDisk(p.dir, `mkdir -p "$FOLDER" && mount -t tmpfs -o size=2g,mode=700 none "$FOLDER"`)
		if err != nil {
			return err
		}
		c.disks, p.argv = append(c.disks, d), append(d.within(), p.argv...)
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	const email = "owner@large.example"
	create := func(id string, flags ...string) (t *tenant) {
		if err == nil {
			t, err = c.createTenant(ctx, tenantSpec{id, entitlement{Commit: 100_000}, 1}, flags...)
		}
		return t
	}
	if c.large, c.small, c.neighbor = create("large", "--owner-email", email), create("small"), create("neighbor"); err != nil {
		return err
	}
	if err := errors.Join(c.work(ctx, c.small, smallBatches), c.work(ctx, c.large, largeBatches)); err != nil {
		return err
	}
	if c.owner, err = c.logIn(ctx, c.large, email); err != nil {
		return err
	}
	for _, p := range c.nodes { // which writes what they have in memory
		if err := errors.Join(p.Terminate(drainWithin), p.start(), c.awaitHealthy(ctx)); err != nil {
			return err
		}
	}
	size := (2<<30 - c.leastFree()) * 3 / 2
	for _, d := range c.disks {
		err = errors.Join(err, d.run(fmt.Sprintf(`mount -o remount,size=%d "$FOLDER"`, size)))
	}
	return err
}

// work checks out and returns batches of seats, with names that can't be compressed. One in ten is the erased person's.
func (c *tightCluster) work(ctx context.Context, t *tenant, batches int) error {
	send := func(ops []map[string]any) (answer, error) {
		return c.ask(ctx, attempt{tenant: t, method: "POST", path: "/api/v1/licenses/batch", body: map[string]any{"operations": ops}})
	}
	for range batches {
		ops := make([]map[string]any, 100)
		for i := range ops {
			user := erasedPerson
			for i%10 != 0 && len(user) < 200 {
				user += rand.Text()
			}
			ops[i] = map[string]any{"op": "checkout", "product_id": t.pools[0].product, "user": user}
		}
		ans, err := send(ops)
		var reply struct{ Results []checkoutReply }
		if err != nil || json.Unmarshal(ans.body, &reply) != nil || len(reply.Results) != len(ops) || reply.Results[0].LeaseID == "" {
			return errors.Join(err, fmt.Errorf("a batch of checkouts got %.300s", ans.body))
		}
		for i, r := range reply.Results {
			ops[i] = map[string]any{"op": "return", "lease_id": r.LeaseID}
		}
		if _, err := send(ops); err != nil {
			return err
		}
	}
	return nil
}

func (c *tightCluster) leastFree() uint64 {
	least := ^uint64(0)
	for _, d := range c.disks {
		disk, _ := vfs.Default.GetDiskUsage(d.seen()) // a failure counts as full
		least = min(least, disk.AvailBytes)
	}
	return least
}

// watching runs a step while the neighbor checks out, and ends it if the neighbor is refused for lack of space.
// It returns the least free space, and the longest time without a grant.
func (c *tightCluster) watching(ctx context.Context, step func(context.Context) error) (least uint64, gap time.Duration, err error) {
	ctx, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	var refused error
	least = c.leastFree()
	watcher.Go(func() {
		checkout := (&operation{pool: c.neighbor.pools[0], req: request{Kind: opCheckout, User: "neighbor", Count: 1}}).attempt()
		for granted := time.Now(); ctx.Err() == nil; sleep(ctx, 100*time.Millisecond) {
			ans := c.gate.do(0, checkout, attemptTimeout)
			least, gap = min(least, c.leastFree()), max(gap, time.Since(granted))
			switch {
			case ans.status == http.StatusCreated:
				granted = time.Now()
			case ans.code == "storage_full":
				refused = errors.New("a neighbor's checkout got storage_full")
				stop()
			}
		}
	})
	err = step(ctx)
	stop()
	watcher.Wait()
	if least < tightReserve {
		err = errors.Join(fmt.Errorf("only %d MiB were free", least>>20), err)
	}
	return least, gap, errors.Join(refused, err)
}

// erase erases a person while a node is down for a time, so that it has to catch up.
func (c *tightCluster) erase(ctx context.Context) error {
	const path = "/api/v1/privacy/erasures"
	if _, err := c.ask(ctx, attempt{tenant: c.owner, method: "POST", path: path, body: map[string]any{"names": []string{erasedPerson}}}); err != nil {
		return err
	}
	if err := c.nodes[2].Kill(); err != nil {
		return err
	}
	sleep(ctx, 20*time.Second)
	if err := c.nodes[2].start(); err != nil {
		return err
	}
	return await(ctx, "the erasure's end", rewrittenWithin, func() error {
		sleep(ctx, time.Second)
		ans, err := c.ask(ctx, attempt{tenant: c.owner, method: "GET", path: path})
		if err == nil && !bytes.Contains(ans.body, []byte(`"done"`)) {
			return fmt.Errorf("%.200s", ans.body)
		}
		return errors.Join(err, c.awaitHealthy(ctx))
	})
}

func (c *tightCluster) rekey(ctx context.Context) error {
	if _, err := c.operate(c.nodes[0], "tenant", "rotate-data-key", c.large.id); err != nil {
		return err
	}
	return await(ctx, "the old key's end", rewrittenWithin, func() error {
		for _, p := range c.nodes {
			if !p.complained("the old keys are deleted") {
				return fmt.Errorf("%s still has it", p.id)
			}
		}
		return nil
	})
}

var otherGroup = map[string]string{"1": "2", "2": "1"}

// move also has the source delete history, as retention does.
func (c *tightCluster) move(context.Context) error {
	_, err := c.operate(c.nodes[0], "cluster", "move-tenant", c.small.id, "--to", otherGroup[c.small.group], "--wait", rewrittenWithin.String())
	return err
}

// moveTooMuch asks to move the tenant that doesn't fit twice, and cancels that once it waits.
func (c *tightCluster) moveTooMuch(ctx context.Context) error {
	if _, err := c.operate(c.nodes[0], "cluster", "move-tenant", c.large.id, "--to", otherGroup[c.large.group], "--wait", "10s"); err == nil {
		return errors.New("the tenant has moved, although it doesn't fit")
	}
	waits := await(ctx, "a status that says what the move waits for", readyWithin, func() error {
		sleep(ctx, time.Second)
		status, err := c.operate(c.nodes[0], "cluster", "status")
		if !bytes.Contains(status, []byte("receiving tenant large")) {
			return errors.Join(err, fmt.Errorf("%s", status))
		}
		return nil
	})
	_, err := c.operate(c.nodes[0], "cluster", "move-tenant", c.large.id, "--cancel")
	return errors.Join(waits, err)
}

const emptyFolder = `find "$FOLDER" -mindepth 1 -delete`

func (c *tightCluster) replace(ctx context.Context) error {
	if err := errors.Join(c.nodes[1].Kill(), c.disks[1].run(emptyFolder), c.nodes[1].start()); err != nil {
		return err
	}
	// If the leader still has its whole log, the node replays the erasure, at the pace of a tight disk.
	return await(ctx, "the new replicas", rewrittenWithin, func() error { return c.awaitHealthy(ctx) })
}

// restore replaces the cluster with its backup.
func (c *tightCluster) restore(ctx context.Context) error {
	if _, err := c.operate(c.nodes[0], "cluster", "backup", "--to", c.backupDir()); err != nil {
		return err
	}
	kek := c.backupDir() + ".key"
	err := copyFile(strings.Replace(c.kekFile(), c.nodes[0].dir, c.disks[0].seen(), 1), kek)
	for i, p := range c.nodes {
		err = errors.Join(err, p.Kill(), c.disks[i].run(emptyFolder))
	}
	if err != nil {
		return err
	}
	c.nodes[0].dir = c.disks[0].seen()
	return c.startRestored(ctx, c.backupDir(), kek)
}
