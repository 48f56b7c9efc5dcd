package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// A replica with a damaged file goes on voting and applying entries, since its group may need it. It leaves leading and reads to
// healthy ones, and the file never leaves the node. It halts only if it can't be opened, or an entry needs that file.
// An operator ends this by a rebuild (rebuild.go).

const (
	// The background check reads at most checkRate bytes a second. After all files it rests roundRest times as long as that takes,
	// within the two bounds. Measured times would let a busy machine put it off.
	checkRate      = 16 << 20
	roundRest      = 10
	leastRoundRest = time.Minute
	mostRoundRest  = 24 * time.Hour
)

// Damage says what is wrong with this node's replicas. The files damaged/<group> keep it across restarts.
type Damage struct {
	cfg *Config
	log *slog.Logger

	mu      sync.Mutex
	reasons map[GroupID]string
}

// Damage returns the node's record of damage.
func (n *Node) Damage() *Damage { return &n.damage }

// groupPath returns a group's entry in a part of the data folder.
func (c *Config) groupPath(part string, id GroupID) string {
	return filepath.Join(c.DataDir, part, strconv.FormatUint(uint64(id), 10))
}

// All returns what is wrong with each damaged replica of this node.
func (d *Damage) All() map[GroupID]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.reasons)
}

// of returns what is wrong with a replica; empty: nothing.
func (d *Damage) of(id GroupID) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.reasons[id]
}

// Note records that this node's replica of a group is damaged.
func (d *Damage) Note(id GroupID, cause error) {
	path := d.cfg.groupPath("damaged", id)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reasons[id] != "" {
		return
	}
	if d.reasons == nil {
		d.reasons = map[GroupID]string{}
	}
	d.reasons[id] = cause.Error()
	d.log.Error("the replica is damaged; see 'cluster status'", "group", id, "err", cause)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), raftlog.WriteFile(path, []byte(cause.Error()))); err != nil {
		d.log.Warn("remember the damage", "group", id, "err", err)
	}
}

// recall reads what Note has stored.
func (d *Damage) recall(id GroupID) {
	if reason, err := os.ReadFile(d.cfg.groupPath("damaged", id)); err == nil {
		d.Note(id, errors.New(string(reason)))
	}
}

func (d *Damage) forget(id GroupID) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.reasons, id)
	return os.RemoveAll(d.cfg.groupPath("damaged", id))
}

// noted is Note for any error, which it returns.
func (d *Damage) noted(id GroupID, err error) error {
	if errors.Is(err, ErrDamaged) {
		d.Note(id, err)
	}
	return err
}

// CheckFile checks a file of this node's replica of a group, and records damage.
func (d *Damage) CheckFile(id GroupID, path string) error {
	if d.cfg.CheckFile == nil {
		return nil
	}
	return d.noted(id, d.cfg.CheckFile(path))
}

// checkSnapshot checks the files of a snapshot.
func (n *Node) checkSnapshot(dir string) error {
	files, _, err := streamFiles(dir)
	for _, f := range files {
		if err == nil && n.cfg.CheckFile != nil {
			err = errors.Join(n.ctx.Err(), n.cfg.CheckFile(filepath.Join(dir, f.name)))
		}
	}
	return err
}

// checkFiles checks the tables of the machine and the files of its snapshots. After each it rests for what rest makes of its size.
// Files that vanish meanwhile, or that the machine is still writing, don't count.
func (g *group) checkFiles(rest func(size int64) time.Duration) error {
	var paths []string
	if m, ok := g.machine.(tabled); ok {
		paths = m.Tables()
	}
	snapshots, _ := g.snaps.List() // one may just be replaced
	for _, s := range snapshots {
		files, _, _ := streamFiles(g.snaps.dataDir(s.ID))
		for _, f := range files {
			paths = append(paths, filepath.Join(g.snaps.dataDir(s.ID), f.name))
		}
	}
	checked := map[string]fs.FileInfo{} // snapshots link the machine's tables
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil || g.node.cfg.CheckFile == nil || os.SameFile(info, checked[info.Name()]) {
			continue
		}
		checked[info.Name()] = info
		err = g.node.cfg.CheckFile(path)
		select {
		case <-g.stop:
			return ErrClosed
		case <-g.node.ctx.Done():
			return ErrClosed
		case <-time.After(rest(info.Size())):
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return g.node.damage.noted(g.id, err)
		}
	}
	return nil
}

// tabled is a machine that lists the paths of its files that are no longer written.
type tabled interface{ Tables() []string }

// patrol reads the files of all replicas slowly, again and again, since nothing else may ever read old history.
func (n *Node) patrol() {
	defer n.background.Done()
	for {
		var round time.Duration
		rest := func(size int64) time.Duration {
			d := time.Duration(size) * time.Second / checkRate
			round += d
			return d
		}
		for _, g := range n.localGroups() {
			if g.halted() != nil {
				continue
			}
			known := n.damage.of(g.id) != ""
			err := g.checkFiles(rest)
			if err == nil && known && g.halted() == nil { // the file is gone
				err = n.damage.forget(g.id)
			}
			if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrClosed) {
				n.log.Warn("check the files of a replica", "group", g.id, "err", err)
			}
		}
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(min(max(roundRest*round, leastRoundRest), mostRoundRest)):
		}
	}
}

// unopened returns the replicas that are too damaged to be opened.
func (n *Node) unopened() map[GroupID]string {
	damaged := n.damage.All()
	maps.DeleteFunc(damaged, func(id GroupID, _ string) bool { return n.Holds(id) })
	return damaged
}

// goesOnWithout returns nil if the node can run although it has failed to open a replica.
func (n *Node) goesOnWithout(id GroupID, cause error) error {
	if !errors.Is(cause, ErrDamaged) {
		return cause
	}
	if voters := n.Voters(id); n.Succeeds() != "" || len(voters) == 1 && voters[0] == n.cfg.NodeID {
		return fmt.Errorf("%w; no other node has this group: keep the data folder, and restore a backup into a new one", cause)
	}
	n.damage.Note(id, cause)
	return nil
}
