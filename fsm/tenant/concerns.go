package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryConcerns, (*question).concerns)
	answer(license.QueryLastDay, (*question).lastDay)
}

// concernWeight is how many records of a stretch a license counts for that is looked at: that may
// take reads from disk.
const concernWeight = 32

// concerns answers QueryConcerns.
func (q *question) concerns(ask *license.ListConcerns) (*license.Concerns, error) {
	scan := &concernScan{ListConcerns: ask}
	if q.name != "" {
		limited, code, err := q.limitedRuns(ask.NowMillis)
		if err != nil || code != core.OK {
			return &license.Concerns{Code: code}, err
		}
		code, err = q.read(func(v view) error {
			scan.only, scan.tenant = v.tenant, int(v.tenant.Number)-1
			scan.found.Caps = v.capsNearlyUsed(max(v.state.Now, ask.NowMillis))
			scan.found.Sizes = slices.DeleteFunc(v.sizes(max(v.state.Now, ask.NowMillis)), func(s license.SizeUse) bool {
				return notices.Reached(0, s.Used, s.Max) < core.NearlyUsed
			})
			scan.found.Wanted, scan.found.Alerts = v.tenant.alerts.CountOpen()
			scan.found.Refused = append(v.tenant.refusedLately(max(v.state.Now, ask.NowMillis)), limited...)
			return nil
		})
		if err != nil || code != core.OK {
			return &license.Concerns{Code: code}, err
		}
	}
	for more := true; more; {
		var err error
		if more, err = scan.advance(q.m); err != nil {
			return nil, err
		}
	}
	if q.name != "" && q.gone() {
		return &license.Concerns{Code: core.StalePlacement}, nil
	}
	return &scan.found, nil
}

// concernScan is a QueryConcerns on its way through the licenses of tenants, by their indexes.
type concernScan struct {
	*license.ListConcerns
	found           license.Concerns
	only            *tenant // nil: all, for the vendor
	tenant, license int
}

// advance looks at a stretch of licenses.
func (c *concernScan) advance(m *Machine) (more bool, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return false, fsm.ErrClosed
	}
	s := m.state
	for n := 0; n < txn.Stretch; n++ {
		if c.tenant >= len(s.byNumber) || c.only != nil && s.byNumber[c.tenant].name != c.only.name {
			return false, nil
		}
		t := s.byNumber[c.tenant]
		if c.license >= len(t.LicenseByNumber) || s.tenants[t.name] != t {
			c.tenant, c.license = c.tenant+1, 0
			continue
		}
		l, now := t.LicenseByNumber[c.license], max(s.Now, c.NowMillis)
		if c.only != nil {
			c.avoidable(l, usage.Month.Number(now))
		}
		if c.license++; c.only == nil && l.VendorID != c.VendorID || l.Over(now) && !c.misses(l, now) {
			continue
		}
		if err := c.look(view{s, t, m.store}, l, now); err != nil {
			return false, err
		}
		n += concernWeight + len(l.Line().Licenses())/seats.ScanShare + supplyCost(l)
	}
	return true, nil
}

// misses reports whether a license that is over still concerns the reader. A vendor knows what it has revoked.
func (c *concernScan) misses(l *supply.License, now int64) bool {
	if l.Status == core.LicenseRevoked {
		return c.only != nil && revokedLately(l, now)
	}
	return lapsed(l, now)
}

// avoidable adds what a license has charged in a month that a rule of the tenant would have declined.
func (c *concernScan) avoidable(l *supply.License, month uint32) {
	add := func(costs *[]license.Cost, minor int64, declined bool) {
		if minor == 0 || declined || l.Usage.Taken.Month != month || seats.TenantOf(l).Settings.DenyOverage {
			return
		}
		at := slices.IndexFunc(*costs, func(c license.Cost) bool { return c.Currency == l.Currency })
		if at < 0 {
			at, *costs = len(*costs), append(*costs, license.Cost{Currency: l.Currency})
		}
		(*costs)[at].Minor = txn.AddUp((*costs)[at].Minor, minor)
	}
	add(&c.found.WaitingCosts, l.Usage.Taken.WaitingMinor, seats.TenantOf(l).Settings.DenyWaiting)
	add(&c.found.KeptCosts, l.Usage.Taken.KeptMinor, seats.TenantOf(l).Settings.DenyKept)
}

// look adds a license if anything is the matter with it.
func (c *concernScan) look(v view, l *supply.License, now int64) error {
	var found license.Concern
	c.request(v.notices().ShownRequest(l), l, now, &found)
	if l.InForce(now) {
		if err := c.inForce(v, l, now, &found); err != nil {
			return err
		}
	}
	if c.only != nil {
		if from, at := takesOver(l, now); from != nil {
			found.TakesOver, found.TakeOverMillis = cmp.Or(from.ProductName, string(from.ProductID)), at
		}
	}
	switch {
	case l.Over(now):
		if found = (license.Concern{Unusable: core.CauseExpired}); l.Status == core.LicenseRevoked {
			found.Unusable = core.CauseRevoked
		}
		if l.Occupied().InUse() > 0 && l.GraceEnd() > now {
			found.GraceMillis = l.GraceEnd()
		}
	case l.Status == core.LicenseSuspended:
		found.Unusable = core.CauseSuspended
	case v.tenant.Status == core.TenantSuspended && l.InForce(now):
		found.Unusable = core.CauseCustomerSuspended
	}
	if found != (license.Concern{}) {
		found.Units = l.Line().HasWeights()
		found.TenantID, found.LicenseID, found.VendorID, found.Total = v.tenant.name, l.ID, l.VendorID, l.Total
		if found.Unusable == "" && l.Serving() {
			found.Total = l.Line().Limit().Total
		}
		found.Product = cmp.Or(l.ProductName, string(l.ProductID))
		c.found.Licenses = append(c.found.Licenses, found)
	}
	return nil
}

// request fills in a request for seats that is open, or was answered lately.
func (c *concernScan) request(r license.SeatRequest, l *supply.License, now int64, found *license.Concern) {
	answered := r.Status == license.RequestGranted || r.Status == license.RequestDeclined
	if r.Status == license.RequestOpen || answered && c.only != nil && now-r.AnsweredMillis < core.AnswerDays*calendar.Day {
		found.Request, found.RequestMillis, found.WantedQty, found.CommitQty = r.Status, max(r.AskedMillis, r.AnsweredMillis), r.CommitQty, l.CommitQty
	}
}

// inForce fills in what can be the matter with a license in force.
func (c *concernScan) inForce(v view, l *supply.License, now int64, found *license.Concern) error {
	if l.EndMillis != 0 && l.EndMillis-now <= core.ContractEndsDays*calendar.Day {
		if !followed(l) {
			found.EndMillis, found.Renews = l.EndMillis, l.AutoRenew
		} else if c.only != nil && !l.AutoRenew && shrinks(l) {
			found.EndMillis, found.Shrinks = l.EndMillis, true
		}
	}
	if err := v.lostDemand(l, now, found); err != nil || c.only == nil {
		return err
	}
	if l.Former.UntilMillis > now {
		found.RaiseMillis = l.Former.UntilMillis
	}
	return v.shortage(l, now, found)
}

// lostDemand fills in who found no seat lately, also under the licenses that this one has followed. Most are ruled
// out by their month's counters.
func (v view) lostDemand(l *supply.License, now int64, c *license.Concern) error {
	from := max(0, now-(core.LostDemandDays-1)*calendar.Day)
	for was, until := l, now; was != nil && until >= from; was, until = was.Predecessor(), was.StartMillis-1 {
		if err := v.lostUnder(was, l, max(from, was.StartMillis), until, c); err != nil {
			return err
		}
	}
	return nil
}

// lostUnder adds who found no seat of a license within a time, measured by the seats of the one that has its place now.
func (v view) lostUnder(was, l *supply.License, from, until int64, c *license.Concern) error {
	refused := false
	for month := usage.Month.Number(from); was.Usage.Recent != nil && !refused && month <= usage.Month.Number(until); month++ {
		u, err := v.usageOf(was, usage.Month, month)
		if err != nil {
			return err
		}
		refused = u.PeopleTurnedAway() > 0
	}
	for day := usage.Day.Number(from); refused && day <= usage.Day.Number(until); day++ {
		u, err := v.usageOf(was, usage.Day, day)
		if err != nil {
			return err
		}
		if people := u.PeopleTurnedAway(); people > 0 {
			c.LostDays++
			wanted := people * max(1, l.Seats.Weights.Lightest())
			c.LostPeople, c.Missing = max(c.LostPeople, people), max(c.Missing, u.PeakInUse+wanted-l.Total-addedSince(l, int64(day)*calendar.Day))
		}
	}
	return nil
}

// addedSince returns the seats that the other licenses in force have brought to a license's pool since a day began.
func addedSince(l *supply.License, day int64) (seats int64) {
	for _, other := range l.Line().InForce() {
		if other != l && other.StartMillis >= day {
			seats += other.Total
		}
	}
	return seats
}

// shortage fills in whether seats are short now, or were today.
func (v view) shortage(l *supply.License, now int64, c *license.Concern) error {
	if p := seats.PoolOf(l); l == p.Lead() {
		its := p.Unavailable()
		c.Waiting = p.Lacking()
		c.Full = p.Occupied().InUse() > 0 && !slices.ContainsFunc(p.InForce(), func(one *supply.License) bool {
			shown := v.state.engine.Decider.ShownWith(one, its[one])
			return shown.Available() > 0 && (one == l || !one.ForNamed())
		})
	}
	today := usage.Day.Number(now)
	u, err := v.usageOf(l, usage.Day, today)
	if err != nil {
		return err
	}
	c.TurnedAway, c.Denied = u.PeopleTurnedAway(), v.denied(&u)
	for hour := today * 24; c.TurnedAway+c.Denied > 0 && c.SinceMillis == 0 && hour <= usage.Hour.Number(now); hour++ {
		if u, err = v.usageOf(l, usage.Hour, hour); err != nil {
			return err
		}
		if u.PeopleTurnedAway()+v.denied(&u) > 0 {
			c.SinceMillis, _ = usage.Hour.Bounds(hour)
		}
	}
	return nil
}

// denied returns the checkouts that were refused overage, if the tenant's rules still deny it.
func (v view) denied(u *usage.Record) int64 {
	at := slices.IndexFunc(u.Refusals, func(r license.Refusals) bool { return r.Code == core.OverageDeclined })
	if at < 0 || !v.tenant.Settings.DenyOverage {
		return 0
	}
	return u.Refusals[at].Count
}

// capsNearlyUsed returns the caps of which the month has used most.
func (v view) capsNearlyUsed(now int64) (near []license.CapUse) {
	month := usage.Month.Number(now)
	for i := range v.tenant.Settings.Caps {
		c := &v.tenant.Settings.Caps[i]
		name, sums := v.spentUnder(c, month, now)
		add := func(used, limit int64, currency core.Currency) {
			if notices.Reached(0, used, limit) >= core.NearlyUsed {
				near = append(near, license.CapUse{LicenseID: c.LicenseID, KeyID: c.KeyID, Name: name, Used: used, Limit: limit, Currency: currency})
			}
		}
		var uses int64
		for _, sum := range sums {
			if uses += sum.Uses; supply.CountsMoney(c, sum.Currency) {
				add(sum.Minor, c.MaxMinor, sum.Currency)
			}
		}
		add(uses, c.MaxUses, "")
	}
	return near
}

// spentUnder returns the name of what a cap is about, and its charges in a month by currency.
func (v view) spentUnder(c *license.Cap, month uint32, now int64) (string, []keys.Sum) {
	if k := v.tenant.Keys.ByID[c.KeyID]; k != nil && k.Spent.Month == month && !k.Ended(now) {
		return cmp.Or(k.AppName, string(k.ID)), k.Spent.Sums
	}
	if l := v.tenant.Licenses[c.LicenseID]; l != nil && l.Line().Heeds(l.ID) {
		uses, minor, live := l.SpentUnderCap(month, l.Line().Lead().Currency)
		if !live && !l.Line().Lead().InForce(now) {
			return "", nil
		}
		return cmp.Or(l.ProductName, string(l.ProductID)), []keys.Sum{{Currency: l.Line().Lead().Currency, Uses: uses, Minor: minor}}
	}
	return "", nil
}

// lastDay answers QueryLastDay. Units are no seats, so it leaves out pools with weights.
func (q *question) lastDay(ask *license.SumLastDay) (*license.Series, error) {
	const hours = 24
	sum := &license.Series{Points: make([]license.SeriesPoint, hours)}
	var used []core.LicenseID
	var first, counted uint32 // the first hour, and the first that the machine's clock has not reached
	code, err := q.read(func(v view) error {
		first = max(hours, usage.Hour.Number(max(v.state.Now, ask.NowMillis))+1) - hours
		counted = v.state.Periods[usage.Hour].Number + 1
		var held core.Pool
		for _, l := range v.tenant.LicenseByNumber {
			if l.Usage.Recent != nil && !l.Line().HasWeights() && (l.Usage.Recent.Hour.Period >= first || l.Occupied().InUse() > 0) {
				used = append(used, l.ID)
				held.Commit, held.Overage = held.Commit+l.Occupied().Commit, held.Overage+l.Occupied().Overage
			}
		}
		for i := range sum.Points {
			p := &sum.Points[i]
			if p.Period = first + uint32(i); p.Period >= counted { // nothing has happened since
				p.PeakInUse, p.OveragePeak = held.InUse(), held.Overage
			}
		}
		return nil
	})
	sum.Code = code
	for i := 0; i < len(used) && first < counted && err == nil && sum.Code == core.OK; i++ {
		err = q.periods(&license.GetSeries{LicenseID: used[i], Grain: license.ByHour, From: first, To: counted}, &sum.Code, func(u *usage.Record) {
			p, one := &sum.Points[u.Period-first], u.Point()
			p.PeakInUse, p.OveragePeak, p.TurnedAway = p.PeakInUse+one.PeakInUse, p.OveragePeak+one.OveragePeak, p.TurnedAway+one.TurnedAway
		})
	}
	return sum, err
}
