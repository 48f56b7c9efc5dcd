package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// identity ties a data folder to one node of one cluster.
type identity struct {
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id,omitempty"`
	// HoldFormat is the format that the cluster is to keep; 0: none.
	HoldFormat uint8 `json:"hold_format,omitempty"`
	// Succeeds is the cluster whose state this one took over, until the state says so itself.
	Succeeds string `json:"succeeds,omitempty"`
	// Origin says more about that state.
	Origin *Origin `json:"origin,omitempty"`
	// YieldedTo is the cluster that this empty one has given way to. No node starts on the folder then.
	YieldedTo string `json:"yielded_to,omitempty"`
	// Incarnation numbers the data folders that a node has had; 0: the first, or it is not known.
	Incarnation uint32 `json:"incarnation,omitempty"`
	// Region is fixed once the folder has joined a cluster. A folder that has none adopts the one that it is started with.
	Region        string   `json:"region,omitempty"`
	FormerRegions []string `json:"former_regions,omitempty"`
}

const regionRenamed = "this node's region has been renamed: update --region"

// ID returns this node's id.
func (n *Node) ID() string { return n.cfg.NodeID }

// ClusterID returns the id of the cluster this node belongs to; empty: none yet.
func (n *Node) ClusterID() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.identity.ClusterID
}

// AdoptClusterID permanently ties the data folder to a cluster. From then on nodes of other
// clusters are refused.
func (n *Node) AdoptClusterID(id string) error {
	n.mu.Lock()
	own := n.identity.ClusterID
	if own == "" {
		next := n.identity
		next.ClusterID = id
		if err := n.storeIdentity(next); err != nil {
			n.mu.Unlock()
			return err
		}
		n.identity = next
	}
	n.mu.Unlock()
	if own != "" && own != id {
		return fmt.Errorf("data folder %s belongs to cluster %s, this cluster is %s", n.cfg.DataDir, own, id)
	}
	n.tellMeta()
	return nil
}

// Succeeds returns the id of an earlier cluster while this node has its state and no other node may join;
// empty: none.
func (n *Node) Succeeds() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.identity.Succeeds
}

// Succeeded opens this node to others, once the state belongs to the new cluster.
func (n *Node) Succeeded() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	next := n.identity
	next.Succeeds, next.Origin = "", nil
	if err := n.storeIdentity(next); err != nil {
		return err
	}
	n.identity = next
	return nil
}

func (n *Node) loadIdentity() (err error) {
	if n.identity, err = readIdentity(n.cfg.DataDir, n.cfg.NodeID, n.cfg.Region); err != nil {
		return err
	}
	if n.identity.Region == "" {
		used := n.identity.NodeID != ""
		n.identity.NodeID, n.identity.Region = n.cfg.NodeID, n.cfg.Region
		if err := n.storeIdentity(n.identity); !used || !errors.Is(err, syscall.ENOSPC) { // else the next start stores it
			return err
		}
	}
	if n.identity.Region != n.cfg.Region {
		n.log.Warn(regionRenamed, "from", n.cfg.Region, "to", n.identity.Region)
	}
	return nil
}

// readIdentity returns that of a data folder, if the folder fits a node. It has no region if that is still open.
func readIdentity(dir, node, region string) (id identity, err error) {
	has := func(name string) bool { _, err := os.Stat(filepath.Join(dir, name)); return err == nil }
	path := filepath.Join(dir, "node.json")
	b, err := os.ReadFile(path)
	switch missing := errors.Is(err, os.ErrNotExist); {
	case missing && has(unfinishedFile):
		return id, fmt.Errorf("the data folder %s has an unfinished restore: empty it and restore again", dir)
	case missing && (has("placement.json") || has("promise") || has("log")):
		return id, fmt.Errorf("%s is missing, but the folder has been in use: write {\"node_id\": \"<the id of the node it belongs to>\"} into it", path)
	case missing:
		return id, nil
	case err != nil:
		return id, err
	case json.Unmarshal(b, &id) != nil || id.NodeID == "":
		return id, fmt.Errorf("%s is damaged: write {\"node_id\": \"<this node's id>\"} into it", path)
	case id.NodeID != node:
		return id, fmt.Errorf("data folder %s belongs to node %q: start it with --node-id %[2]s, or give node %q a folder of its own", dir, id.NodeID, node)
	case id.YieldedTo != "":
		return id, errYielded(dir, &id)
	case !has("placement.json"):
		id.Region = ""
	case id.Region != "" && id.Region != region && !slices.Contains(id.FormerRegions, region):
		return id, fmt.Errorf("data folder %s is in region %q: start it with --region %[2]s; 'cluster rename-region %[2]s %s' then renames the region", dir, id.Region, region)
	}
	return id, nil
}

func (n *Node) storeIdentity(id identity) error {
	b, err := json.Marshal(id)
	if err != nil {
		return err
	}
	return raftlog.WriteFile(filepath.Join(n.cfg.DataDir, "node.json"), b)
}

// CheckFolder returns the error with which Start would refuse a data folder to a node. It changes nothing, so the folder may be in use.
func CheckFolder(dir, node, region string) error {
	_, err := readIdentity(dir, node, region)
	return err
}

// Region returns this node's region under its present name.
func (n *Node) Region() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.identity.Region
}

// RenameRegion gives this node's region another name. The node can still be started with an earlier one.
func (n *Node) RenameRegion(to string) error {
	n.mu.Lock()
	next := n.identity
	next.Region, next.FormerRegions = to, append(slices.Clone(next.FormerRegions), next.Region)
	err := n.storeIdentity(next)
	if err == nil {
		n.identity = next
	}
	n.mu.Unlock()
	if err == nil && to != n.cfg.Region {
		n.log.Warn(regionRenamed, "from", n.cfg.Region, "to", to)
	}
	n.tellMeta()
	return err
}
