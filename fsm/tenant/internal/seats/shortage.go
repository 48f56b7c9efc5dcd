package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
)

// countsShortage reports whether the reply is a refusal for lack of a pool's seats, and somebody will read its figures.
func (e *Engine) countsShortage(p *Pool) bool {
	refusal := quote{code: e.result.Code}
	return e.Leads && e.Has(shortageCounted) && p.Merged() && refusal.lacksSeats()
}

// shortage counts the seats of those licenses of a pool that may serve a checkout.
func (p *Pool) shortage(licenses []*supply.License, c *license.Checkout, asked int64) *license.Shortage {
	has := supply.EntitlementOf(licenses)
	free := p.notInUse(licenses)
	s := &license.Shortage{
		LicenseID: p.Lead().ID, Units: p.HasWeights(), Asked: asked, Declines: !c.AllowOverage,
		Total: has.Total, Commit: has.CommitQty, Free: free.InUse(), FreeCommit: free.Commit, Unfit: p.Limit().Total - has.Total,
	}
	for _, l := range licenses {
		s.Borrowed += l.Borrowed
	}
	return s
}

// shortageIn counts what a refused attempt lacks in one of its pools.
func (a *attempt) shortageIn(p *Pool) *license.Shortage {
	licenses := a.quote.licenses
	if len(licenses) == 0 {
		licenses = p.InForce()
	}
	s := p.shortage(licenses, a.checkout.Checkout, a.seatsIn(p))
	for _, other := range a.job {
		if other.part != a.part && slices.Equal(other.pools, []*Pool{p}) {
			s.Asked += other.seatsIn(p)
		}
	}
	s.Reserved = p.index.reservedBeside(a.matchIn(p).Reserves)
	return s
}
