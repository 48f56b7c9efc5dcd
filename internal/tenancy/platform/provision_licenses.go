package platform

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// validate refuses whatever the state machines would refuse, before anything is created.
func (l *LicenseSpec) validate() error {
	product := l.ProductID
	if l.Count > 0 {
		product = l.product(l.Count - 1)
	}
	if core.ValidateID(string(product)) != nil {
		return &shard.Refusal{Code: core.InvalidField, Detail: core.WhyNotAnID.In("product")}
	}
	if l.Count < 0 || l.Count > core.MaxProvisionedLicenses {
		return &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("count", 1, core.MaxProvisionedLicenses)}
	}
	entitlement := core.Entitlement{Total: l.total(), CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
	if !entitlement.Valid() {
		return &shard.Refusal{Code: core.InvalidEntitlement, Detail: core.WhySeatsDontFit.In("entitlement")}
	}
	return nil
}

func (l *LicenseSpec) total() int64 {
	if l.Total == 0 {
		return l.CommitQty + l.MaxOverage
	}
	return l.Total
}

// product returns the i-th product, counting from 0.
func (l *LicenseSpec) product(i int64) core.ProductID {
	if l.Count == 0 {
		return l.ProductID
	}
	return core.ProductID(fmt.Sprintf("%s-%04d", l.ProductID, i))
}

// start returns when the contract starts.
func (l *LicenseSpec) start(now time.Time) time.Time {
	if l.StartMillis != 0 {
		return time.UnixMilli(l.StartMillis).UTC()
	}
	return time.Date(now.UTC().Year(), time.January, 1, 0, 0, 0, 0, time.UTC)
}

// license returns the i-th license, counting from 0.
func (l *LicenseSpec) license(i int64, vendor core.VendorID, id core.LicenseID, start time.Time) license.License {
	terms := l.Terms
	terms.Total, terms.StartMillis = l.total(), start.UnixMilli()
	terms.Currency = cmp.Or(terms.Currency, "EUR")
	return license.License{
		ID: id, VendorID: vendor, ProductID: l.product(i), ProductName: cmp.Or(l.ProductName, string(l.product(i))),
		Terms: terms, Status: core.LicenseProvisioned,
	}
}

// provision reserves ids for the licenses, puts them into the tenant's group and enters them in
// the directory. If repeated, it keeps existing licenses and creates the missing ones. It returns
// the id of each spec's first license.
func provision(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, vendor core.VendorID, specs []LicenseSpec) ([]core.LicenseID, error) {
	there, err := licensesOf(ctx, s, tenant, vendor)
	if err != nil {
		return nil, fmt.Errorf("list the licenses of %s: %w", tenant.ID, err)
	}
	now := s.Now()
	firsts := make([]core.LicenseID, len(specs))
	entered := there.total == 0
	for i := range specs {
		if firsts[i], err = provisionSpec(ctx, s, tenant, vendor, &specs[i], there, now); err != nil {
			return nil, fmt.Errorf("provision %s of %s to %s: %w", specs[i].ProductID, vendor, tenant.ID, err)
		}
	}
	if !entered {
		err = enterTenant(ctx, s, tenant)
	}
	return firsts, err
}

func provisionSpec(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, vendor core.VendorID, spec *LicenseSpec,
	there licensesThere, now time.Time,
) (core.LicenseID, error) {
	var missing []int64
	for i := range max(1, spec.Count) {
		if _, ok := there.current[spec.product(i)]; !ok {
			missing = append(missing, i)
		}
	}
	if len(missing) == 0 {
		return there.current[spec.product(0)], nil
	}
	start := spec.start(now)
	reserve := &directory.ReserveLicenses{
		Intent:   reserveIntent(tenant, vendor, spec, missing, there.total),
		VendorID: vendor, TenantID: tenant.ID, Year: int64(start.Year()), Count: int64(len(missing)),
	}
	reserved, _, err := shard.DoDirectory(ctx, s, directory.OpReserve, reserve)
	if err != nil {
		return "", err
	}
	if err := putLicenses(ctx, s, tenant, vendor, spec, missing, reserved, start); err != nil {
		return "", err
	}
	if missing[0] == 0 {
		return reserved.ID(0), nil
	}
	return there.current[spec.product(0)], nil
}

// reserveIntent derives an intent from what is still missing. A repeated reservation thus
// gets the same ids, whereas one that continues a partial run, or follows a revocation,
// gets new ones.
func reserveIntent(tenant *directory.Tenant, vendor core.VendorID, spec *LicenseSpec, missing []int64, there int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s %d %d %d", tenant.ID, vendor, spec.product(missing[0]), len(missing), spec.StartMillis, there))
	return "provision-" + hex.EncodeToString(sum[:16])
}

// batchesAtOnce is how many commands with licenses are under way at the same time.
const batchesAtOnce = 4

// putLicenses creates the licenses numbered in missing, up to licensesPerCommand per
// command, and enters them in the directory.
func putLicenses(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, vendor core.VendorID, spec *LicenseSpec,
	missing []int64, reserved *directory.Reserved, start time.Time,
) error {
	type numbered struct {
		id core.LicenseID
		i  int64
	}
	wanted := make([]numbered, len(missing))
	for n, i := range missing {
		wanted[n] = numbered{reserved.ID(int64(n)), i}
	}
	// In this order, each batch comes after those before it in the machines' sorted lists.
	slices.SortFunc(wanted, func(a, b numbered) int { return cmp.Compare(a.id, b.id) })
	puts, ctx := errgroup.WithContext(ctx)
	puts.SetLimit(batchesAtOnce)
	for some := range slices.Chunk(wanted, licensesPerCommand) {
		batch := make([]license.License, len(some))
		for n, l := range some {
			batch[n] = spec.license(l.i, vendor, l.id, start)
		}
		// One after the other: after a refusal, no later batch may take effect.
		ack, _, err := shard.DoPlaced(ctx, s, tenant, license.OpLicenses, &license.PutLicenses{Licenses: batch})
		if refusal, ok := errors.AsType[*shard.Refusal](err); ok {
			refusal.LicenseID, refusal.Use = ack.LicenseID, ack.Use
		}
		if err != nil {
			return errors.Join(err, puts.Wait())
		}
		puts.Go(func() error {
			return panics.Catch(s.Logger(), panics.Handler, func() error {
				return enter(ctx, s, &directory.EnterLicenses{TenantID: tenant.ID, Company: tenant.Company, Licenses: batch})
			}, "tenant", string(tenant.ID))
		})
	}
	return puts.Wait()
}

// licensesThere are the licenses that a tenant has from a vendor.
type licensesThere struct {
	current map[core.ProductID]core.LicenseID // neither revoked nor expired
	total   int                               // of any status
}

// licensesOf returns a tenant's licenses from a vendor, as the group's leader has them.
func licensesOf(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, vendor core.VendorID) (licensesThere, error) {
	there := licensesThere{current: map[core.ProductID]core.LicenseID{}}
	for cursor := ""; ; {
		page, err := licensePage(ctx, s, tenant, cursor)
		if err != nil {
			return there, err
		}
		for i := range page.Items {
			l := &page.Items[i].License
			if l.VendorID != vendor {
				continue
			}
			there.total++
			if l.Status != core.LicenseRevoked && l.Status != core.LicenseExpired {
				there.current[l.ProductID] = l.ID
			}
		}
		if page.Next == "" {
			return there, nil
		}
		cursor = page.Next
	}
}

func licensePage(ctx context.Context, s *shard.Shard, tenant *directory.Tenant, cursor string) (*license.LicensePage, error) {
	return shard.ReadPlaced(ctx, s, tenant, license.QueryLicenses, &license.ListLicenses{Cursor: cursor, Limit: licensesPerCommand})
}
