package invoicing

import (
	"context"
	"errors"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ReadCostMonths returns a tenant's costs of each month from first to last.
func ReadCostMonths(ctx context.Context, s *shard.Shard, id core.TenantID, first, last billing.Month, opt shard.ReadOptions) ([]billing.Costs, shard.Freshness, error) {
	r := newReader(s, opt)
	sums, _, err := r.sums(ctx, id, "", billing.Range{Start: first.First(), End: last.Days().End})
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	contracts, err := r.contracts(ctx, directory.ListLicenses{TenantID: id})
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	byMonth := make(map[billing.Month][]billing.OverageSum)
	for _, sum := range sums {
		byMonth[sum.Month] = append(byMonth[sum.Month], sum)
	}
	var all []billing.Costs
	for month := first; month <= last; month++ {
		costs, err := billing.TenantCosts(id, month, contracts, byMonth[month])
		if errors.Is(err, billing.ErrContract) && !opt.Linearizable { // the directory's replica is behind
			return ReadCostMonths(ctx, s, id, first, last, shard.ReadOptions{Linearizable: true, MinIndex: opt.MinIndex})
		}
		if err != nil {
			return nil, shard.Freshness{}, err
		}
		all = append(all, costs)
	}
	return all, r.Freshness(), nil
}
