package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A tenant keeps what it has beyond a limit, as after a change of plan, and can't add to it.

func init() { answer(license.QueryLimits, (*question).limits) }

// limit returns the tenant's limit of a size. Before format 3, all plans had the same.
func (s *state) limit(t *tenant, size core.Size) int {
	if !s.Pooling {
		return int(core.PlanFree.Limit(size))
	}
	return t.Limit(size)
}

// Limit implements seats.Owner.
func (t *tenant) Limit(size core.Size) int {
	return int(cmp.Or(t.operatorsLimit(size), t.plan.Limit(size)))
}

// operatorsLimit returns 0 if there is none.
func (t *tenant) operatorsLimit(size core.Size) int64 {
	if at := slices.IndexFunc(t.sizes, func(s license.SetSize) bool { return s.Size == size }); at >= 0 {
		return t.sizes[at].Max
	}
	return 0
}

// refuseSizes returns the Reason why an operator can't set some limits, or "".
func refuseSizes(sizes []license.SetSize) string {
	for _, s := range sizes {
		switch {
		case int(s.Size) >= len(core.SizeNames):
			return core.WhyUnknown.In("size")
		case s.Max < 0 || s.Max > core.MaxSize:
			return core.WhyOutOfRange.In(core.SizeNames[s.Size], 0, core.MaxSize)
		}
	}
	return ""
}

// setSizes reports whether a limit has changed.
func (t *tenant) setSizes(sizes []license.SetSize) (changed bool) {
	for _, to := range sizes {
		if t.operatorsLimit(to.Size) == to.Max {
			continue
		}
		t.sizes, changed = slices.DeleteFunc(t.sizes, func(s license.SetSize) bool { return s.Size == to.Size }), true
		if to.Max != 0 {
			t.sizes = append(t.sizes, to)
		}
	}
	return changed
}

// sizes compares each of the tenant's sizes with its limit.
func (v view) sizes(now int64) []license.SizeUse {
	t, all := v.tenant, make([]license.SizeUse, len(core.SizeNames))
	for i := range all {
		size := core.Size(i)
		all[i] = license.SizeUse{Size: size, Max: int64(v.state.limit(t, size)), Set: t.operatorsLimit(size) != 0}
	}
	all[core.SizeUsers].Used, all[core.SizeKeys].Used = int64(t.users.Len()), int64(t.Keys.InForce(now))
	for name, g := range t.Rules.Groups { // in any order: of equals, the first name counts
		if most, used := &all[core.SizeGroupEntries], int64(g.Size()); used > most.Used || used == most.Used && name < most.Name {
			most.Used, most.Name = used, name
		}
	}
	for p := range t.Pools() {
		if most := &all[core.SizeNamedUsers]; p.MaxNamed() > 0 && int64(len(p.Names())) > most.Used {
			most.Used, most.Name, most.LicenseID = int64(len(p.Names())), cmp.Or(p.Lead().ProductName, string(p.Lead().ProductID)), p.NamedLicense().ID
		}
	}
	return all
}

// limits answers QueryLimits.
func (q *question) limits(ask *license.GetLimits) (limits *license.Limits, err error) {
	limits = &license.Limits{}
	limits.Code, err = q.read(func(v view) error {
		limits.CheckoutsPerMinute, limits.Sizes = v.state.checkoutLimit(v.tenant), v.sizes(max(v.state.Now, ask.NowMillis))
		return nil
	})
	return limits, err
}
