//go:build linux

package bench

import (
	"context"
	"time"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

const (
	// fewTenants is the number of tenants that many are compared with.
	fewTenants = 10
	// steadyParts is into how many parts a steady load is divided: by default, minutes.
	steadyParts = 10

	figureAgainstFew  = "fifth_tenth_against_10_tenants_ratio"
	figureLastToFirst = "last_tenth_against_first_ratio"
	figureStored      = "node_growth_bytes_per_operation"
)

// steady measures whether many tenants stay as fast as few while their history grows. The few run for half the time.
func (r *runner) steady(ctx context.Context) error {
	total := r.cfg.Sizes.Steady
	part := int(total / steadyParts / time.Second)
	few, err := r.steadyLoad(ctx, fewTenants, total/2)
	if err != nil {
		return err
	}
	many, err := r.steadyLoad(ctx, r.cfg.Sizes.SteadyTenants, total)
	if err != nil {
		return err
	}
	many.Figures["tenants"] = float64(r.cfg.Sizes.SteadyTenants) // the report has the same map
	many.Figures[figureAgainstFew] = operationsIn(&many, steadyParts/2, part) / max(1, operationsIn(&few, steadyParts/2, part))
	many.Figures[figureLastToFirst] = operationsIn(&many, steadyParts, part) / max(1, operationsIn(&many, 1, part))
	return nil
}

func (r *runner) steadyLoad(ctx context.Context, tenants int, duration time.Duration) (result load.Result, err error) {
	p := r.http()
	p.tenants, p.pools = tenants, 1
	err = r.with(ctx, p, func(s *subject) (err error) {
		o := r.optionsOf(s, Spread, r.many())
		o.Scenario, o.Duration, o.Rate = "steady", duration, 0
		before, _ := folderBytes(s.rig.servers[0].dir) // it skips what it can't read
		if result, err = r.measure(ctx, s, o); err != nil {
			return err
		}
		after, err := folderBytes(s.rig.servers[0].dir)
		result.Figures[figureStored] = (after - before) / float64(result.Operations)
		return err
	})
	return result, err
}

// operationsIn returns the operations in the nth part of a load, from 1, if each has so many seconds.
func operationsIn(r *load.Result, nth, seconds int) (sum float64) {
	for _, n := range r.PerSecond[(nth-1)*seconds : nth*seconds] {
		sum += n
	}
	return sum
}
