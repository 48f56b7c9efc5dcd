package shard

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// ErrUnknownKEK means that --kek-file has no key with that identifier.
var ErrUnknownKEK = errors.New("this node's --kek-file lacks that key")

// dataKeysPage is how many data keys are replaced by one command.
const dataKeysPage = 500

// CertFileUse is what the content of a file of public certificates is wrapped for.
func CertFileUse(name string) string { return "acme:" + name }

// UseKEK makes the cluster and this node use one of the keys in --kek-file, named by its identifier: every
// secret is wrapped with it, and every data key gets a successor. Replicas then encrypt their records anew.
// Until it was called on every node, the others may still wrap something with the key before.
func (s *Shard) UseKEK(ctx context.Context, id string) error {
	keys := s.keys.Load()
	if keys == nil {
		return ErrNoSecrets
	}
	next := keys.Only(id)
	if next == nil {
		return ErrUnknownKEK
	}
	birth, err := s.rewrapDirectory(ctx, keys, next)
	if err != nil {
		return err
	}
	if _, err := keys.Unwrap(birth.Secrets, birth.ClusterID); err != nil { // from now on the node uses next
		return err
	}
	if err := keys.Mark(s.folder); err != nil {
		return err
	}
	for _, g := range birth.Groups {
		if err := s.replaceDataKeys(ctx, cluster.GroupID(g.ID), next); err != nil {
			return err
		}
	}
	return nil
}

// NeedsOneKEK reports whether everything in this node's replicas lies under the key in use.
func (s *Shard) NeedsOneKEK(ctx context.Context) (bool, error) {
	_, done, err := s.rekeyed(ctx)
	return done, err
}

// ForgetKEKs removes what this node may still have under earlier keys in earlier versions of records, in
// snapshots and in its log. It does nothing and returns false unless NeedsOneKEK.
func (s *Shard) ForgetKEKs(ctx context.Context) (done bool, err error) {
	upTo, done, err := s.rekeyed(ctx)
	if err != nil || !done {
		return false, err
	}
	for group, index := range upTo {
		err := s.node.Forget(group, index)
		if errors.Is(err, cluster.ErrNotCaughtUp) {
			err = errors.Join(err, s.addEntry(ctx, group))
		}
		if err != nil {
			return false, fmt.Errorf("remove what lies under earlier keys: %w", err)
		}
	}
	return true, nil
}

// addEntry commits an entry that changes nothing.
func (s *Shard) addEntry(ctx context.Context, group cluster.GroupID) (err error) {
	if group == DirectoryGroup {
		_, _, err = DoDirectory(ctx, s, directory.OpRewrap, &directory.Rewrap{Old: []byte{0}, New: []byte{0}})
	} else {
		_, _, err = DoGroup(ctx, s, group, license.OpDataKeys, &license.PutDataKeys{})
	}
	return err
}

// rekeyed returns the entries at which this node's replicas have nothing under earlier keys, if that is so
// for all of them.
func (s *Shard) rekeyed(ctx context.Context) (at map[cluster.GroupID]uint64, all bool, err error) {
	keys := s.keys.Load()
	if keys == nil {
		return nil, false, ErrNoSecrets
	}
	_, now, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if err == nil {
		_, now, err = ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{MinIndex: now.Applied})
	}
	if err != nil {
		return nil, false, fmt.Errorf("read the cluster's secrets: %w", err)
	}
	index, err := ParseAppliedIndex(now.Applied, DirectoryGroup)
	at = map[cluster.GroupID]uint64{DirectoryGroup: index}
	for group := range s.node.Placement() {
		if err != nil {
			return nil, false, err
		}
		if !s.node.Holds(group) {
			continue
		}
		if at[group], all, err = s.rekeyedGroup(ctx, group, keys.Only(keys.ID())); err == nil && !all {
			return nil, false, nil
		}
	}
	return at, err == nil, err
}

// rewrapDirectory wraps the secrets in the directory with the next key, and returns the birth record.
func (s *Shard) rewrapDirectory(ctx context.Context, keys, next *secrets.Keys) (*directory.Init, error) {
	result, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if err != nil {
		return nil, fmt.Errorf("read the cluster's secrets: %w", err)
	}
	birth := &result.Init
	if _, err := next.Unwrap(birth.Secrets, birth.ClusterID); errors.Is(err, secrets.ErrKEK) {
		own, err := keys.Unwrap(birth.Secrets, birth.ClusterID)
		if err != nil {
			return nil, err
		}
		wrapped, err := next.Wrap(own, birth.ClusterID)
		if err != nil {
			return nil, err
		}
		if err := s.rewrap(ctx, birth.Secrets, wrapped); err != nil {
			return nil, err
		}
		birth.Secrets = wrapped
	} else if err != nil {
		return nil, err
	}
	for _, k := range birth.SigningKeys {
		if err := s.rewrapSecret(ctx, keys, next, signingUse, k.Seed); err != nil {
			return nil, err
		}
	}
	return birth, s.rewrapCertFiles(ctx, keys, next)
}

func (s *Shard) rewrapCertFiles(ctx context.Context, keys, next *secrets.Keys) error {
	query := &directory.ListCertFiles{Limit: core.MaxListLimit}
	for {
		page, _, err := ReadDirectory(ctx, s, directory.QueryCertFiles, query, ReadOptions{Linearizable: true})
		if RefusedWith(err, core.NotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the public certificates: %w", err)
		}
		for _, f := range page.Items {
			if f.ExpiresMillis != 0 { // a lock
				continue
			}
			if err := s.rewrapSecret(ctx, keys, next, CertFileUse(f.Name), f.Content); err != nil {
				return err
			}
		}
		if query.Cursor = page.Next; page.Next == "" {
			return nil
		}
	}
}

func (s *Shard) rewrapSecret(ctx context.Context, keys, next *secrets.Keys, use string, wrapped []byte) error {
	if _, err := next.UnwrapSecret(use, wrapped); err == nil {
		return nil
	}
	secret, err := keys.UnwrapSecret(use, wrapped)
	if err != nil {
		return err
	}
	return s.rewrap(ctx, wrapped, next.WrapSecret(use, secret))
}

func (s *Shard) rewrap(ctx context.Context, old, wrapped []byte) error {
	if _, _, err := DoDirectory(ctx, s, directory.OpRewrap, &directory.Rewrap{Old: old, New: wrapped}); err != nil {
		return fmt.Errorf("wrap a secret anew: %w", err)
	}
	return nil
}

// replaceDataKeys gives every data key of a group a successor that is wrapped with next, unless it is so already.
func (s *Shard) replaceDataKeys(ctx context.Context, group cluster.GroupID, next *secrets.Keys) error {
	query := &license.ListDataKeys{Limit: dataKeysPage}
	for {
		page, _, err := ReadGroup(ctx, s, group, license.QueryDataKeys, query, ReadOptions{Linearizable: true})
		if err != nil {
			return fmt.Errorf("read the data keys of group %d: %w", group, err)
		}
		var replaced license.PutDataKeys
		for _, k := range page.Keys {
			if !wrappedWith(next, &k) {
				replaced.Keys = append(replaced.Keys, license.NewDataKey{Number: k.Number, Old: k.Wrapped, New: next.NewDataKey(k.Account)})
			}
		}
		if len(replaced.Keys) > 0 {
			if _, _, err := DoGroup(ctx, s, group, license.OpDataKeys, &replaced); err != nil {
				return fmt.Errorf("replace the data keys of group %d: %w", group, err)
			}
		}
		if query.From = page.Next; page.Next == 0 {
			return nil
		}
	}
}

func wrappedWith(keys *secrets.Keys, k *license.DataKey) bool {
	_, err := keys.DataKey(k.Wrapped)
	return len(k.Wrapped) > 0 && err == nil
}

// rekeyedGroup returns the entry at which this node's replica of a group has nothing under earlier keys, if so.
func (s *Shard) rekeyedGroup(ctx context.Context, group cluster.GroupID, keys *secrets.Keys) (index uint64, done bool, err error) {
	query := &license.ListDataKeys{Limit: dataKeysPage}
	for {
		page, _, err := ReadGroup(ctx, s, group, license.QueryDataKeys, query, ReadOptions{})
		if err != nil {
			return 0, false, fmt.Errorf("read the data keys of group %d: %w", group, err)
		}
		old := func(k license.DataKey) bool { return !wrappedWith(keys, &k) }
		if page.Replacing || slices.ContainsFunc(page.Keys, old) {
			return 0, false, nil
		}
		if index == 0 {
			index = page.AppliedIndex
		}
		if query.From = page.Next; page.Next == 0 {
			return index, true, nil
		}
	}
}
