package tenant

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// ownerMember is the member of a key's metadata that has the UID of its LicenseKey.
const ownerMember = "kubernetes_uid"

// Restrictions say from where and how often a key can be used.
type Restrictions struct {
	AllowedIPRanges    []string // nil leaves them as they are
	CheckoutsPerMinute int32
	RequestsPerHour    int32
	Changing           []string // what raises no alert by being new; nil leaves it as it is
}

func (r Restrictions) request() mgmt.Restrictions {
	return mgmt.Restrictions{
		AllowedIPRanges: r.AllowedIPRanges, CheckoutsPerMinute: new(int64(r.CheckoutsPerMinute)), RequestsPerHour: new(int64(r.RequestsPerHour)),
		Changing: r.Changing,
	}
}

// Key is an API key. Only Generate and Rotate return its Secret, and they leave out its Restrictions.
type Key struct {
	ID, Secret                               string
	CreatedAt, RotatedAt, PreviousValidUntil time.Time
	Restrictions
}

func listed(k *mgmt.Key) *Key {
	return &Key{
		ID: k.KeyID, CreatedAt: timeOf(k.CreatedAt), RotatedAt: timeOf(k.RotatedAt), PreviousValidUntil: timeOf(k.PreviousValidUntil),
		Restrictions: Restrictions{k.AllowedIPRanges, int32(mgmt.Value(k.CheckoutsPerMinute)), int32(mgmt.Value(k.RequestsPerHour)), k.Changing},
	}
}

func issued(k mgmt.GeneratedKey, err error) (*Key, error) {
	return &Key{
		ID: k.KeyID, Secret: k.APIKey, CreatedAt: timeOf(&k.CreatedAt), RotatedAt: timeOf(&k.RotatedAt), PreviousValidUntil: timeOf(&k.PreviousValidUntil),
	}, err
}

// timeOf returns the zero time for a member that is null or absent.
func timeOf(member *string) time.Time {
	at, _ := time.Parse(time.RFC3339, mgmt.Value(member))
	return at
}

// IssuedAt returns when the key got its present secret.
func (k *Key) IssuedAt() time.Time {
	if k.RotatedAt.IsZero() {
		return k.CreatedAt
	}
	return k.RotatedAt
}

// Check reports whether the login works, and may manage keys.
func (c *Client) Check(ctx context.Context) error {
	return c.api.Do(ctx, mgmt.Request{Method: http.MethodGet, Path: "/api/v1/keys?limit=1"})
}

// Find returns an owner's active key, or nil and the number of keys that it has had. name is the one they were generated with.
func (c *Client) Find(ctx context.Context, owner, name string) (active *Key, ended int, err error) {
	for key, err := range c.api.ListKeys(ctx, mgmt.ListKeysParams{Q: appName(name)}) {
		if err != nil {
			return nil, 0, err
		}
		var its string
		if json.Unmarshal(key.Metadata[ownerMember], &its) != nil || its != owner {
			continue
		}
		if key.Status == "active" {
			return listed(&key), 0, nil
		}
		ended++
	}
	return nil, ended, nil
}

// appName returns as much of a name as a key can have.
func appName(name string) string { return fmt.Sprintf("%.100s", name) }

// Generate makes a key for an owner that has had ended keys before. Repeating it makes no second one.
func (c *Client) Generate(ctx context.Context, owner string, ended int, name string, r Restrictions) (*Key, error) {
	uid, _ := json.Marshal(owner) // a string always has an encoding
	limits := r.request()
	return issued(c.api.GenerateKey(ctx, fmt.Sprintf("%s-%d", owner, ended), mgmt.KeyRequest{
		AppName: appName(name), AppType: "cloud_service", Metadata: map[string]json.RawMessage{ownerMember: uid},
		AllowedIPRanges: limits.AllowedIPRanges, CheckoutsPerMinute: limits.CheckoutsPerMinute, RequestsPerHour: limits.RequestsPerHour,
		Changing: limits.Changing,
	}))
}

// Rotate gives a key a new secret. The old one works for overlap more.
func (c *Client) Rotate(ctx context.Context, id string, overlap time.Duration) (*Key, error) {
	return issued(c.api.RotateKey(ctx, id, mgmt.Rotation{OverlapSeconds: new(int64(overlap / time.Second))}))
}

// Restrict replaces a key's restrictions.
func (c *Client) Restrict(ctx context.Context, id string, r Restrictions) error {
	_, err := c.api.RestrictKey(ctx, id, r.request())
	return err
}

// Revoke ends a key for good. Its leases end at once if release is set, and otherwise expire.
func (c *Client) Revoke(ctx context.Context, id string, release bool) error {
	_, err := c.api.RevokeKey(ctx, id, mgmt.Revocation{ReleaseLeases: &release})
	return err
}
