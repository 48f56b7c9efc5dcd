package shard_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestEverySecretGetsTheNextKey checks that whatever an earlier key has wrapped is replaced, on all pages, and
// nothing else is.
func TestEverySecretGetsTheNextKey(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t), t.Context()
	require.ErrorIs(t, s.Shard.UseKEK(ctx, ""), shard.ErrNoSecrets)
	_, err := s.Shard.NeedsOneKEK(ctx)
	require.ErrorIs(t, err, shard.ErrNoSecrets)
	keys := s.Join().Shard.Keys()
	require.NoError(t, keys.Replace([][]byte{make([]byte, 32), bytes.Repeat([]byte{1}, 32)}))
	old, next := keys.Only(keys.IDs()[0]), keys.Only(keys.IDs()[1])
	require.ErrorIs(t, s.Shard.UseKEK(ctx, "another"), shard.ErrUnknownKEK)

	s.Init.Groups, s.Init.SigningKeys = groupsOn("n0"), []directory.SigningKey{{Seed: old.WrapSecret("signing key", []byte("seed"))}}
	files := []directory.CertFile{
		{Name: "lock", ExpiresMillis: 1}, {Name: "done", Content: next.WrapSecret("acme:done", nil)}, {Name: "cert", Content: old.WrapSecret("acme:cert", []byte("pem"))},
	}
	shardtest.DirectoryQuery(s, directory.QueryCertFiles, func(q *directory.ListCertFiles) (page directory.CertFilePage) {
		page.Items, page.Next = shardtest.Page(files, q.Cursor)
		return page
	})
	dataKeys := []license.DataKeys{
		{Keys: []license.DataKey{{Number: 1, Account: "done", Wrapped: next.NewDataKey("done")}}, Next: 1, AppliedIndex: 1},
		{Keys: []license.DataKey{{Number: 2, Account: "acme", Wrapped: old.NewDataKey("acme")}, {Number: 3, Account: "clear"}}, AppliedIndex: 2},
	}
	shardtest.Query(s, license.QueryDataKeys, func(_ core.TenantID, q *license.ListDataKeys) license.DataKeys { return dataKeys[q.From] })
	shardtest.DirectoryCommand(s, directory.OpRewrap, nil)
	var successor []byte
	shardtest.Command(s, license.OpDataKeys, func(_ core.TenantID, c *license.PutDataKeys) (ok license.Ack) {
		successor, c.Keys[0].New, c.Keys[1].New = c.Keys[0].New, nil, nil
		return ok
	})
	sent := s.EachFailure(func() error { return s.Shard.UseKEK(ctx, next.ID()) })
	require.Equal(t, next.ID(), keys.ID())
	require.ErrorIs(t, old.Fit(s.Dir), secrets.ErrKEK, "the data folder names the next key")
	require.Empty(t, s.Lagging())
	require.Len(t, sent, 5)
	rewrapped := func(i int, was []byte) []byte {
		c, _ := sent[i].(*directory.Rewrap)
		require.Equal(t, was, c.Old)
		return c.New
	}
	own, err := next.Unwrap(rewrapped(0, s.Init.Secrets), s.Init.ClusterID)
	require.NoError(t, err)
	require.Equal(t, s.Shard.Secrets(), own)
	seed, _ := next.UnwrapSecret("signing key", rewrapped(1, s.Init.SigningKeys[0].Seed))
	cert, _ := next.UnwrapSecret("acme:cert", rewrapped(2, files[2].Content))
	require.Equal(t, "seed pem", string(seed)+" "+string(cert))
	replaced := &license.PutDataKeys{Keys: []license.NewDataKey{{Number: 2, Old: dataKeys[1].Keys[0].Wrapped}, {Number: 3}}}
	require.Equal(t, []any{shardtest.Sent{Group: 1, Payload: replaced}, shardtest.Sent{Group: 2, Payload: replaced}}, sent[3:])
	require.Equal(t, "acme", string(successor[2:6]))

	done := func() (all bool) {
		s.EachFailure(func() (err error) { all, err = s.Shard.NeedsOneKEK(ctx); return err })
		return all
	}
	require.False(t, done(), "a replica has the earlier data key")
	dataKeys[1].Keys, dataKeys[1].Replacing = []license.DataKey{{Wrapped: successor}}, true
	require.False(t, done(), "and then records under it")
	forgotten, err := s.Shard.ForgetKEKs(ctx)
	require.NoError(t, err)
	require.False(t, forgotten)
	dataKeys[1].Replacing = false
	require.True(t, done())
	at, _, err := shard.Rekeyed(s.Shard, ctx)
	require.NoError(t, err)
	require.Equal(t, map[cluster.GroupID]uint64{0: 7, 1: 1, 2: 1}, at, "as of the first page")

	s.Reply.Index = 1
	s.EachFailure(func() (err error) { forgotten, err = s.Shard.ForgetKEKs(ctx); return err })
	require.True(t, forgotten)
	for _, group := range []string{"0", "1", "2"} {
		snapshots, err := os.ReadDir(filepath.Join(s.Dir, "snapshots", group))
		require.NoError(t, err)
		require.NotEmpty(t, snapshots, "one replaces the log of group %s", group)
	}

	s.Init.Secrets, s.Init.SigningKeys = rewrapped(0, s.Init.Secrets), nil
	shardtest.DirectoryQuery(s, directory.QueryCertFiles, func(*directory.ListCertFiles) directory.CertFilePage {
		return directory.CertFilePage{Code: core.NotFound}
	})
	require.Empty(t, s.EachFailure(func() error { return s.Shard.UseKEK(ctx, next.ID()) }), "all is done, and there are no certificates")
	s.Init.SigningKeys = []directory.SigningKey{{Seed: []byte("damaged")}}
	require.Error(t, s.Shard.UseKEK(ctx, next.ID()))
	s.Init.Secrets, s.Init.SigningKeys = []byte("damaged"), nil
	require.Error(t, s.Shard.UseKEK(ctx, next.ID()))
	require.Empty(t, s.Commands(), "what no key opens is left as it is")
	s.Before = func(group cluster.GroupID, _ bool) error {
		return map[cluster.GroupID]error{0: shardtest.ErrBroken}[group]
	}
	require.ErrorIs(t, s.Shard.UseKEK(ctx, next.ID()), shardtest.ErrBroken)
	_, err = s.Shard.NeedsOneKEK(ctx)
	require.ErrorIs(t, err, shardtest.ErrBroken)
}

func TestEntryThatChangesNothing(t *testing.T) {
	s := shardtest.NewScript(t)
	shardtest.DirectoryCommand(s, directory.OpRewrap, nil)
	shardtest.Command(s, license.OpDataKeys, nil)
	for group, want := range map[cluster.GroupID]any{0: &directory.Rewrap{Old: []byte{0}, New: []byte{0}}, 2: shardtest.Sent{Group: 2, Payload: &license.PutDataKeys{}}} {
		require.Equal(t, []any{want}, s.EachFailure(func() error { return shard.AddEntry(s.Shard, t.Context(), group) }))
	}
}

// TestCaptureHasWhatTheLeaderHas checks that a replica is captured only once it has come as far.
func TestCaptureHasWhatTheLeaderHas(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	shardtest.Query(s, license.QueryOutboxState, nil)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, group := range []cluster.GroupID{0, 2} {
		s.Reply.Index, s.Before = 1, nil
		captured, err := s.Shard.Capture(t.Context(), group)
		require.NoError(t, err)
		captured.Release()
		require.Contains(t, captured.Dir, filepath.Join(s.Dir, "snapshots", fmt.Sprint(group)))
		require.Equal(t, []any{group, true}, []any{s.Group, s.AtLeader})
		s.Reply.Index = 1000
		_, err = s.Shard.Capture(over, group)
		require.ErrorIs(t, err, cluster.ErrNotCaughtUp)
		s.Before = func(cluster.GroupID, bool) error { return shardtest.ErrBroken }
		_, err = s.Shard.Capture(t.Context(), group)
		require.ErrorIs(t, err, shardtest.ErrBroken)
	}
	_, err := s.Shard.Capture(t.Context(), 3)
	require.ErrorIs(t, err, cluster.ErrNoGroup)
}
