package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// RestoredFolder describes a data folder that is made of the states of another cluster's groups.
type RestoredFolder struct {
	Origin

	Dir       string
	NodeID    string
	ClusterID string
	Succeeds  string // the cluster that the states are from
	// AcrossRegions places the groups on Nodes at once. Otherwise they begin on this node alone, since the others' regions are not known yet.
	AcrossRegions bool
}

// Origin is what a restore or a recovery tells the new cluster.
type Origin struct {
	AsOfMillis int64    `json:"as_of,omitempty"`    // the time of the state; 0: unknown
	Nodes      []string `json:"nodes,omitempty"`    // the new cluster's, this one among them; only of a restore
	Replicas   int      `json:"replicas,omitempty"` // per license group
}

// Origin returns that of the state, for as long as Succeeds names a cluster.
func (n *Node) Origin() Origin {
	n.mu.Lock()
	defer n.mu.Unlock()
	return *cmp.Or(n.identity.Origin, &Origin{})
}

// RestoredGroup is a group's state in a backup. Fill writes its files into a folder that does not exist.
type RestoredGroup struct {
	ID                   GroupID
	Index, Term, Applied uint64
	Fill                 func(dir string) error
}

// Restore makes the folder, which must be empty or missing. The node is then the only voter of the new
// cluster, and the others may join it with empty folders. Groups are the directory and then 1, 2, ….
func Restore(f *RestoredFolder, groups []RestoredGroup) error {
	entries, err := os.ReadDir(f.Dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if len(entries) > 1 || len(entries) == 1 && entries[0].Name() != "lost+found" { // a fresh volume has that
		return fmt.Errorf("%s is not empty: name another --data-dir", f.Dir)
	}
	if err := os.MkdirAll(f.Dir, 0o700); err != nil {
		return err
	}
	unfinished := filepath.Join(f.Dir, unfinishedFile)
	if err := raftlog.WriteFile(unfinished, nil); err != nil {
		return err
	}
	if err := f.fillAll(groups); err != nil {
		return fmt.Errorf("%w; empty %s before you try again", err, f.Dir)
	}
	return os.Remove(unfinished)
}

// unfinishedFile is in a folder while it is being restored: no node starts on it.
const unfinishedFile = "unfinished-restore"

func (f *RestoredFolder) fillAll(groups []RestoredGroup) error {
	stable, err := raftlog.OpenStable(filepath.Join(f.Dir, "stable.db"), slog.Default())
	if err != nil {
		return err
	}
	for i := range groups {
		if err := f.fill(&groups[i], stable); err != nil {
			return errors.Join(fmt.Errorf("group %d: %w", groups[i].ID, err), stable.Close())
		}
	}
	if err := stable.Close(); err != nil {
		return err
	}
	nodes := map[string]string{f.NodeID: ""}
	if f.AcrossRegions {
		for _, id := range f.Nodes {
			nodes[id] = ""
		}
	}
	placed := place(f.ClusterID, nodes, len(groups)-1, f.Replicas)
	placed.Predecessor = f.Succeeds
	placed.reserve(f.NodeID)
	for _, file := range []struct {
		name    string
		content any
	}{{"placement.json", placed}, {"node.json", identity{NodeID: f.NodeID, ClusterID: f.ClusterID, Succeeds: f.Succeeds, Origin: &f.Origin}}} {
		b, err := json.Marshal(file.content)
		if err == nil {
			err = raftlog.WriteFile(filepath.Join(f.Dir, file.name), b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fill stores a group's state as a snapshot whose configuration has only this node.
func (f *RestoredFolder) fill(g *RestoredGroup, stable *raftlog.StableStore) error {
	snapshots, err := openSnapshotStore(filepath.Join(f.Dir, "snapshots", strconv.FormatUint(uint64(g.ID), 10)))
	if err != nil {
		return err
	}
	sink, err := snapshots.Create(1, g.Index, g.Term, onlyVoter(f.NodeID), g.Index, nil)
	if err != nil {
		return err
	}
	k, ok := sink.(*snapshotSink)
	if !ok {
		return fmt.Errorf("unknown snapshot sink %T", sink)
	}
	k.meta.MachineIndex = g.Applied
	if err = os.Remove(k.dataDir()); err == nil {
		err = g.Fill(k.dataDir())
	}
	if err != nil {
		return errors.Join(err, k.Cancel())
	}
	if err := k.Close(); err != nil {
		return err
	}
	own, err := stable.Group(g.ID)
	if err != nil {
		return err
	}
	return errors.Join(own.SetUint64(raftlog.KeyCurrentTerm, g.Term), own.Sync())
}

func onlyVoter(node string) raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(node), Address: raft.ServerAddress(node)}}}
}
