package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// An entry that halts every replica was acknowledged to nobody, unless it has markAnswered, so the group can go on without it.
// But replicas would differ for good if one skipped an entry that another applied. So an operator
// only approves a skip, and each replica checks with the others when it gets to the entry again.

// mark is what a replica knows of an entry that has halted it. It is the content of the file
// halts/<group>/<index> in the data folder.
type mark string

const (
	markNone     mark = ""
	markHalted   mark = "halted"
	markApproved mark = "approved" // by an operator, to be skipped
	markForced   mark = "forced"   // approved even if some replicas don't answer
	markSkipped  mark = "skipped"
	markAnswered mark = "answered" // halted after Entry.Answer: skipped only by force, in this replica's absence
)

func (m mark) approves() bool { return m == markApproved || m == markForced }

// marks has a replica's marks, by the indexes of their entries.
type marks struct {
	dir string

	mu      sync.Mutex
	byIndex map[uint64]mark
}

func (m *marks) load(dataDir string, id GroupID) error {
	m.dir, m.byIndex = filepath.Join(dataDir, "halts", strconv.FormatUint(uint64(id), 10)), map[uint64]mark{}
	files, err := os.ReadDir(m.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, file := range files {
		index, err := strconv.ParseUint(file.Name(), 10, 64)
		if err != nil {
			continue // a temporary file
		}
		content, err := os.ReadFile(filepath.Join(m.dir, file.Name()))
		if err != nil {
			return err
		}
		m.byIndex[index] = cmp.Or(mark(content), markHalted) // a crash can leave an approval empty
	}
	return nil
}

func (m *marks) of(index uint64) mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.byIndex[index]
}

func (m *marks) all() map[uint64]mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.byIndex)
}

// set stores a mark durably.
func (m *marks) set(index uint64, to mark) error {
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return err
	}
	halts := filepath.Dir(m.dir)
	err := raftlog.WriteFile(filepath.Join(m.dir, strconv.FormatUint(index, 10)), []byte(to))
	if err = errors.Join(err, raftlog.SyncDir(vfs.Default, halts), raftlog.SyncDir(vfs.Default, filepath.Dir(halts))); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byIndex[index] = to
	return nil
}

// ApproveSkip lets the node of a data folder skip, from its next start, an entry that has halted
// its replica of a group. The node may be running. With force it does not wait for replicas that are down.
func ApproveSkip(dataDir string, id GroupID, index uint64, force bool) error {
	approval := markApproved
	if force {
		approval = markForced
	}
	var m marks
	if err := m.load(dataDir, id); err != nil {
		return err
	}
	switch m.of(index) {
	case markHalted, markApproved, markForced:
		// In place, so that the file stays the node's own if root runs this.
		return os.WriteFile(filepath.Join(m.dir, strconv.FormatUint(index, 10)), []byte(approval), 0o600)
	case markSkipped:
		return nil
	case markAnswered:
		return fmt.Errorf("entry %d of group %d was acknowledged before it halted the replica, so it can't be skipped", index, id)
	case markNone:
	}
	return fmt.Errorf("entry %d has not halted the replica of group %d in %s: 'cluster status' names the nodes, the group and the entry", index, id, dataDir)
}

// skips reports whether the replica leaves an entry out. If the entry has halted it before, it waits
// until the other replicas' states decide that; the error is ErrClosed if it stops meanwhile.
func (g *group) skips(index uint64) (bool, error) {
	own := g.marks.of(index)
	if own == markNone || own == markSkipped {
		return own == markSkipped, nil
	}
	n := g.node
	n.log.Info("waiting for the other replicas to decide on an entry that has halted this one", "group", g.id, "entry", index)
	for {
		skip, decided := decideSkip(n.cfg.NodeID, index, replicasOf(n.askStatus(n.ctx), g.id))
		if skip {
			n.log.Warn("skipping a log entry, as an operator has approved", "group", g.id, "entry", index)
			return true, g.marks.set(index, markSkipped)
		}
		if decided && own == markAnswered {
			return false, nil
		} else if decided {
			return false, g.marks.set(index, markHalted) // an approval must not count at a later replay
		}
		select {
		case <-g.stop:
			return false, ErrClosed
		case <-time.After(TickInterval):
		}
	}
}

// reportedHalt returns why the replica has halted, or that it still waits at the entry that halted it.
func (g *group) reportedHalt() *Halt {
	if entry := g.apply.applying.Load(); g.stall.lasts.Load() && g.marks.of(entry) != markNone {
		return &Halt{Entry: entry, Reason: "waiting for the other replicas to decide whether the entry is skipped", waiting: true}
	}
	return g.halted()
}

// logsSkipped reports whether the log still has an entry that was skipped. A new replica would apply it.
func (g *group) logsSkipped() bool {
	for index, m := range g.marks.all() {
		if first, _ := g.log.FirstIndex(); m == markSkipped && first > 0 && first <= index && index <= g.apply.applied.Load() {
			return true
		}
	}
	return false
}

// replicasOf returns what each node says of its replica of a group.
func replicasOf(answers map[string][]ownStatus, id GroupID) map[string]ownStatus {
	replicas := map[string]ownStatus{}
	for node, all := range answers {
		if at := slices.IndexFunc(all, func(s ownStatus) bool { return s.Group == id }); at >= 0 {
			replicas[node] = all[at]
		}
	}
	return replicas
}

// decideSkip follows any replica that is past the entry. If there is none, skipping takes the
// approval of a majority, and every other replica must have halted at the entry. One that does
// not answer may have applied and acknowledged it.
func decideSkip(self string, index uint64, replicas map[string]ownStatus) (skip, decided bool) {
	own := replicas[self].Marks[index]
	var voters, answered, approved int
	var applied, undecided bool
	for node, votes := range replicas[self].Servers {
		r, answers := replicas[node]
		if r.Marks[index] == markSkipped {
			return true, true
		}
		approves := r.Marks[index].approves()
		halted := r.Halt != nil && r.Halt.Entry == index && !r.Waiting
		applied = applied || r.Applied >= index || r.Marks[index] == markAnswered
		undecided = undecided || !approves && !halted && (answers || own != markForced)
		if !votes {
			continue
		}
		voters++
		if answers {
			answered++
		}
		if approves {
			approved++
		}
	}
	if answered <= voters/2 {
		return false, false
	}
	if applied {
		return false, true
	}
	if !own.approves() { // it tries again, unless an absent voter may have had the approvals to skip
		return false, approved+voters-answered <= voters/2 || answered == voters
	}
	skip = approved > voters/2 && !undecided
	return skip, skip
}
