package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// Files in the data directory.
const (
	clusterIDFile  = "cluster.id"
	adminTokenFile = "admin.token"
)

// bootPoll is how often a node that does not lead the directory checks for the cluster's
// birth record, which the leader writes.
const bootPoll = 20 * time.Millisecond

// ErrOtherCluster means that the data directory belongs to another cluster.
var ErrOtherCluster = errors.New("the data folder belongs to another cluster")

// BootConfig is what a node contributes when the cluster is founded or joined.
type BootConfig struct {
	// Keys are those of --kek-file. One of them wraps the cluster's secrets.
	Keys *secrets.Keys
	// Region is this node's region. Tenants that name no region are placed there, and
	// groups whose nodes have no known region are assigned to it.
	Region string
	Domain string
	// DataDir holds the files cluster.id and admin.token.
	DataDir string
	// AdminTokenFile overrides <DataDir>/admin.token.
	AdminTokenFile string
}

// Boot switches the data of an old release, waits until every group has a leader, founds the cluster if that is still to be
// done (at the directory's leader: id, placement and secrets), opens its secrets and
// writes the files of the data directory. Once it returns, the node may serve. Errors are
// final: ErrKEK, ErrOtherCluster, ctx's error or a file's.
func (s *Shard) Boot(ctx context.Context, cfg BootConfig) error {
	if s.node.Succeeds() == "" { // else the license groups wait for succeed
		s.bootKeys.Store(cfg.Keys)
		if err := s.awaitGroups(ctx); err != nil {
			return err
		}
	}
	birth, err := s.birth(ctx, cfg)
	if err == nil && s.node.Succeeds() != "" {
		birth, err = s.succeed(ctx, birth, cfg)
	}
	if err != nil {
		return err
	}
	// The leader's answer may be ahead of this node's replica, from which requests take their format.
	if err := s.CatchUp(ctx); err != nil {
		s.logger.Warn("the node starts with a directory that is behind", "error", err)
	}
	if err := s.awaitFormat(ctx, fsm.OldestServedFormat); err != nil {
		return err
	}
	s.region.Store(&cfg.Region) // before adopt, which opens the node to requests
	if err := s.adopt(birth, cfg); err != nil {
		return err
	}
	if err := s.node.AdoptClusterID(birth.ClusterID); err != nil {
		return fmt.Errorf("%w: %w", ErrOtherCluster, err)
	}
	s.logger.Info("cluster is open", "cluster_id", birth.ClusterID, "groups", len(birth.Groups))
	return nil
}

// awaitGroups returns once the groups have leaders. Data of an old release gets them only after its switch.
func (s *Shard) awaitGroups(ctx context.Context) error {
	for {
		ready, pause := s.node.Ready(), bootPoll
		if awaited := s.node.AwaitedSwitch(); awaited != nil {
			ready = nil
			if err := s.switchData(ctx, awaited); err != nil && ctx.Err() == nil {
				s.logger.Warn("the data can't be switched yet", "error", err)
				pause = ResumeEvery
			}
		}
		select {
		case <-ready:
			if s.node.AwaitedSwitch() == nil {
				return nil
			}
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("waiting for the cluster to form: %w", context.Cause(ctx))
		}
	}
}

// HasLeader reports whether this node knows a leader of a group.
func (s *Shard) HasLeader(group cluster.GroupID) bool { return s.node.LeaderOf(group) != "" }

// Fits checks, against the cluster that a node is about to join, that one of the node's KEKs
// opens the cluster's secrets. If it does not, the error is a *cluster.UnfitError.
func (s *Shard) Fits(ctx context.Context, keys *secrets.Keys) error {
	result, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if refusalOf(err) != nil {
		return nil // still being founded: Boot will check
	}
	if err != nil {
		return fmt.Errorf("read the cluster's birth record: %w", err)
	}
	if _, err := keys.Unwrap(result.Init.Secrets, result.Init.ClusterID); err != nil {
		return &cluster.UnfitError{Err: err}
	}
	return nil
}

// birth returns the cluster's birth record, and creates it if there is none and this node
// leads the directory.
func (s *Shard) birth(ctx context.Context, cfg BootConfig) (*directory.Init, error) {
	ticker := time.NewTicker(bootPoll)
	defer ticker.Stop()
	for {
		result, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
		missing := refusalOf(err) != nil
		switch {
		case err == nil:
			return &result.Init, nil
		case !missing && !errors.Is(err, cluster.ErrNoLeader):
			return nil, fmt.Errorf("read the cluster's birth record: %w", err)
		case missing && s.node.Leads(DirectoryGroup):
			if err := s.found(ctx, cfg); err != nil {
				return nil, err
			}
			continue // the record exists now, whichever node wrote it
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("waiting for the cluster's birth record: %w", context.Cause(ctx))
		}
	}
}

// found proposes the birth record. Another node may have written one first.
func (s *Shard) found(ctx context.Context, cfg BootConfig) error {
	birth := &directory.Init{
		ClusterID:   uuid.NewV7().String(),
		Domain:      cfg.Domain,
		Groups:      groupsOf(s.node.Placement(), s.node.Members(), cfg.Region),
		AtMillis:    time.Now().UnixMilli(),
		AllLicenses: true,
	}
	var err error
	if birth.Secrets, err = cfg.Keys.Wrap(secrets.New(), birth.ClusterID); err != nil {
		return err
	}
	// There is no earlier release to go back to, so the cluster begins with the newest format.
	header := fsm.Header{Op: directory.OpInit.Op, Format: fsm.Format(s.node.PresentFormat())}
	var ack directory.Ack
	w, err := s.commitIn(ctx, DirectoryGroup, header, birth, &ack)
	_, _, err = decided(&ack, w, err)
	switch {
	case err == nil || RefusedWith(err, core.AlreadyExists):
		return nil
	case errors.Is(err, cluster.ErrNoLeader), errors.Is(err, cluster.ErrOutcomeUnknown):
		s.logger.Warn("founding the cluster is delayed", "error", err)
		return nil
	}
	return fmt.Errorf("found the cluster: %w", err)
}

// groupsOf lists the license groups in order of id. A group's region is the one most of
// its nodes are in; ties go to the first by name.
func groupsOf(placement map[cluster.GroupID][]string, members []cluster.Member, fallback string) []directory.Group {
	regions := make(map[string]string, len(members))
	for _, m := range members {
		regions[m.ID] = m.Region
	}
	groups := make([]directory.Group, 0, len(placement))
	for id, nodes := range placement {
		if id == DirectoryGroup {
			continue
		}
		nodes = slices.Sorted(slices.Values(nodes))
		groups = append(groups, directory.Group{ID: uint32(id), Region: commonRegion(nodes, regions, fallback), Nodes: nodes})
	}
	slices.SortFunc(groups, func(a, b directory.Group) int { return cmp.Compare(a.ID, b.ID) })
	return groups
}

func commonRegion(nodes []string, regions map[string]string, fallback string) string {
	counts := map[string]int{}
	for _, node := range nodes {
		if region := regions[node]; region != "" {
			counts[region]++
		}
	}
	best := ""
	for _, region := range slices.Sorted(maps.Keys(counts)) {
		if counts[region] > counts[best] {
			best = region
		}
	}
	return cmp.Or(best, fallback)
}

// adopt checks that this node belongs to the cluster, opens the secrets and writes the
// files.
func (s *Shard) adopt(birth *directory.Init, cfg BootConfig) error {
	idPath := filepath.Join(cfg.DataDir, clusterIDFile)
	known, err := os.ReadFile(idPath)
	switch {
	case errors.Is(err, os.ErrNotExist): // it has just joined
	case err != nil:
		return fmt.Errorf("read the cluster id: %w", err)
	case atomicfile.Blank(known): // only a copy: the node checks the id that it stores itself
	default:
		if id := strings.TrimSpace(string(known)); id != birth.ClusterID {
			return fmt.Errorf("%w: %s belongs to cluster %s, but the nodes it reached are cluster %s; keep the folder, and check --data-dir and --join",
				ErrOtherCluster, cfg.DataDir, id, birth.ClusterID)
		}
	}
	own, err := cfg.Keys.Unwrap(birth.Secrets, birth.ClusterID)
	if err != nil {
		return err
	}
	if err := cfg.Keys.Mark(cfg.DataDir); err != nil {
		return err
	}
	tokenPath := cfg.AdminTokenFile
	if tokenPath == "" {
		tokenPath = filepath.Join(cfg.DataDir, adminTokenFile)
	}
	if old, err := os.ReadFile(tokenPath); err == nil && !atomicfile.Blank(old) && strings.TrimSpace(string(old)) != own.AdminToken {
		s.logger.Warn("the admin token file held another token and is written anew: the cluster makes its token at its first start, and this file is only a copy", "file", tokenPath)
	}
	if err := atomicfile.Write(tokenPath, []byte(own.AdminToken+"\n"), 0o600); err != nil {
		return fmt.Errorf("write the admin token: %w", err)
	}
	if err := atomicfile.Write(idPath, []byte(birth.ClusterID+"\n"), 0o644); err != nil {
		return fmt.Errorf("write the cluster id: %w", err)
	}
	s.folder = cfg.DataDir
	s.record.Store(birth)
	s.keys.Store(cfg.Keys)
	s.secrets.Store(own)
	return nil
}
