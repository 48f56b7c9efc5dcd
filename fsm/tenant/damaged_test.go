package tenant_test

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// nobody owns a store whose records a test changes.
type nobody struct{ sync.Mutex }

func (*nobody) WriteDirty(*fsm.Writer) {}

// filled returns a machine that has a record of nearly every kind.
func filled(t *testing.T) *rig {
	t.Helper()
	r := lived(t, 4)
	r.apply(encode(license.OpTenant.Op, "@vector", 1, &license.PutTenant{Epoch: 1, DataKey: []byte("wrapped")}))
	for _, name := range []core.TenantID{"acme", "@vector"} {
		for _, s := range samples() {
			if s.ofTenant && s.op != license.OpTenant.Op && !strings.HasPrefix(s.name, "OpRemove") && !strings.HasPrefix(s.name, "OpDrop") {
				r.apply(encode(s.op, name, 1, s.body))
			}
		}
	}
	lic := sampleLicense()
	lic.ID, lic.ProductID, lic.Constraint, lic.CommitQty, lic.MaxOverage, lic.StartMillis, lic.EndMillis = "lic-last", "last", "", 0, lic.Total, 0, 0
	alert := license.ReviewedLog{TenantID: "acme", Timed: true, Facts: []string{"last"}, Alerts: []license.Alert{sampleAlert()}, Habits: []license.Habit{{KeyID: "key-last", FirstMillis: 1}}}
	r.apply(
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{lic}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-last", Hash: keyHash("last"), Scopes: core.ScopeCheckout}}),
		encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: keyHash("last"), Fingerprint: "last"}, ProductID: "last", User: "u", Count: 1, TTLMillis: hour, AllowOverage: true, Intent: serial(1 << 40),
		}),
		encode(license.OpLogin.Op, "acme", 1, &license.Login{Email: "nobody@acme"}),
		encode(license.OpPutSignUp.Op, "acme", 1, &license.PutSignUp{TokenHash: keyHash("last"), Email: "last@acme", ExpiresMillis: r.now + hour}),
		encode(license.OpPutProduct.Op, "@vector", 1, &license.PutProduct{By: platform, Create: true, Product: license.Product{ID: "last", Name: "Last"}}),
		encode(license.OpVendorSettings.Op, "@vector", 1, &license.VendorSettings{By: platform, Set: license.ChangedURL, Invoice: license.InvoiceHook{URL: "u"}}),
		encode(license.OpReview.Op, "", 0, &license.Review{Logs: []license.ReviewedLog{alert}}),
	)
	for more := true; more; {
		var found license.Review
		ask(t, r.m, "", license.QueryUnreviewed.Op, &license.ListUnreviewed{Tenants: 10, Records: 100, NowMillis: r.now}, &found)
		r.apply(encode(license.OpReview.Op, "", 0, &found))
		more = len(found.Logs) > 0
	}
	return r
}

// TestImpossibleRecordsAreRefused changes a machine's records, one at a time, to some that no machine
// writes. Its folder is refused as damaged then, instead of being opened with a part missing or wrong.
func TestImpossibleRecordsAreRefused(t *testing.T) {
	if raced {
		t.Skip("takes long")
	}
	r := filled(t)
	require.NoError(t, r.m.Close())
	cfg := tenant.Config{Dir: r.dir, FS: r.fs, Store: smallStore(), Logger: quiet(), Group: 1, Sealer: testSealer{}}
	type record struct{ key, value []byte }
	latest := map[byte]record{}
	require.NoError(t, fsm.ReadRecords(tenant.StoreOf(cfg), func(key, value []byte) error {
		if tenant.IsLoaded(key) && len(key) > 1 {
			latest[key[0]] = record{bytes.Clone(key), bytes.Clone(value)}
		}
		return nil
	}))
	for kind, of := range latest {
		next := bytes.Clone(of.key)
		next[len(next)-1]++
		for how, changed := range map[string]record{
			"cut short":            {of.key, of.value[:len(of.value)-1]},
			"with more":            {of.key, slices.Concat(of.value, []byte{0xc0})},
			"under a longer key":   {slices.Concat(of.key, []byte{0}), of.value},
			"also under the next":  {next, of.value},
			"of an unknown tenant": {slices.Concat([]byte{kind, 0xff, 0, 0, 1}, of.key[min(5, len(of.key)):]), of.value},
		} {
			if how == "also under the next" && strings.ContainsRune("1CJNSfhnrsvw", rune(kind)) || how == "of an unknown tenant" && kind == 'f' {
				continue // such a record may be there
			}
			fs := vfs.NewMem()
			_, err := vfs.Clone(r.fs, fs, r.dir, r.dir)
			require.NoError(t, err)
			cfg.FS = fs
			s, err := fsm.OpenStore(tenant.StoreOf(cfg))
			require.NoError(t, err)
			owner := new(nobody)
			s.Start(owner)
			owner.Lock()
			s.Set(changed.key, changed.value)
			s.SetApplied(s.Applied() + 1)
			owner.Unlock()
			require.NoError(t, s.Close())
			_, err = tenant.Open(cfg)
			require.ErrorIs(t, err, fsm.ErrDamaged, "%q %s", kind, how)
		}
	}
	require.Greater(t, len(latest), 25)
}
