package cluster

import (
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// StoppedNode is the data folder of a node that does not run, opened in order to make a new cluster
// of it.
type StoppedNode struct {
	NodeID    string
	ClusterID string
	Groups    []StoppedGroup
	// Missing lists the groups of the cluster that the folder has nothing of.
	Missing []GroupID
	// Damaged lists those in which the node has found a damaged file.
	Damaged []GroupID

	dir      string
	identity identity
	placed   placement
	stable   *raftlog.StableStore
	logs     *raftlog.Store
}

// StoppedGroup is how far a node's replica of a group goes.
type StoppedGroup struct {
	ID    GroupID
	Index uint64    // of the last entry
	At    time.Time // of the last command; zero: unknown
	term  uint64
	// snapshot is the newest one, if the log does not go beyond it; nil: it does.
	snapshot *raft.SnapshotMeta
}

// OpenStopped opens the data folder of a node that does not run. key opens its log.
func OpenStopped(dir string, key cipher.AEAD, logger *slog.Logger) (*StoppedNode, error) {
	s := &StoppedNode{dir: dir}
	for name, into := range map[string]any{"node.json": &s.identity, "placement.json": &s.placed} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			err = json.Unmarshal(b, into)
		}
		if err != nil {
			return nil, fmt.Errorf("%s has no state of a cluster: %w", dir, err)
		}
	}
	s.NodeID, s.ClusterID = s.identity.NodeID, s.identity.ClusterID
	var err error
	if s.stable, err = raftlog.OpenStable(filepath.Join(dir, "stable.db"), logger); err != nil {
		return nil, err
	}
	s.logs, err = raftlog.Open(filepath.Join(dir, "log"), vfs.Default, raftlog.SegmentBytes, func(error) {}) // close returns it, too
	if err != nil {
		return nil, errors.Join(err, s.stable.Close())
	}
	s.logs.Encrypt(key)
	s.logs.Run()
	for _, g := range s.placed.Groups {
		found, err := s.look(g.ID)
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
		if found.Index == 0 {
			s.Missing = append(s.Missing, g.ID)
			continue
		}
		s.Groups = append(s.Groups, found)
		if _, err := os.Stat((&Config{DataDir: dir}).groupPath("damaged", g.ID)); err == nil {
			s.Damaged = append(s.Damaged, g.ID)
		}
	}
	return s, nil
}

// look finds the end of a group's log, or of its newest snapshot if that goes further.
func (s *StoppedNode) look(id GroupID) (StoppedGroup, error) {
	found := StoppedGroup{ID: id}
	log := s.logs.Group(id)
	first, _ := log.FirstIndex()
	last, _ := log.LastIndex()
	for at := last; at >= first && at > 0 && found.At.IsZero(); at-- {
		var entry raft.Log
		if err := log.GetLog(at, &entry); err != nil {
			return found, err
		}
		if at == last {
			found.Index, found.term = last, entry.Term
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		_, e, err := splitEntry(entry.Data)
		if err != nil {
			return found, err
		}
		found.At = time.UnixMilli(e.StampMillis)
	}
	dir := filepath.Join(s.dir, "snapshots", strconv.FormatUint(uint64(id), 10))
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return found, nil
	}
	snapshots, err := openSnapshotStore(dir)
	if err != nil {
		return found, err
	}
	metas, err := snapshots.List()
	if err == nil && len(metas) > 0 && metas[0].Index > found.Index {
		found = StoppedGroup{ID: id, Index: metas[0].Index, term: metas[0].Term, snapshot: metas[0]}
	}
	return found, err
}

// Succeed makes the folder that of the only voter of a new cluster, which takes over the state of the
// present one. Everything in its log counts as committed. Nodes of the present cluster can't join the new
// one; those that it names may, with empty folders. If it fails, it can be repeated.
func (s *StoppedNode) Succeed(clusterID string) error {
	if len(s.Missing) > 0 {
		return fmt.Errorf("%s has nothing of group %v", s.dir, s.Missing)
	}
	for _, g := range s.Groups {
		if g.snapshot == nil {
			continue
		}
		if err := trimLog(s.logs.Group(g.ID), g.snapshot); err != nil { // as a start does
			return fmt.Errorf("group %d: %w", g.ID, err)
		}
	}
	// The new identity comes first, so that no node of the present cluster meets the new voter.
	next := identity{NodeID: s.NodeID, ClusterID: clusterID, Succeeds: s.identity.Succeeds, Origin: s.identity.Origin}
	next.Region, next.FormerRegions = s.identity.Region, s.identity.FormerRegions
	if next.Succeeds == "" {
		next.Succeeds, next.Origin = s.ClusterID, &Origin{}
		for _, g := range s.Groups { // the latest, since other groups may have been idle
			next.Origin.AsOfMillis = max(next.Origin.AsOfMillis, g.At.UnixMilli())
		}
	}
	b, err := json.Marshal(next)
	if err == nil {
		err = raftlog.WriteFile(filepath.Join(s.dir, "node.json"), b)
	}
	if err != nil {
		return err
	}
	for _, g := range s.Groups {
		if err := s.appoint(&g); err != nil {
			return fmt.Errorf("group %d: %w", g.ID, err)
		}
	}
	placed := placement{ID: clusterID, Groups: s.placed.Groups, Predecessor: next.Succeeds}
	placed.reserve(s.NodeID)
	if b, err = json.Marshal(placed); err != nil {
		return err
	}
	return raftlog.WriteFile(filepath.Join(s.dir, "placement.json"), b)
}

// appoint appends a configuration to a group's log in which this node is the only voter. Raft uses the
// newest configuration in its log, whether or not it is committed.
func (s *StoppedNode) appoint(g *StoppedGroup) error {
	stable, err := s.stable.Group(g.ID)
	if err != nil {
		return err
	}
	term, err := stable.GetUint64(raftlog.KeyCurrentTerm)
	if err != nil {
		return err
	}
	return s.logs.Group(g.ID).StoreLog(&raft.Log{
		Index: g.Index + 1, Term: max(term, g.term), Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(onlyVoter(s.NodeID)),
	})
}

// reserve makes a placement that of a cluster which has only one node yet: it holds every group, and has no
// clock to compare its own with.
func (p *placement) reserve(node string) {
	p.Nodes = map[string]string{node: ""}
	for i, g := range p.Groups {
		if !slices.Contains(g.Nodes, node) {
			p.Groups[i].Nodes = append(slices.Clone(g.Nodes[1:]), node)
		}
	}
}

// Close closes the folder.
func (s *StoppedNode) Close() error {
	return errors.Join(s.logs.Close(), s.stable.Close())
}
