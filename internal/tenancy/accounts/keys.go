package accounts

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// An account is anything that a license group stores keys for, identified by its name.
// The caller generates the key's text, whose prefix names the account.

// NewKeyID generates a key id.
func NewKeyID() core.KeyID { return core.KeyID("key-" + uuid.NewV7().String()) }

// RepeatableKeyID returns the id of a key that a user requests with an Idempotency-Key: a
// repeated request gets the same id, so no second key is created.
func RepeatableKeyID(account core.TenantID, user core.UserID, idempotencyKey []byte) core.KeyID {
	sum := sha256.Sum256(fmt.Appendf(nil, "key id\x00%s\x00%s\x00%s", account, user, idempotencyKey))
	id := uuid.UUID(sum[:16])
	id[6] = id[6]&0x0f | 0x80 // version 8 of RFC 9562: custom
	id[8] = id[8]&0x3f | 0x80
	return core.KeyID("key-" + id.String())
}

// DefaultRestrictions returns the restrictions of a key for which none were requested.
func DefaultRestrictions() license.Restrictions {
	return license.Restrictions{
		CheckoutsPerMinute: core.DefaultCheckoutsPerMinute, RequestsPerHour: core.DefaultRequestsPerHour,
	}
}

// GenerateKey creates a key with the given text, of which the cluster stores only the
// hash. An id is generated if the key has none.
func GenerateKey(ctx context.Context, s *shard.Shard, account core.TenantID, by license.By, text string, key license.Key) (*license.KeyResult, shard.Written, error) {
	put, err := putKeyCommand(s, by, text, key)
	if err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, account, license.OpKey, put)
}

func putKeyCommand(s *shard.Shard, by license.By, text string, key license.Key) (*license.PutKey, error) {
	hash, err := hashKey(s, text)
	if err != nil {
		return nil, err
	}
	if key.ID == "" {
		key.ID = NewKeyID()
	}
	if key.CreatedMillis == 0 {
		key.CreatedMillis = s.Now().UnixMilli()
	}
	key.Hash = hash
	return &license.PutKey{By: by, Key: key}, nil
}

// RotateKey gives a key a new text; the old one keeps working for overlap.
func RotateKey(ctx context.Context, s *shard.Shard, account core.TenantID, by license.By, id core.KeyID, text string, overlap time.Duration) (*license.KeyResult, shard.Written, error) {
	hash, err := hashKey(s, text)
	if err != nil {
		return nil, shard.Written{}, err
	}
	return shard.Do(ctx, s, account, license.OpRotateKey, &license.RotateKey{By: by, ID: id, Hash: hash, OverlapMillis: overlap.Milliseconds()})
}

func hashKey(s *shard.Shard, text string) ([32]byte, error) {
	own := s.Secrets()
	if own == nil {
		return [32]byte{}, shard.ErrNoSecrets
	}
	return secrets.HashAPIKey(own.KeyHMAC, text), nil
}

// VendorKey authenticates the caller of a vendor's API: it checks that the vendor has the
// key and that it is neither revoked nor expired. For a write it asks the leader, and
// records, to the minute, when the key was last used. For a read any replica may accept
// the key, but a refusal is confirmed by the leader.
func VendorKey(ctx context.Context, s *shard.Shard, vendor core.VendorID, caller *license.Caller, writes bool) (*license.KeyFacts, error) {
	now := s.Now()
	facts, _, err := shard.Read(ctx, s, vendor.Account(), license.QueryKey, &license.FindKey{Caller: *caller, NowMillis: now.UnixMilli()}, shard.ReadOptions{Linearizable: writes})
	used := time.UnixMilli(facts.Key.LastUsedMillis)
	if err != nil || !writes || now.Sub(used) < core.KeyUseTouch {
		return facts, err
	}
	_, _, err = shard.Do(ctx, s, vendor.Account(), license.OpTouchKey, &license.TouchKey{Hash: caller.KeyHash, Address: caller.Address})
	if shard.IsRefusal(err) { // revoked meanwhile: the write that follows will be refused
		err = nil
	}
	return facts, err
}

// NewVendorKey creates another API key for a vendor and returns it.
func NewVendorKey(ctx context.Context, s *shard.Shard, vendor *directory.Vendor, app string) (string, error) {
	account := vendor.Account()
	return NewKey(ctx, s, &account, app, 0, license.Restrictions{})
}

// NewKey creates an API key with the given scopes for a tenant or a vendor's account, and
// returns it.
func NewKey(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, app string, scopes core.Scope, restrictions license.Restrictions) (string, error) {
	text := secrets.NewAPIKey(tenant.ID)
	put, err := putKeyCommand(s, license.By{Platform: true}, text, license.Key{
		AppName: app, Scopes: scopes, Restrictions: restrictions,
	})
	if err != nil {
		return "", err
	}
	_, _, err = shard.DoPlaced(ctx, s, tenant, license.OpKey, put)
	if err != nil {
		return "", fmt.Errorf("create an API key of %s: %w", tenant.ID, err)
	}
	return text, nil
}

// HasKey reports whether a tenant or a vendor's account has a key that is neither revoked nor
// expired.
func HasKey(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, key string) (bool, error) {
	own := s.Secrets()
	if owner, err := secrets.AccountOf(key); err != nil || owner != tenant.ID {
		return false, nil //nolint:nilerr // a text that is no key of the tenant is not known
	}
	if own == nil {
		return false, shard.ErrNoSecrets
	}
	hash, now := secrets.HashAPIKey(own.KeyHMAC, key), s.Now().UnixMilli()
	for cursor := ""; ; {
		page, err := shard.ReadPlaced(ctx, s, tenant, license.QueryKeys, &license.ListKeys{Cursor: cursor, Limit: core.MaxListLimit})
		if err != nil {
			return false, fmt.Errorf("list the keys of %s: %w", tenant.ID, err)
		}
		for i := range page.Items {
			if k := &page.Items[i].Key; k.Hash == hash {
				return k.RevokedMillis == 0 && (k.ExpiresMillis == 0 || k.ExpiresMillis > now), nil
			}
		}
		if page.Next == "" {
			return false, nil
		}
		cursor = page.Next
	}
}
