package platform

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var errFailing = errors.New("the request was lost")

// failing is an engine that loses one request, and no other. Look-ups of tenants don't count: they are
// made anew, or not at all, depending on the time.
type failing struct {
	shard.Engine
	left atomic.Int64 // requests until then
}

func (f *failing) lost() bool { return f.left.Add(-1) == -1 }

func (f *failing) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if f.lost() {
		return cluster.Reply{}, errFailing
	}
	return f.Engine.Propose(ctx, group, command)
}

func (f *failing) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	h, _, _, err := fsm.SplitHeader(query)
	if err == nil && (group != shard.DirectoryGroup || h.Op != directory.QueryTenant.Op) && f.lost() {
		return cluster.Reply{}, errFailing
	}
	return f.Engine.Query(ctx, group, query, opt)
}

// TestNoFailureIsHidden loses a request of each operation, a later one at each try. The caller learns of it,
// and the operation goes on at the next try.
func TestNoFailureIsHidden(t *testing.T) {
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	ctx, good := t.Context(), c.Shards[0]
	_, err = CreateTenant(ctx, good, CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	vendor, _, err := CreateVendor(ctx, good, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	require.Equal(t, core.TenantActive, vendor.Status)
	require.NotZero(t, vendor.VerifiedMillis)

	engine := &failing{Engine: c.Nodes[0]}
	engine.left.Store(1 << 40)
	s := shard.New(shard.Config{Node: c.Nodes[0], Engine: engine, Domain: "example.test", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, s.Boot(ctx, c.Boot(0)))

	generated := func(product string, provision bool) directory.License {
		g, _ := shardtest.Wish("mercedes", product)
		g.AutoProvision = provision
		made, _, err := GenerateLicense(ctx, good, g, license.Notice{})
		require.NoError(t, err)
		return made.License
	}
	generated("first", true) // links the CRM account with the tenant
	signedUp := func(id core.TenantID) string {
		registered, err := Register(ctx, good, sampleSignUp(id))
		require.NoError(t, err)
		require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
		return strings.TrimPrefix(registered.RecordValue, VerificationPrefix)
	}
	// asks makes a vendor whose license waits for the tenant.
	asks := func(vendor core.VendorID) {
		_, _, err := Verify(ctx, good, dns.Addr(), vendor.Account(), signedUp(vendor.Account()))
		require.NoError(t, err)
		g, contact := shardtest.Wish("mercedes", string(vendor))
		g.VendorID = vendor
		_, _, err = GenerateLicense(ctx, good, g, contact)
		require.NoError(t, err)
	}
	for name, prepare := range map[string]func(id string) func() error{
		"CreateTenant": func(id string) func() error {
			return func() error {
				_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: core.TenantID(id), OwnerEmail: "ann@example.com", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 1}}})
				return err
			}
		},
		"CreateTenant without licenses": func(id string) func() error {
			return func() error {
				_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: core.TenantID(id)})
				return err
			}
		},
		"CreateVendor": func(id string) func() error {
			return func() error {
				_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: core.VendorID(id), Name: id, LicensePrefix: id})
				return err
			}
		},
		"GenerateLicense": func(id string) func() error {
			g, contact := shardtest.Wish("mercedes", id)
			return func() error { _, _, err := GenerateLicense(ctx, s, g, contact); return err }
		},
		"GenerateLicense of a CRM account": func(id string) func() error {
			g, contact := shardtest.Wish("mercedes", id)
			g.TenantID = ""
			return func() error { _, _, err := GenerateLicense(ctx, s, g, contact); return err }
		},
		"ProvisionLicense": func(id string) func() error {
			l := generated(id, false)
			_, contact := shardtest.Wish("mercedes", id)
			return func() error {
				_, _, err := ProvisionLicense(ctx, s, directory.ProvisionLicense{VendorID: l.VendorID, ID: l.ID, CRMAccount: l.CRMAccount}, contact)
				return err
			}
		},
		"AmendLicense": func(id string) func() error {
			l := generated(id, true)
			return func() error {
				_, _, err := AmendLicense(ctx, s, directory.AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendMaxOverage | license.AmendTotal, Terms: license.Contract{Terms: license.Terms{Total: 21, MaxOverage: 16}}})
				return err
			}
		},
		"SetLicenseStatus": func(id string) func() error {
			l := generated(id, true)
			return func() error {
				_, _, err := SetLicenseStatus(ctx, s, directory.SetLicenseStatus{VendorID: l.VendorID, ID: l.ID, Status: core.LicenseSuspended})
				return err
			}
		},
		"Provision": func(id string) func() error {
			return func() error {
				_, err := Provision(ctx, s, ProvisionRequest{
					Tenant: CreateTenantRequest{ID: core.TenantID(id)}, VendorID: core.VendorID(id), VendorName: id, LicensePrefix: id, CRMAccount: id,
					Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 1, Currency: "EUR"}}, AppName: "test",
				})
				return err
			}
		},
		"PushMinClientVersion": func(id string) func() error {
			l := generated(id, true)
			product := &license.Product{ID: l.ProductID, MinLibVersion: "1.2.3", UpdatedMillis: 1}
			return func() error { return PushMinClientVersion(ctx, s, l.VendorID, product) }
		},
		"Register": func(id string) func() error {
			return func() error { _, err := Register(ctx, s, sampleSignUp(core.TenantID(id))); return err }
		},
		"Verify": func(id string) func() error {
			token := signedUp(core.TenantID(id))
			return func() error { _, _, err := Verify(ctx, s, dns.Addr(), core.TenantID(id), token); return err }
		},
		"Verify of a vendor": func(id string) func() error {
			account := core.VendorID(id).Account()
			token := signedUp(account)
			return func() error { _, _, err := Verify(ctx, s, dns.Addr(), account, token); return err }
		},
		"AcceptVendor": func(id string) func() error {
			asks(core.VendorID(id))
			return func() error { _, _, err := AcceptVendor(ctx, s, "mercedes", core.VendorID(id)); return err }
		},
		"AcceptByRules": func(id string) func() error {
			asks(core.VendorID(id))
			rules := &license.Rules{AcceptDomains: []string{id + ".com"}}
			return func() error { return AcceptByRules(ctx, s, "mercedes", rules) }
		},
		"BlockVendor": func(id string) func() error {
			asks(core.VendorID(id))
			_, _, err := AcceptVendor(ctx, good, "mercedes", core.VendorID(id))
			require.NoError(t, err)
			return func() error {
				_, _, err := BlockVendor(ctx, s, "mercedes", core.VendorID(id), true)
				return err
			}
		},
		"ChangeTenant": func(id string) func() error {
			_, err := CreateTenant(ctx, good, CreateTenantRequest{ID: core.TenantID(id)})
			require.NoError(t, err)
			return func() error {
				_, _, err := ChangeTenant(ctx, s, core.TenantID(id), TenantChange{Plan: core.PlanStartup, Actor: "operator"})
				return err
			}
		},
		"ChangeVendor": func(id string) func() error {
			return func() error {
				_, err := ChangeVendor(ctx, s, "vector-de", VendorChange{
					Public:  directory.SetVendor{Set: directory.VendorName, Name: id},
					Account: license.VendorSettings{By: license.By{Platform: true}, Set: license.ChangedURL, Invoice: license.InvoiceHook{URL: "https://vector.example/" + id}},
				})
				return err
			}
		},
		"UnblockVendor": func(id string) func() error {
			asks(core.VendorID(id))
			_, _, err := BlockVendor(ctx, good, "mercedes", core.VendorID(id), false)
			require.NoError(t, err)
			return func() error { _, _, err := UnblockVendor(ctx, s, "mercedes", core.VendorID(id)); return err }
		},
		"VerifyHost": func(id string) func() error {
			host := id + ".vector.example"
			_, err := ChangeVendor(ctx, good, "vector-de", VendorChange{Public: directory.SetVendor{Set: directory.VendorHost, Settings: directory.VendorSettings{Host: host}}, Account: license.VendorSettings{By: license.By{Platform: true}}})
			require.NoError(t, err)
			record, value, err := HostRecord(good, "vector-de", host)
			require.NoError(t, err)
			require.NoError(t, dns.Set(record, value))
			return func() error {
				vendor, _, err := Vendor(ctx, good, "vector-de", shard.ReadOptions{Linearizable: true})
				require.NoError(t, err)
				_, err = VerifyHost(ctx, s, dns.Addr(), &vendor, license.By{Platform: true})
				return err
			}
		},
		"the licenses of all tenants": func(string) func() error {
			return func() error { return enterAll(ctx, s, map[core.TenantID]bool{}) }
		},
		"the sagas of tenants": func(id string) func() error {
			_, err := CreateTenant(ctx, good, CreateTenantRequest{ID: core.TenantID(id)})
			require.NoError(t, err)
			beginChange(t, good, directory.ChangeTenant{ID: core.TenantID(id), Plan: core.PlanStartup, Actor: "operator"})
			return func() error { return (&lives{shard: s}).resume(ctx) }
		},
		"SetVendor": func(id string) func() error {
			return func() error {
				_, _, err := SetVendor(ctx, s, "vector-de", id, core.TenantActive, nil)
				return err
			}
		},
		"the sagas of licenses": func(id string) func() error {
			g, _ := shardtest.Wish("mercedes", id)
			_, _, err := shard.DoDirectory(ctx, good, directory.OpLicenseGenerate, &g)
			require.NoError(t, err)
			return func() error { return resumeLicenses(ctx, s) }
		},
		"the vendors' events": func(id string) func() error {
			generated(id, true)
			return func() error { return tellVendors(ctx, s) }
		},
	} {
		words := strings.Fields(strings.ToLower(name))
		step := prepare(fmt.Sprintf("%s%d", words[len(words)-1], len(words)))
		require.NoError(t, s.CatchUp(ctx))
		for n := int64(0); ; n++ {
			engine.left.Store(n)
			err := step()
			if engine.left.Swap(1<<40) >= 0 { // none was lost
				require.NoError(t, err, name)
				require.NotZero(t, n, name)
				break
			}
			require.ErrorIs(t, err, errFailing, "%s, request %d", name, n)
		}
	}
}
