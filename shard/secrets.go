package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// ErrNoSecrets means that Boot has not opened the cluster's secrets yet.
var ErrNoSecrets = errors.New("the cluster's secrets are not open yet")

// Secrets returns the cluster's secrets, or nil until Boot has opened them.
func (s *Shard) Secrets() *secrets.Cluster { return s.secrets.Load() }

// StoredSecrets is Secrets for what operators may do without a leader. Until Boot has opened them, it takes them from
// this node's own replica of the directory, which may be behind. It returns nil if that doesn't have them either.
func (s *Shard) StoredSecrets() *secrets.Cluster {
	keys := s.bootKeys.Load()
	if own := s.Secrets(); own != nil || keys == nil || !s.node.Holds(DirectoryGroup) {
		return own
	}
	ctx, cancel := context.WithTimeout(context.Background(), bootPoll) // a replica that can answer does so at once
	defer cancel()
	var birth directory.ClusterResult
	_, err := s.readIn(ctx, DirectoryGroup, fsm.Header{Op: directory.QueryCluster.Op}, (*fsm.Nothing)(nil), &birth, ReadOptions{})
	if err != nil || birth.Init.ClusterID != s.node.ClusterID() { // a node that has never booted has no id
		return nil
	}
	own, _ := keys.Unwrap(birth.Init.Secrets, birth.Init.ClusterID) // Boot reports a wrong key
	return own
}

// NewDataKey returns a new key for the records of a tenant or a vendor's account, wrapped.
func (s *Shard) NewDataKey(account core.TenantID) ([]byte, error) {
	keys := s.keys.Load()
	if keys == nil {
		return nil, ErrNoSecrets
	}
	return keys.NewDataKey(account), nil
}

// Mask returns the mask for one of an account's sequences. It stays the same after a move or a restore.
func (s *Shard) Mask(sequence string, account core.TenantID) (secrets.Mask, error) {
	key, err := s.HashSecret("mask", sequence, string(account))
	return secrets.NewMask(key), err
}

// HashSecret hashes a value that is stored only to be recognized. The purpose separates
// the hashes of different kinds of values from each other and from those of API keys.
func (s *Shard) HashSecret(purpose string, parts ...string) ([32]byte, error) {
	own := s.Secrets()
	if own == nil {
		return [32]byte{}, fmt.Errorf("%w: %w", cluster.ErrNoLeader, ErrNoSecrets)
	}
	return secrets.HashAPIKey(own.KeyHMAC, purpose+"\x00"+strings.Join(parts, "\x00")), nil
}
