package invoicing

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ReadCaused returns a tenant's overage of a month so far, with whom it was charged for. It is of the same
// records as the tenant's costs.
func ReadCaused(ctx context.Context, s *shard.Shard, tenant core.TenantID, month billing.Month, opt shard.ReadOptions) ([]billing.Caused, shard.Freshness, error) {
	r := newReader(s, opt)
	all, err := r.caused(ctx, tenant, month)
	return all, r.Freshness(), err
}

// ReadCausedByProduct is ReadCaused, in which what was not charged by a weight has the product of its license.
func ReadCausedByProduct(ctx context.Context, s *shard.Shard, tenant core.TenantID, month billing.Month, opt shard.ReadOptions) ([]billing.Caused, shard.Freshness, error) {
	r := newReader(s, opt)
	all, err := r.caused(ctx, tenant, month)
	products := make(map[core.LicenseID]string)
	list := license.ListLicenses{Limit: core.MaxListLimit}
	for more := len(all) > 0; more; {
		page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryLicenses, &list)
		if err != nil {
			return nil, r.Freshness(), err
		}
		for i := range page.Items {
			products[page.Items[i].License.ID] = string(page.Items[i].License.ProductID)
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	for i := range all {
		all[i].Product = cmp.Or(all[i].Product, products[all[i].License])
	}
	return all, r.Freshness(), err
}

func (r *reader) caused(ctx context.Context, tenant core.TenantID, month billing.Month) ([]billing.Caused, error) {
	sums := make(map[license.CausedSum]int64)
	causes, keys := make(map[uint64]license.Cause), make(map[core.KeyID]keyName)
	ask := license.SumCaused{Month: uint32(month), Limit: reportRecords}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryCausedSums, &ask)
		if err != nil {
			return nil, err
		}
		for _, sum := range page.Items {
			minor := sum.Minor
			sum.Minor = 0
			before := sums[sum]
			if sums[sum] += minor; (sums[sum] > before) != (minor > 0) {
				return nil, billing.ErrOverflow
			}
			causes[sum.Cause], keys[sum.KeyID] = license.Cause{}, keyName{}
		}
		ask.After, more = page.Next, page.Next != 0
	}
	if err := r.name(ctx, tenant, month, causes, keys); err != nil {
		return nil, err
	}
	all := make([]billing.Caused, 0, len(sums))
	for sum, minor := range sums {
		cause, key := causes[sum.Cause], keys[sum.KeyID]
		all = append(all, billing.Caused{
			Person: cause.User, Project: cause.Project, Shared: cause.Shared, Key: sum.KeyID, KeyName: key.app, Department: key.department,
			License: sum.LicenseID, Product: string(cause.ProductID), Version: cause.Version, Currency: sum.Currency, Minor: minor,
		})
	}
	return all, nil
}

type keyName struct{ app, department string }

// name fills in the values of both maps.
func (r *reader) name(ctx context.Context, tenant core.TenantID, month billing.Month, causes map[uint64]license.Cause, keys map[core.KeyID]keyName) error {
	numbers, ids := slices.Sorted(maps.Keys(causes)), slices.Sorted(maps.Keys(keys))
	for len(numbers)+len(ids) > 0 {
		ask := license.GetCauses{Month: uint32(month), Causes: numbers[:min(len(numbers), license.MaxCausesAsked)], Keys: ids[:min(len(ids), license.MaxCausesAsked)]}
		found, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryCauses, &ask)
		if err != nil {
			return err
		}
		for i, cause := range found.Causes {
			causes[numbers[i]] = cause
		}
		for i, key := range found.Keys {
			keys[ids[i]] = keyName{key.AppName, departmentOf(key.Metadata)}
		}
		numbers, ids = numbers[len(ask.Causes):], ids[len(ask.Keys):]
	}
	return nil
}

// departmentOf returns the department in a key's metadata: a text, or a number such as a cost center's.
func departmentOf(metadata []byte) string {
	var members struct {
		Department json.RawMessage `json:"department"`
	}
	var text string
	var number json.Number
	switch {
	case json.Unmarshal(metadata, &members) != nil:
	case json.Unmarshal(members.Department, &text) == nil:
	case json.Unmarshal(members.Department, &number) == nil:
		text = number.String()
	}
	return text
}
