package platform

import (
	"context"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The minimum version of a product's client libraries and the files of its releases are in its
// vendor's catalog; the groups of tenants with licenses for the product use a copy of them. Each copy
// carries the time of the catalog change, so copies may arrive in any order.

// pushMinClientVersionBefore sets the minimum version in a tenant that is about to get a license.
func pushMinClientVersionBefore(ctx context.Context, s *shard.Shard, l *directory.License) error {
	product, err := Product(ctx, s, l.VendorID, l.ProductID, shard.ReadOptions{Linearizable: true})
	var refusal *shard.Refusal
	switch {
	case errors.As(err, &refusal): // not in the catalog
		return nil
	case err != nil:
		return fmt.Errorf("read the catalog of %s: %w", l.VendorID, err)
	case product.MinLibVersion == "" && len(product.Releases) == 0:
		return nil
	}
	return pushMinClientVersionTo(ctx, s, l.TenantID, l.VendorID, &product)
}

func pushMinClientVersionTo(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID, p *license.Product) error {
	// includes suspended tenants
	at, err := s.NewReader(shard.ReadOptions{Linearizable: true}).Tenant(ctx, tenant)
	if errors.Is(err, shard.ErrTenantNotFound) {
		return nil
	}
	if err == nil {
		_, _, err = shard.DoPlaced(ctx, s, &at, license.OpSetMinClientVersion, &license.MinClientVersion{
			VendorID: vendor, ProductID: p.ID, MinLibVersion: p.MinLibVersion, AtMillis: p.UpdatedMillis, Releases: p.Releases,
		})
	}
	if err != nil {
		return fmt.Errorf("tell %s of the library that %s wants for %s: %w", tenant, vendor, p.ID, err)
	}
	return nil
}

// PushMinClientVersion sends a product's minimum client library version to every tenant that has
// licenses for it. It is safe to repeat after an error.
func PushMinClientVersion(ctx context.Context, s *shard.Shard, vendor core.VendorID, p *license.Product) error {
	told := make(map[core.TenantID]bool)
	list := directory.ListLicenses{VendorID: vendor, ProductID: p.ID, Limit: core.MaxListLimit}
	for more := true; more; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicenses, &list, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return fmt.Errorf("read the licenses of %s: %w", p.ID, err)
		}
		for i := range page.Items {
			tenant := page.Items[i].TenantID
			if told[tenant] || page.Items[i].Revision == 0 {
				continue
			}
			told[tenant] = true
			if err := pushMinClientVersionTo(ctx, s, tenant, vendor, p); err != nil {
				return err
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return nil
}
