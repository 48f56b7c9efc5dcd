package platform

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// filesWith returns the files below dir that contain text.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) {
			return nil // removed by compaction meanwhile
		}
		if err == nil && bytes.Contains(content, []byte(text)) {
			relative, _ := filepath.Rel(dir, path)
			found = append(found, relative)
		}
		return err
	}))
	return found
}

// plantVendor plants the other secrets that accounts keep: those of a webhook, the token
// of a vendor's billing system, and a notice waiting for its license.
func plantVendor(t *testing.T, s *shard.Shard) {
	t.Helper()
	ctx, by := t.Context(), license.By{Platform: true}
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	account := core.VendorID("vector").Account()
	_, _, err = shard.Do(ctx, s, "acme", license.OpPutEndpoint, &license.PutEndpoint{
		By: by, ID: "hook-1", URL: "https://acme.example/canary-hook", Secret: "whsec_canary-secret", Kinds: []core.EventKind{core.EventLicenseProvisioned},
	})
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, account, license.OpVendorSettings, &license.VendorSettings{
		By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.example/canary-bill", Token: "canary-token"},
	})
	require.NoError(t, err)
	_, _, err = shard.Do(ctx, s, account, license.OpPutNotice, &license.PutNotice{
		Key: [16]byte{1}, Notice: license.Notice{Email: "canary-notice@example.com", Message: "canary-message"}, ExpiresMillis: time.Now().Add(time.Hour).UnixMilli(),
	})
	require.NoError(t, err)
}

// TestNothingPersonalOnDisk plants secrets wherever the platform accepts text about
// people, and searches all files in the data directories for them.
func TestNothingPersonalOnDisk(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[0], t.Context()
	created, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "acme", Licenses: []LicenseSpec{{ProductID: "cad", ProductName: "in-the-clear", CommitQty: 5, MaxOverage: 5}}})
	require.NoError(t, err)
	in := sampleSignUp("mercedes")
	in.Email, in.Name, in.TaxID = "canary-signup@example.com", "canary-signup-name", "canary-tax-id"
	_, err = Register(ctx, s, in)
	require.NoError(t, err)
	mail := accounts.NewMail(s, core.TokenInvite)
	_, _, err = shard.Do(ctx, s, "acme", license.OpPutUser, &license.PutUser{
		By: license.By{Platform: true, Address: "canary-address"}, ID: "user-1", Email: "canary-email@example.com", Name: "canary-name",
		Role: core.RoleOwner, PasswordHash: []byte("canary-password-hash"), Mail: mail,
	})
	require.NoError(t, err)
	key := secrets.NewAPIKey("acme")
	_, _, err = shard.Do(ctx, s, "acme", license.OpKey, &license.PutKey{By: license.By{Platform: true}, Key: license.Key{
		ID: "key-2", Hash: secrets.HashAPIKey(s.Secrets().KeyHMAC, key), AppName: "canary-app", Scopes: core.ScopeCheckout | core.ScopeReturn,
		Metadata: []byte(`{"of":"canary-key-metadata"}`),
	}})
	require.NoError(t, err)
	plantVendor(t, s)
	caller := license.Caller{
		KeyHash: secrets.HashAPIKey(s.Secrets().KeyHMAC, key), Hostname: "canary-hostname", Address: "canary-address", Fingerprint: "canary-fingerprint",
		LibVersion: "canary-version",
	}
	for i := range 60 { // a snapshot is taken every 50 entries
		r, _, err := shard.Do(ctx, s, "acme", license.OpCheckout, &license.Checkout{
			Caller: caller, Intent: [16]byte{9, byte(i)}, ProductID: "cad", User: "canary-user", Count: 1, TTLMillis: 300_000,
			AllowOverage: true, Metadata: []byte(`{"of":"canary-lease-metadata"}`),
		})
		require.NoError(t, err)
		if i%20 == 0 {
			continue // keep some leases
		}
		_, _, err = shard.Do(ctx, s, "acme", license.OpReturn, &license.Return{Caller: caller, LeaseID: r.Lease.ID})
		require.NoError(t, err)
	}
	for i := range c.Nodes {
		snapshots := filepath.Join(c.Folder(i), "snapshots")
		require.Eventually(t, func() bool {
			var taken int
			_ = filepath.WalkDir(snapshots, func(path string, _ fs.DirEntry, err error) error {
				if err == nil && strings.HasSuffix(path, ".sst") {
					taken++
				}
				return nil
			})
			return taken > 0
		}, 10*time.Second, 20*time.Millisecond)
		c.Stop(i)
	}
	require.GreaterOrEqual(t, len(filesWith(t, c.Dir, "in-the-clear")), 3,
		"a product's name is not sealed, and shows that this test would find what is not")
	for _, canary := range []string{"canary-", "canary-user", "canary-email", mail.Token, "user-1", created.APIKey, key} {
		require.Empty(t, filesWith(t, c.Dir, canary), canary)
	}

	// Sealed data can be read again after a restart.
	c.Start(0, 1, 2)
	page, _, err := shard.Read(ctx, c.Shards[1], "acme", license.QueryUsers, &license.ListUsers{Limit: 9}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Equal(t, "canary-email@example.com", page.Items[0].Email)
	proof, _, err := shard.Read(ctx, c.Shards[1], "acme", license.QueryVerify, &license.VerifyAudit{}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.True(t, proof.Valid, proof.Detail)
	require.Positive(t, proof.Records)
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

// TestDataKeyIsDestroyed checks that once a tenant is removed, no file of a live state
// machine contains its data key, not even wrapped.
func TestDataKeyIsDestroyed(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s, ctx := c.Shards[0], t.Context()
	_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "ephemeral"})
	require.NoError(t, err)
	wrapped := string(append([]byte{1, byte(len("ephemeral"))}, "ephemeral"...))
	machines := func() (found []string) {
		for _, path := range filesWith(t, c.Dir, wrapped) {
			if strings.Contains(path, "/groups/") {
				found = append(found, path)
			}
		}
		return found
	}
	require.Eventually(t, func() bool { return len(machines()) == 3 }, 20*time.Second, 50*time.Millisecond, "each replica has it")
	_, _, err = ChangeTenant(ctx, s, "ephemeral", TenantChange{Status: core.TenantDeleting})
	require.NoError(t, err)
	for _, door := range c.Shards {
		go ResumeLives(ctx, door)
	}
	require.Eventually(t, func() bool { return len(machines()) == 0 }, 20*time.Second, 50*time.Millisecond)
}
