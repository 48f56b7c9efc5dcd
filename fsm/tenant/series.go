package tenant

import (
	"encoding/binary"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The usage of a license is counted by hour, day and month, in UTC. The record of a period is
// written once, when the period ends. The current periods are held in memory and in the record
// under layout.PrefixLatest.

// grain is the length of a series' periods.
type grain uint8

const (
	grainHour  = grain(license.ByHour)
	grainDay   = grain(license.ByDay)
	grainMonth = grain(license.ByMonth)
	grains     = grainMonth + 1
)

// hoursKept is the minimum number of hours for which the hourly series is kept.
const hoursKept = int64(core.HourSeriesKept / time.Hour)

// number returns the period that contains a time in Unix milliseconds.
func (g grain) number(millis int64) uint32 { return license.PeriodAt(uint8(g), millis) }

// bounds returns the start of a period and the start of the next one.
func (g grain) bounds(number uint32) (start, end int64) {
	return license.PeriodBounds(uint8(g), number)
}

// period is the current period of a grain.
type period struct {
	number     uint32
	start, end int64 // Unix ms
}

// turn updates the current periods to the clock.
func (s *state) turn() {
	for g := range grains {
		n := g.number(s.clock)
		start, end := g.bounds(n)
		s.now[g] = period{n, start, end}
	}
}

// recent holds a license's usage in the hour and the day of its latest use, and its users.
type recent struct {
	hour, day usageRecord
	people    [crowds]*people // nil: nobody yet
}

// crowd says which of a license's users are counted.
type crowd uint8

const (
	served     crowd = iota // were granted a checkout
	turnedAway              // found no seat
	crowds
)

// people counts the distinct users of a license in the current periods.
type people struct {
	sets [grains]userSet
	// The current hour's users are stored as additions, one per write, since a set would
	// otherwise be rewritten in full for every new user. The sets of the day and the month are
	// written in full when the hour ends.
	fresh     []uint32 // hashes not yet written in an addition
	additions uint32   // number of additions in the store for this hour
	whole     bool     // the day's and the month's sets have to be written
}

// recentOf returns a license's current counters, creating them on first use. The license must
// be up to date with the clock.
func (s *state) recentOf(l *supply) *recent {
	if l.recent == nil {
		l.recent = &recent{
			hour: usageRecord{Period: s.now[grainHour].number, ChangedMillis: s.clock},
			day:  usageRecord{Period: s.now[grainDay].number, ChangedMillis: s.clock},
		}
	}
	return l.recent
}

// counters returns the current record of a grain, or nil if the license was never used.
func (l *supply) counters(g grain) *usageRecord {
	switch {
	case g == grainMonth:
		return &l.usage
	case l.recent == nil:
		return nil
	case g == grainDay:
		return &l.recent.day
	default:
		return &l.recent.hour
	}
}

// countGrant counts a granted checkout in every grain.
func (s *state) countGrant(l *supply, user string, overage bool) {
	inUse, r := l.seats.InUse(), s.recentOf(l)
	l.usage.granted(overage, inUse)
	r.day.granted(overage, inUse)
	r.hour.granted(overage, inUse)
	r.day.OveragePeak = max(r.day.OveragePeak, l.seats.Overage)
	r.hour.OveragePeak = max(r.hour.OveragePeak, l.seats.Overage)
	r.of(served).count(user)
}

// countPeaks counts the seats that a lease has just been given in the peaks of their licenses. Only a grant warns of them.
func (m *Machine) countPeaks(l *lease, granted bool) {
	for _, s := range l.stakes() {
		lic := l.pool.tenant.supply(s.License)
		r := m.state.recentOf(lic)
		lic.usage.PeakInUse = max(lic.usage.PeakInUse, lic.seats.InUse())
		for _, u := range []*usageRecord{&r.day, &r.hour} {
			u.PeakInUse, u.OveragePeak = max(u.PeakInUse, lic.seats.InUse()), max(u.OveragePeak, lic.seats.Overage)
		}
		if s.Overage > 0 && granted {
			m.warnSeats(lic.tenant, lic)
		} else if s.Overage > 0 {
			lic.usage.OveragePeak = max(lic.usage.OveragePeak, lic.seats.Overage)
		}
	}
}

// handOverTime is how long after the end of a license its leases may take to pass on, without counting for its peaks.
const handOverTime = 60_000

// uncountHandedOver takes the seats that a license has just handed over off the peaks of the periods that began with its end.
func (s *state) uncountHandedOver(l *supply) {
	if l.serving || l.recent == nil || s.clock-l.EndMillis >= handOverTime {
		return
	}
	for g := range grains {
		if u := l.counters(g); s.now[g].start == l.EndMillis {
			now := l.held(g, u.Period, 0)
			u.PeakInUse, u.OveragePeak, u.OverageHeld = now.PeakInUse, now.OveragePeak, now.OverageHeld
		}
	}
}

// of returns a crowd's users, to be added to.
func (r *recent) of(c crowd) *people {
	if r.people[c] == nil {
		r.people[c] = &people{}
	}
	return r.people[c]
}

// count counts a user in every grain.
func (p *people) count(user string) {
	if h := hashUser(user); p.see(h) {
		p.fresh = append(p.fresh, h)
	}
}

// see adds a user and reports whether the user is new in this hour. A user already seen in the
// hour has also been seen in the day and the month.
func (p *people) see(h uint32) bool {
	fresh := p.sets[grainHour].add(h)
	if fresh && p.sets[grainDay].add(h) {
		p.sets[grainMonth].add(h)
	}
	return fresh
}

// countUsers returns the number of a crowd's users in the current period of a grain.
func (l *supply) countUsers(c crowd, g grain) int64 {
	if l.recent == nil || l.recent.people[c] == nil {
		return 0
	}
	return l.recent.people[c].sets[g].count()
}

// closeUsers returns the number of users like countUsers, and starts a new period. The
// additions in the store are deleted when their hour ends.
func (l *supply) closeUsers(store *fsm.Store, c crowd, g grain, number uint32) int64 {
	n := l.countUsers(c, g)
	if l.recent == nil || l.recent.people[c] == nil {
		return n
	}
	p := l.recent.people[c]
	p.sets[g].clear()
	if g == grainHour {
		for i := range p.additions {
			store.Delete(additionKey(l, c, number, i))
		}
		p.fresh, p.additions, p.whole = p.fresh[:0], 0, true
	}
	return n
}

// usersKey is the key of a crowd's users in the current day or month:
//
//	'v' tenant(4) license(4) crowd × (grains + 1) + grain (1)
func usersKey(l *supply, c crowd, g grain) []byte {
	return append(layout.Key44(nil, layout.PrefixUsers, l.tenant.number, l.number), uint8(c)*uint8(grains+1)+uint8(g))
}

// additionKey is the key of an addition to a crowd's users in the current hour. It is that of
// a set, with grains for the grain, followed by
//
//	hour(4) number(4)
func additionKey(l *supply, c crowd, hour, number uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(usersKey(l, c, grains), hour), number)
}

// writeUsers writes the changes to a license's users that the store doesn't have yet.
func (l *supply) writeUsers(set func(key []byte, r msgp.Marshaler)) {
	for c, p := range l.recent.people {
		if p != nil {
			p.write(l, crowd(c), set)
		}
	}
}

func (p *people) write(l *supply, c crowd, set func(key []byte, r msgp.Marshaler)) {
	if len(p.fresh) > 0 {
		set(additionKey(l, c, l.recent.hour.Period, p.additions), &usersRecord{Sparse: p.fresh})
		p.fresh = p.fresh[:0]
		p.additions++
	}
	if !p.whole {
		return
	}
	p.whole = false
	for g := grainDay; g < grains; g++ {
		if u := &p.sets[g]; u.dirty {
			u.dirty = false
			set(usersKey(l, c, g), u.record())
		}
	}
}

// seriesKey is the key of a completed period's record. Months sort by month first, for
// billing; hours and days sort by license first, for the license's history.
func seriesKey(g grain, l *supply, number uint32) []byte {
	switch g {
	case grainHour:
		return layout.Key444(nil, layout.PrefixHour, l.tenant.number, l.number, number)
	case grainDay:
		return layout.Key444(nil, layout.PrefixDay, l.tenant.number, l.number, number)
	default:
		return layout.Key444(nil, layout.PrefixUsage, l.tenant.number, number, l.number)
	}
}

// forgetHours deletes the hourly records that become older than hoursKept when the clock moves
// on from hour from to hour to. It deletes them one by one, as each hour comes up only once,
// and range deletions get more expensive the more of them are pending.
func forgetHours(store *fsm.Store, l *supply, from, to uint32) {
	for old := max(int64(from)-hoursKept, l.StartMillis/calendar.Hour); old < int64(to)-hoursKept; old++ {
		store.Delete(seriesKey(grainHour, l, uint32(old)))
	}
}

// latest fills r with what the store keeps of the current periods.
func (l *supply) latest(r *latestRecord) *latestRecord {
	*r = latestRecord{Month: l.usage, Taken: l.taken, Charges: l.charges}
	if l.recent != nil {
		r.Day, r.Hour = l.recent.day, l.recent.hour
	}
	return r
}

func (u *userSet) record() *usersRecord { return &usersRecord{Sparse: u.sparse, Dense: u.dense} }
