package usage

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The usage of a license is counted by hour, day and month, in UTC. The record of a period is
// written once, when the period ends. The current periods are held in memory and in the record
// under layout.PrefixLatest.

// hoursKept is the minimum number of hours for which the hourly series is kept.
const hoursKept = int64(core.HourSeriesKept / time.Hour)

// Recent holds a license's usage in the hour and the day of its latest use, and its users.
type Recent struct {
	Hour, day Record
	People    [crowds]*People // nil: nobody yet
}

// Crowd says which of a license's users are counted.
type Crowd uint8

// The sets of users that are counted separately.
const (
	Served     Crowd = iota // were granted a checkout
	turnedAway              // found no seat
	crowds
)

// People counts the distinct users of a license in the current periods.
type People struct {
	sets [Grains]userSet
	// The current hour's users are stored as additions, one per write, since a set would
	// otherwise be rewritten in full for every new user. The sets of the day and the month are
	// written in full when the hour ends.
	fresh     []uint32 // hashes not yet written in an addition
	additions uint32   // number of additions in the store for this hour
	whole     bool     // the day's and the month's sets have to be written
}

// recentOf returns a license's current counters, creating them on first use. The license must
// be up to date with the clock.
func (l *Series) recentOf() *Recent {
	if l.Recent == nil {
		l.Recent = &Recent{
			Hour: Record{Period: l.At.Periods[Hour].Number, ChangedMillis: l.At.Now},
			day:  Record{Period: l.At.Periods[Day].Number, ChangedMillis: l.At.Now},
		}
	}
	return l.Recent
}

// Current returns the current record of a grain, or nil if the license was never used.
func (l *Counters) Current(g Grain) *Record {
	switch {
	case g == Month:
		return &l.Month
	case l.Recent == nil:
		return nil
	case g == Day:
		return &l.Recent.day
	default:
		return &l.Recent.Hour
	}
}

// CountGrant counts a granted checkout in every grain.
func (l *Series) CountGrant(user string, overage bool) {
	inUse, r := l.Seats.InUse(), l.recentOf()
	l.Month.granted(overage, inUse)
	r.day.granted(overage, inUse)
	r.Hour.granted(overage, inUse)
	r.day.OveragePeak = max(r.day.OveragePeak, l.Seats.Overage)
	r.Hour.OveragePeak = max(r.Hour.OveragePeak, l.Seats.Overage)
	r.of(Served).count(user)
}

// of returns a crowd's users, creating the set on first use.
func (r *Recent) of(c Crowd) *People {
	if r.People[c] == nil {
		r.People[c] = &People{}
	}
	return r.People[c]
}

// count counts a user in every grain.
func (p *People) count(user string) {
	h := hashUser(user)
	fresh := p.see(h)
	if fresh {
		p.fresh = append(p.fresh, h)
	}
}

// see adds a user and reports whether the user is new in this hour. A user already seen in the
// hour has also been seen in the day and the month.
func (p *People) see(h uint32) bool {
	fresh := p.sets[Hour].add(h)
	if !fresh {
		return false
	}
	firstToday := p.sets[Day].add(h)
	if firstToday {
		p.sets[Month].add(h)
	}
	return fresh
}

// countUsers returns the number of a crowd's users in the current period of a grain.
func (l *Counters) countUsers(c Crowd, g Grain) int64 {
	if l.Recent == nil || l.Recent.People[c] == nil {
		return 0
	}
	return l.Recent.People[c].sets[g].count()
}

// closeUsers returns the number of users like countUsers, and starts a new period. The
// additions in the store are deleted when their hour ends.
func (l *Series) closeUsers(store txn.Records, c Crowd, g Grain, number uint32) int64 {
	n := l.countUsers(c, g)
	if l.Recent == nil || l.Recent.People[c] == nil {
		return n
	}
	p := l.Recent.People[c]
	p.sets[g].clear()
	if g == Hour {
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
func usersKey(l *Series, c Crowd, g Grain) []byte {
	return append(layout.Key44(nil, layout.PrefixUsers, l.Tenant, l.Number), uint8(c)*uint8(Grains+1)+uint8(g))
}

// additionKey is the key of an addition to a crowd's users in the current hour. It is usersKey
// with Grains as the grain, followed by
//
//	hour(4) number(4)
func additionKey(l *Series, c Crowd, hour, number uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(usersKey(l, c, Grains), hour), number)
}

// WriteUsers writes the changes to a license's users that the store doesn't have yet.
func (l *Series) WriteUsers(set func(key []byte, r msgp.Marshaler)) {
	for c, p := range l.Recent.People {
		if p != nil {
			p.write(l, Crowd(c), set)
		}
	}
}

func (p *People) write(l *Series, c Crowd, set func(key []byte, r msgp.Marshaler)) {
	if len(p.fresh) > 0 {
		set(additionKey(l, c, l.Recent.Hour.Period, p.additions), &UsersRecord{Sparse: p.fresh})
		p.fresh = p.fresh[:0]
		p.additions++
	}
	if !p.whole {
		return
	}
	p.whole = false
	for g := Day; g < Grains; g++ {
		if u := &p.sets[g]; u.dirty {
			u.dirty = false
			set(usersKey(l, c, g), u.record())
		}
	}
}

// SeriesKey is the key of a completed period's record. Months sort by month first, for
// billing; hours and days sort by license first, for the license's history.
func SeriesKey(g Grain, l *Series, number uint32) []byte {
	switch g {
	case Hour:
		return layout.Key444(nil, layout.PrefixHour, l.Tenant, l.Number, number)
	case Day:
		return layout.Key444(nil, layout.PrefixDay, l.Tenant, l.Number, number)
	default:
		return layout.Key444(nil, layout.PrefixUsage, l.Tenant, number, l.Number)
	}
}

// forgetHours deletes the hourly records that become older than hoursKept when the clock moves
// on from hour from to hour to. It deletes them one by one, as each hour comes up only once,
// and range deletions get more expensive the more of them are pending.
func forgetHours(store txn.Records, l *Series, from, to uint32) {
	for old := max(int64(from)-hoursKept, l.StartMillis/calendar.Hour); old < int64(to)-hoursKept; old++ {
		store.Delete(SeriesKey(Hour, l, uint32(old)))
	}
}

// Latest fills r with what the store keeps of the current periods.
func (l *Counters) Latest(r *LatestRecord) *LatestRecord {
	*r = LatestRecord{Month: l.Month, Taken: l.Taken, Charges: l.Charges}
	if l.Recent != nil {
		r.Day, r.Hour = l.Recent.day, l.Recent.Hour
	}
	return r
}

func (u *userSet) record() *UsersRecord { return &UsersRecord{Sparse: u.sparse, Dense: u.dense} }

// LoadUsers loads the users of a license in a current period.
func (l *Counters) LoadUsers(key, value []byte) error {
	if len(key) < 10 {
		return fmt.Errorf("no grain")
	}
	c, g := Crowd(key[9]/byte(Grains+1)), Grain(key[9]%byte(Grains+1))
	addition := len(key) == 18 && g == Grains
	if c >= crowds || !addition && (len(key) != 10 || g == Grains || g == Hour) {
		return fmt.Errorf("no grain")
	}
	if l.Recent == nil {
		return fmt.Errorf("the license is not in use")
	}
	var r UsersRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	recent := l.Recent
	p := recent.of(c)
	if addition { // additions sort after the sets
		if n := binary.BigEndian.Uint32(key[14:]); binary.BigEndian.Uint32(key[10:]) != recent.Hour.Period || n != p.additions {
			return fmt.Errorf("want addition %d of the running hour", p.additions)
		}
		p.additions++
		for _, h := range r.Sparse {
			p.see(h)
		}
		return nil
	}
	set := userSet{sparse: r.Sparse}
	switch {
	case len(r.Dense) == registers && len(r.Sparse) == 0:
		set = userSet{dense: r.Dense}
	case len(r.Dense) > 0 || len(r.Sparse) > sparseUsers:
		return fmt.Errorf("no set of users")
	}
	p.sets[g] = set
	return nil
}

// Hash adds a license's users to the hash. Empty sets of users turned away are left out, because
// earlier formats do not have them.
func (r *Recent) Hash(h *txn.Hasher) {
	for c, p := range r.People {
		if p == nil {
			p = &People{}
		}
		for g := range p.sets {
			if Crowd(c) == Served || p.sets[g].count() > 0 {
				h.Add(p.sets[g].record())
			}
		}
	}
}
