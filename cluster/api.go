package cluster

import (
	"context"
	"crypto/cipher"
	"crypto/tls"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"
)

// TickInterval is the period of a node's pulse: how often a leader asks its machine what has
// become due, and announces its applied index while that grows.
const TickInterval = 100 * time.Millisecond

// Config is what a node needs to start.
type Config struct {
	NodeID string
	// DataDir holds all of this node's data; created if missing.
	DataDir string
	// MinFreeDisk is how many bytes to keep free on DataDir's disk. With less free, this node
	// as leader refuses commands that create something new (ErrStorageFull); with less than a
	// quarter of it, all commands. 0: no limit.
	MinFreeDisk uint64
	// RaftAddr is the listen address (host:port) of the multiplexed port for Raft and
	// forwarding; port 0 lets the system choose.
	RaftAddr string
	// GossipAddr is memberlist's listen address (TCP and UDP), host:port.
	GossipAddr string
	// AdvertiseRaft and AdvertiseGossip are where other nodes reach those two, host:port; empty: at the bound addresses.
	AdvertiseRaft, AdvertiseGossip string
	// Join lists gossip addresses of the cluster. It may include the node's own.
	Join []string
	// BootstrapExpect is how many nodes must have met before they form a cluster; 0: wait to
	// be added to an existing one.
	BootstrapExpect int
	// Groups is the number of license groups, 1…Groups; the directory is 0.
	Groups int
	// Replicas is the number of replicas per license group; fewer if there are fewer nodes.
	Replicas int

	Region, Zone, Version string
	// Format is the newest format that the machines know; see Machine.Format.
	Format uint8
	// OldestFormat is the oldest format in which the cluster serves. This node works with no node that doesn't know it.
	OldestFormat uint8
	// HTTPURL and AdminURL are advertised to the other nodes.
	HTTPURL, AdminURL string

	// TLSServer and TLSClient secure the multiplexed port; both nil: plain.
	TLSServer, TLSClient *tls.Config
	// Keys are what the nodes show each other, besides their certificates. UseKeys replaces them.
	Keys Keys
	// BeforeJoin is called before this node joins an existing cluster, which it may query. On
	// an UnfitError the node ends; on any other error BeforeJoin is called again. nil: no
	// check.
	BeforeJoin func(context.Context) error
	// MayLead is asked before this node opens a term of a group, at every tick until it agrees. nil: it may.
	MayLead func(GroupID) bool
	// Admit is called once for a new data folder that joins an existing cluster. It returns the folder's
	// incarnation (see Placement). nil: folders aren't counted.
	Admit func(context.Context) (uint32, error)

	// LogKey encrypts the log's entries. Nonces are random, so they must be long (24 bytes).
	// nil: plaintext.
	LogKey cipher.AEAD

	// NewMachine opens the machine of a group in its own folder.
	NewMachine func(group GroupID, dir string) (Machine, error)
	// CheckFile returns an ErrDamaged if a file of a machine or of its snapshot is not as it was written; nil: no check.
	CheckFile func(path string) error
	// Now is the node's clock; nil: the system's.
	Now func() time.Time
	// Fatal is called with the reason when the node can't go on; nil: log and exit(1).
	Fatal func(err error)

	Logger  *slog.Logger
	Metrics prometheus.Registerer
	// Tracer continues the traces of requests that other nodes forward; nil: they end there.
	Tracer trace.Tracer

	// Tuning is for tests; zero values mean the defaults.
	Tuning Tuning
}

// Reply is the result of a command or query.
type Reply struct {
	// Value is the machine's result.
	Value []byte
	// Local is the result in place of Value, if this node has applied the command and the machine did not encode it.
	Local Value
	// Index is the group's applied index that the value reflects.
	Index uint64
	// LeaderURL is the HTTP base URL of the group's leader if the request was forwarded, else
	// empty.
	LeaderURL string
	// StalenessMillis is, for a local read, how long ago the replica was known to be up to
	// date. It is 0 for linearizable reads and on a leader that was confirmed within the last
	// election timeout, and -1 if the replica has not been up to date since the start.
	StalenessMillis int64
}

// ReadOptions selects which replica may answer a query.
type ReadOptions struct {
	// Linearizable reads from the leader, which first verifies its leadership.
	Linearizable bool
	// MinIndex makes the replica wait until it has applied that index, for MinIndexWait at
	// most.
	MinIndex uint64
}

// Member is a node as gossip knows it.
type Member struct {
	ID       string `json:"id"`
	State    string `json:"state"` // "alive", "suspect", "dead" or "left"
	RaftAddr string `json:"raft"`
	HTTPURL  string `json:"http"`
	AdminURL string `json:"admin"`
	Region   string `json:"region"`
	Zone     string `json:"zone"`
	Version  string `json:"version"`
	Format   uint8  `json:"format"` // the newest that it knows
	// HoldsFormat is set while the node keeps the cluster from using a later format.
	HoldsFormat bool `json:"holds_format"`
	// Since is when it joined or left, as this node has seen it.
	Since time.Time `json:"since"`
	// Ready is set once it has caught up since its start.
	Ready bool `json:"-"`
	// Leaves is set while its replicas move to other nodes, for good.
	Leaves bool `json:"leaves,omitempty"`
	// Drained is set once it has been prepared for a stop.
	Drained bool `json:"drained,omitempty"`
	// FoundsAlone is set if its settings would found a cluster of one node on an empty data folder.
	FoundsAlone bool `json:"founds_alone,omitempty"`
}

// ReplicaStatus is one replica of a group.
type ReplicaStatus struct {
	Node         string `json:"node"`
	Role         string `json:"role"` // leader, follower, candidate, learner or unknown
	AppliedIndex uint64 `json:"applied_index"`
	// DiffersFrom lists the nodes whose replicas are from another time than this one.
	DiffersFrom []string `json:"differs_from,omitempty"`
	// Behind is set while it catches up with its leader.
	Behind bool `json:"behind,omitempty"`
	// Halt is set once it has stopped after a panic or at a damaged file. A voter's role is then unknown.
	Halt *Halt `json:"halt,omitempty"`
	// Joining is set until a new replica has caught up, and votes if it is to.
	Joining bool `json:"joining,omitempty"`
	// Damage names a damaged file.
	Damage string `json:"damage,omitempty"`
}

// GroupStatus is one group as the cluster sees it.
type GroupStatus struct {
	ID          GroupID         `json:"id"`
	Leader      string          `json:"leader"` // node id; empty: none
	Term        uint64          `json:"term"`
	CommitIndex uint64          `json:"commit_index"`
	Replicas    []ReplicaStatus `json:"replicas"`
}
