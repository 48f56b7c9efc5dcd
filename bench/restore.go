//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// restore backs the cluster up, loses all of its data folders, and makes it anew of the backup, with the
// commands of an operator. The times of the restore count from the start of 'cluster restore'.
func (r *runner) restore(ctx context.Context, s *subject, figures map[string]float64) error {
	c, first := s.rig, s.rig.servers[0]
	backups, kek := filepath.Join(c.cfg.dir, "backups"), filepath.Join(c.certDir(), "kek.key")
	backup := []string{"backup", "--to", backups, "--admin", "https://" + first.admin, "--ca-file", filepath.Join(c.certDir(), "ca.crt")}
	if !c.cfg.secured {
		backup, kek = []string{"backup", "--to", backups, "--admin", "http://" + first.admin}, filepath.Join(c.cfg.dir, "kek.key")
		if err := os.Link(filepath.Join(first.dir, "kek.key"), kek); err != nil {
			return err
		}
	}
	begin := time.Now()
	if err := c.operate(ctx, backup...); err != nil {
		return err
	}
	figures["backup_seconds"] = time.Since(begin).Seconds()
	size, err := folderBytes(backups)
	figures["backup_mib"] = size / (1 << 20)
	var ids []string
	for _, n := range c.servers {
		ids = append(ids, n.id)
		err = errors.Join(err, n.stop(syscall.SIGKILL), os.RemoveAll(n.dir))
	}
	if err != nil {
		return err
	}

	begin = time.Now()
	err = c.operate(ctx, "restore", backups, "--kek-file", kek, "--data-dir", first.dir, "--node-id", first.id,
		"--nodes", strings.Join(ids, ","), "--replicas", strconv.Itoa(len(ids)))
	if err != nil {
		return err
	}
	figures["restore_command_seconds"] = time.Since(begin).Seconds()
	if err := c.startReady(ctx, c.servers[:1]); err != nil {
		return err
	}
	figures["restore_until_served_seconds"] = time.Since(begin).Seconds()
	if err := c.startReady(ctx, c.servers[1:]); err != nil {
		return err
	}
	if err := await(ctx, "vote of every replica", readyWithin, func() error { return c.allVote(ctx) }); err != nil {
		return err
	}
	figures["restore_until_replicated_seconds"] = time.Since(begin).Seconds()
	return r.readBack(ctx, s, map[string]float64{})
}

// operate runs a command of 'cloudlicenses cluster'.
func (c *rig) operate(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, c.cfg.binary, append([]string{"cluster"}, args...)...)
	cmd.Env = append(os.Environ(), "CLOUDLICENSES_ADMIN_TOKEN="+c.token)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cluster %s: %w: %s", args[0], err, out)
	}
	return nil
}

// startReady starts nodes, and waits until they are ready.
func (c *rig) startReady(ctx context.Context, nodes []*server) error {
	for _, n := range nodes {
		if err := n.start(); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		if err := c.awaitReady(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// allVote returns an error unless every node has a voting replica of every group.
func (c *rig) allVote(ctx context.Context) error {
	view, err := c.admin(c.servers[0]).Cluster(ctx)
	if err != nil {
		return err
	}
	for _, g := range view.Groups {
		voters := 0
		for _, r := range g.Replicas {
			if r.Role == "leader" || r.Role == "follower" {
				voters++
			}
		}
		if voters < len(c.servers) {
			return fmt.Errorf("group %d has %d voters", g.ID, voters)
		}
	}
	return nil
}
