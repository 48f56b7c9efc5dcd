package platform

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// operatorVendor is what CreateTenant creates, with the first licenses of its own.
var operatorVendor = CreateVendorRequest{ID: core.OperatorVendor, Name: "Operator", LicensePrefix: "operator"}

// EnsureOperatorVendor makes the operator's own vendor, which also issues the platform's invoices, unless it is there.
func EnsureOperatorVendor(ctx context.Context, s *shard.Shard) error {
	vendor, _, err := Vendor(ctx, s, core.OperatorVendor, shard.ReadOptions{Linearizable: true})
	if shard.RefusedWith(err, core.NotFound) || err == nil && vendor.Status == core.TenantPending {
		_, err = ensureVendor(ctx, s, operatorVendor)
	}
	return err
}

// bothScopes are the scopes of a tenant's first key.
const bothScopes = core.ScopeCheckout | core.ScopeReturn

// licensesPerCommand bounds the size of a command with licenses to about 100 KiB.
const licensesPerCommand = 500

// LicenseSpec describes licenses to provision.
type LicenseSpec struct {
	ProductID   core.ProductID
	ProductName string // empty: ProductID
	// Total may be 0 for CommitQty + MaxOverage, Currency empty for EUR, and StartMillis 0 for 1
	// January of this year, UTC.
	license.Terms
	// Count creates that many licenses, for the products ProductID-0000, ProductID-0001,
	// …; 0 creates a single one for ProductID itself.
	Count int64
}

// CreateTenantRequest asks for a verified tenant.
type CreateTenantRequest struct {
	ID      core.TenantID
	Company string // empty: ID
	Region  string // empty: this node's region
	Plan    string // empty: core.DefaultPlan
	// Licenses are issued by the operator's own vendor.
	Licenses []LicenseSpec
	// OwnerEmail, normalized, is the address to invite as the tenant's owner; empty: no
	// invitation.
	OwnerEmail string
}

// CreatedTenant is the output of `tenant create`.
type CreatedTenant struct {
	TenantID  core.TenantID  `json:"tenant_id"`
	LicenseID core.LicenseID `json:"license_id,omitempty"` // the first license
	APIKey    string         `json:"api_key"`              // shown only once
}

// CreateTenant creates an active tenant with an API key that has both scopes and no rate
// limit, and with licenses if requested. It is a saga (directory → group → active); an
// interrupted caller resumes it by repeating the call. For a tenant that has completed the
// saga, the Refusal is already_exists.
func CreateTenant(ctx context.Context, s *shard.Shard, req CreateTenantRequest) (CreatedTenant, error) {
	tenant, err := openTenant(ctx, s, req)
	if err != nil {
		return CreatedTenant{}, err
	}
	if tenant.Status != core.TenantPending {
		return CreatedTenant{}, &shard.Refusal{Code: core.AlreadyExists, Detail: core.WhyIDTaken.Text()}
	}
	created := CreatedTenant{TenantID: tenant.ID}
	if len(req.Licenses) > 0 {
		if _, err := ensureVendor(ctx, s, operatorVendor); err != nil {
			return CreatedTenant{}, err
		}
		ids, err := provision(ctx, s, tenant, core.OperatorVendor, req.Licenses)
		if err != nil {
			return CreatedTenant{}, err
		}
		created.LicenseID = ids[0]
	} else if err := enterTenant(ctx, s, tenant); err != nil { // those of an interrupted call
		return CreatedTenant{}, err
	}
	if created.APIKey, err = accounts.NewKey(ctx, s, tenant, "operator", bothScopes, license.Restrictions{}); err != nil {
		return CreatedTenant{}, err
	}
	if req.OwnerEmail != "" {
		if err := accounts.InviteOwner(ctx, s, tenant, req.OwnerEmail); err != nil {
			return CreatedTenant{}, fmt.Errorf("invite the owner of %s: %w", tenant.ID, err)
		}
	}
	_, err = activate(ctx, s, tenant)
	return created, err
}

// openTenant creates the tenant, or finds an existing one, and registers it with its
// group.
func openTenant(ctx context.Context, s *shard.Shard, req CreateTenantRequest) (*directory.Tenant, error) {
	seats := int64(0)
	for _, spec := range req.Licenses {
		if err := spec.validate(); err != nil {
			return nil, err
		}
		seats += spec.total() * max(1, spec.Count)
	}
	plan := cmp.Or(core.Plan(req.Plan), core.DefaultPlan)
	if terms, known := plan.Terms(); known && !terms.Allow(0, seats) {
		return nil, &shard.Refusal{Code: core.PlanLimitExceeded, Detail: core.WhyPlanSeatsExceeded.Text(plan, req.ID, terms.MaxSeats, seats)}
	}
	create := &directory.CreateTenant{ID: req.ID, Company: req.Company, Region: req.Region, Plan: string(plan), AtMillis: s.Now().UnixMilli()}
	if create.Company == "" {
		create.Company = string(req.ID)
	}
	if create.Region == "" {
		create.Region = s.Region()
	}
	create.Outside = s.Outside(ctx, create.Region)
	result, _, err := shard.DoDirectory(ctx, s, directory.OpTenant, create)
	// An existing tenant may come from an earlier try of this call whose outcome was
	// unknown, or from a saga that was interrupted.
	there := shard.RefusedWith(err, core.AlreadyExists) && result.Tenant.ID != ""
	if err != nil && !there {
		return nil, fmt.Errorf("create tenant %s: %w", req.ID, err)
	}
	tenant := &result.Tenant
	if tenant.Status != core.TenantPending {
		return tenant, nil
	}
	return tenant, openAccount(ctx, s, tenant, 0)
}

// openAccount registers a tenant, or a vendor's account, with its group and gives it a
// data key of its own. checkoutsPerMinute limits all of its keys together; 0 means no
// limit.
func openAccount(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, checkoutsPerMinute int64) error {
	key, err := s.NewDataKey(tenant.ID)
	if err != nil {
		return err
	}
	_, _, err = shard.DoPlaced(ctx, s, tenant, license.OpTenant, &license.PutTenant{
		Epoch: tenant.Epoch, URL: s.AccountURL(tenant.ID), CheckoutsPerMinute: checkoutsPerMinute, Plan: core.Plan(tenant.Plan), DataKey: key,
	})
	if err != nil {
		return fmt.Errorf("open %s in group %d: %w", tenant.ID, tenant.Group, err)
	}
	return nil
}

// activate completes the saga of a tenant or a vendor.
func activate(ctx context.Context, s *shard.Shard, tenant *directory.Tenant) (shard.Written, error) {
	active, now := core.TenantActive, s.Now().UnixMilli()
	var activated directory.Tenant
	var written shard.Written
	var err error
	if id, isVendor := tenant.ID.Vendor(); isVendor {
		var vendor *directory.VendorResult
		vendor, written, err = shard.DoDirectory(ctx, s, directory.OpVendorStatus, &directory.SetVendorStatus{ID: id, Status: active, AtMillis: now})
		activated = vendor.Vendor.Account()
	} else {
		var result *directory.TenantResult
		result, written, err = shard.DoDirectory(ctx, s, directory.OpTenantUp, &directory.SetTenantStatus{ID: tenant.ID, Status: active, AtMillis: now})
		activated = result.Tenant
	}
	if err != nil {
		return shard.Written{}, fmt.Errorf("activate %s: %w", tenant.ID, err)
	}
	*tenant = activated
	return written, nil
}
