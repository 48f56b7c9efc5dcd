package platform

import (
	"context"
	"fmt"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ProvisionRequest asks for a vendor's licenses in a tenant; the vendor and the tenant
// are created if they are missing.
type ProvisionRequest struct {
	Tenant        CreateTenantRequest // its Licenses are ignored
	VendorID      core.VendorID
	VendorName    string
	LicensePrefix string
	CRMAccount    string // the tenant's account in the vendor's CRM
	Licenses      []LicenseSpec
	// APIKey is a key issued earlier. If it is empty or unknown to the tenant, a new one
	// is created.
	APIKey string
	// VendorKey is the same for the vendor.
	VendorKey string
	// AppName is the name given to new keys.
	AppName string
}

// Provisioned is the result of Provision.
type Provisioned struct {
	TenantID   core.TenantID
	LicenseIDs []core.LicenseID // the first license of each of the request's Licenses
	APIKey     string
	VendorKey  string
}

// Provision sets up a vendor, a tenant, its licenses and an API key. Whatever already
// exists is left alone.
func Provision(ctx context.Context, s *shard.Shard, req ProvisionRequest) (Provisioned, error) {
	req.Tenant.Licenses = req.Licenses
	tenant, err := openTenant(ctx, s, req.Tenant)
	if err != nil {
		return Provisioned{}, err
	}
	vendor, err := ensureVendor(ctx, s, CreateVendorRequest{ID: req.VendorID, Name: req.VendorName, LicensePrefix: req.LicensePrefix})
	if err != nil {
		return Provisioned{}, err
	}
	done := Provisioned{TenantID: tenant.ID, APIKey: req.APIKey}
	if done.VendorKey, err = vendorKeyFor(ctx, s, &vendor, req.VendorKey, req.AppName); err != nil {
		return Provisioned{}, err
	}
	known, err := accounts.HasKey(ctx, s, tenant, req.APIKey)
	if err != nil {
		return Provisioned{}, err
	}
	if !known {
		if done.APIKey, err = accounts.NewKey(ctx, s, tenant, req.AppName, bothScopes, accounts.DefaultRestrictions()); err != nil {
			return Provisioned{}, err
		}
	}
	if tenant.Status == core.TenantPending {
		if _, err := activate(ctx, s, tenant); err != nil {
			return Provisioned{}, err
		}
	}
	for i := range req.Licenses {
		id, err := generated(ctx, s, tenant, &req, &req.Licenses[i])
		if err != nil {
			return Provisioned{}, err
		}
		done.LicenseIDs = append(done.LicenseIDs, id)
	}
	return done, nil
}

// generated returns the tenant's license of a product, and generates it if there is none.
// The months before this one count as billed by other means.
func generated(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, req *ProvisionRequest, spec *LicenseSpec) (core.LicenseID, error) {
	list := &directory.ListLicenses{VendorID: req.VendorID, TenantID: tenant.ID, ProductID: spec.ProductID, Limit: core.MaxListLimit}
	there, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicenses, list, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return "", err
	}
	opportunity := fmt.Sprintf("demo-%d", len(there.Items))
	for i := range there.Items {
		switch l := &there.Items[i]; {
		case l.Status == core.LicenseRevoked, l.Status == core.LicenseExpired:
		case l.Synced == 0: // of an interrupted call, which is repeated
			opportunity = l.OpportunityID
		case l.Status == core.LicenseProvisioned:
			return l.ID, nil
		}
	}
	now := s.Now().UTC()
	l := spec.license(0, req.VendorID, "", spec.start(now))
	terms := license.Contract{Terms: l.Terms, Cycle: core.BillingMonthly}
	if month := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC).UnixMilli(); month > terms.StartMillis {
		terms.BilledMillis = month // or each month since the start would wait as a draft
	}
	result, _, err := GenerateLicense(ctx, s, directory.GenerateLicense{
		VendorID: req.VendorID, OpportunityID: opportunity, ProductID: spec.ProductID, ProductName: l.ProductName,
		CRMAccount: req.CRMAccount, Company: tenant.Company, TenantID: tenant.ID, AutoProvision: true, Terms: terms,
	}, license.Notice{})
	return result.License.ID, err
}

// The demo data of `dev`, the customer's own example.
const (
	DemoVendor  core.VendorID  = "vector-de"
	DemoTenant  core.TenantID  = "mercedes"
	DemoProduct core.ProductID = "davinci-configurator-se"

	// DemoAccount is the tenant's account in the vendor's CRM.
	DemoAccount = "ACC-98765"
)

// Demo provisions the demo: 20 seats, 5 of them committed, at EUR 5000.00 a month and EUR
// 500.00 per overage use. The tenant's and the vendor's key are those created by an
// earlier start, or empty.
func Demo(ctx context.Context, s *shard.Shard, apiKey, vendorKey string) (Provisioned, error) {
	return Provision(ctx, s, ProvisionRequest{
		Tenant:        CreateTenantRequest{ID: DemoTenant, Company: "Mercedes-Benz AG"},
		VendorID:      DemoVendor,
		VendorName:    "Vector Informatik GmbH",
		LicensePrefix: "vector",
		CRMAccount:    DemoAccount,
		Licenses: []LicenseSpec{{
			ProductID:       DemoProduct,
			ProductName:     "DaVinci Configurator SE",
			Constraint:      ">=8.0.0",
			CommitQty:       5,
			MaxOverage:      15,
			CommitFeeMinor:  500_000,
			OverageFeeMinor: 50_000,
			Currency:        "EUR",
		}},
		APIKey:    apiKey,
		VendorKey: vendorKey,
		AppName:   "demo",
	})
}
