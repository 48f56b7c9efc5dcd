package shard_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/shardtest"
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
		{Keys: []license.DataKey{{Number: 1, Account: "done", Wrapped: next.NewDataKey("done")}}, Next: 1},
		{Keys: []license.DataKey{{Number: 2, Account: "acme", Wrapped: old.NewDataKey("acme")}}},
	}
	shardtest.Query(s, license.QueryDataKeys, func(_ cloudlicenses.TenantID, q *license.ListDataKeys) license.DataKeys { return dataKeys[q.From] })
	shardtest.DirectoryCommand(s, directory.OpRewrap, nil)
	var successor []byte
	shardtest.Command(s, license.OpDataKeys, func(_ cloudlicenses.TenantID, c *license.PutDataKeys) (ok license.Ack) {
		successor, c.Keys[0].New = c.Keys[0].New, nil
		return ok
	})
	sent := s.EachFailure(func() error { return s.Shard.UseKEK(ctx, next.ID()) })
	require.Equal(t, next.ID(), keys.ID())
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
	replaced := &license.PutDataKeys{Keys: []license.NewDataKey{{Number: 2, Old: dataKeys[1].Keys[0].Wrapped}}}
	require.Equal(t, []any{shardtest.Sent{Group: 1, Payload: replaced}, shardtest.Sent{Group: 2, Payload: replaced}}, sent[3:])
	require.Equal(t, "acme", string(successor[2:6]))

	done := func() (all bool) {
		s.EachFailure(func() (err error) { all, err = s.Shard.NeedsOneKEK(ctx); return err })
		return all
	}
	require.False(t, done(), "a replica has the earlier data key")
	dataKeys[1].Keys[0].Wrapped, dataKeys[1].Replacing = successor, true
	require.False(t, done(), "and then records under it")
	forgotten, err := s.Shard.ForgetKEKs(ctx)
	require.NoError(t, err)
	require.False(t, forgotten)
	dataKeys[1].Replacing = false
	require.True(t, done())
}
