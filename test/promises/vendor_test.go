package promises

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const never = math.MaxInt64 / 2

// sold is a license as its vendor knows it.
type sold struct {
	license.License
	revoked                 int64 // when; 0: it is not
	everShared, everOverage bool
	weights                 []license.Weight
}

func (l *sold) end() int64 { return cmp.Or(l.revoked, l.EndMillis, never) }

func (l *sold) runs(at int64) bool { return l.StartMillis <= at && at < l.end() }

func (l *sold) inForce(at int64) bool { return l.runs(at) && l.Status == core.LicenseProvisioned }

// graceEnd returns when a license's leases are no longer extended.
func (w *world) graceEnd(l *sold) int64 {
	grace := l.Seats.ExpiryGrace.Or(7 * 24 * time.Hour)
	if l.revoked != 0 {
		grace = l.Seats.RevocationGrace.Or(24 * time.Hour)
	}
	return max(l.end(), w.graceSince) + grace.Milliseconds()
}

// contract is one deal. It is one license, or several on equal terms in a world that cuts contracts.
type contract struct {
	pieces []*sold
	cutAt  int64 // its start or its latest cut, also in a world that leaves it whole
}

func (c *contract) last() *sold { return c.pieces[len(c.pieces)-1] }

// running returns the contracts of a product that are not over.
func (w *world) running(product core.ProductID) (all []*contract) {
	for _, c := range w.contracts {
		if l := c.last(); l.ProductID == product && w.now < l.end() {
			all = append(all, c)
		}
	}
	return all
}

// with acts on the nth running contract of a product, if there is any.
func (w *world) with(product core.ProductID, n int, act func(*contract)) {
	if all := w.running(product); len(all) > 0 {
		act(all[n%len(all)])
	}
}

// current returns the piece of a running contract that runs now or next.
func (w *world) current(c *contract) *sold {
	return c.pieces[slices.IndexFunc(c.pieces, func(l *sold) bool { return w.now < l.end() })]
}

func (w *world) midnight(days int64) int64 { return (w.now/day + days) * day }

func (w *world) provision(l *sold) {
	if w.format < 3 {
		l.Seats.ExpiryGrace, l.Seats.RevocationGrace, l.Seats.Weights, l.Seats.Attributes = 0, 0, "", ""
	}
	l.weights = slices.DeleteFunc(l.Seats.Weights.List(), func(one license.Weight) bool { return one.ProductID == l.ProductID })
	l.Seats.Weights, w.weighed, w.sold = license.WeightsOf(l.weights), w.weighed || l.Seats.Weights != "", max(w.sold, w.now+1)
	for _, one := range append(l.Seats.Weights.List(), license.Weight{ProductID: l.ProductID, Units: 1}) {
		of := [2]core.ProductID{l.ProductID, one.ProductID}
		w.heaviest[of] = max(w.heaviest[of], one.Units)
	}
	l.Revision++
	l.everShared, l.everOverage = l.everShared || l.Seats.Share != core.ShareNone, l.everOverage || l.MaxOverage > 0
	l.Total = l.CommitQty + l.MaxOverage
	w.say("%s", l)
	do(w, license.OpProvision, &license.Provision{License: l.License, VendorName: "Vector"})
}

func (w *world) issue(c *contract, terms sold) {
	l := &terms
	l.Revision = 0
	l.ID = core.LicenseID(fmt.Sprintf("%s-%02d%c", l.ProductID, slices.Index(w.contracts, c)+1, 'a'+len(c.pieces)))
	c.pieces, w.licenses[l.ID] = append(c.pieces, l), l
	w.pools[l.ProductID] = append(w.pools[l.ProductID], l)
	w.provision(l)
}

// sell makes a contract that begins in so many days, and lasts so many (0: for good). Unless it is an add-on, the
// one before it ends by then.
func (w *world) sell(terms license.License, begins, lasts int64) {
	if terms.AddOn && w.format < 3 || len(w.licenses) > 80 {
		return
	}
	for _, c := range w.running(terms.ProductID) {
		if l := c.last(); (terms.AddOn || l.AddOn) && l.Seats.Metering != terms.Seats.Metering {
			return // the directory refuses two meters at a time
		}
	}
	terms.StartMillis = w.midnight(begins)
	for _, c := range slices.Backward(w.running(terms.ProductID)) {
		if !terms.AddOn && !c.last().AddOn {
			if c.last().end() > terms.StartMillis {
				w.endBy(c, min(terms.StartMillis, c.last().end()))
			}
			terms.StartMillis = max(terms.StartMillis, c.last().end())
			break
		}
	}
	if lasts > 0 {
		terms.EndMillis = terms.StartMillis + lasts*day
	}
	w.contracts = append(w.contracts, &contract{cutAt: terms.StartMillis})
	w.issue(w.contracts[len(w.contracts)-1], sold{License: terms})
}

// endBy brings a contract's end forward, as far as it can be.
func (w *world) endBy(c *contract, at int64) {
	if at = max(at, w.midnight(1), c.cutAt+day); at < c.last().end() {
		c.last().EndMillis = at
		w.provision(c.last())
	}
}

// amend changes what is not over of a contract, the latest piece first.
func (w *world) amend(c *contract, change func(*sold)) {
	for _, l := range slices.Backward(c.pieces) {
		if w.now < l.end() {
			change(l)
			w.provision(l)
		}
	}
}

// cut ends a contract in so many days, and sells the rest of it on equal terms.
func (w *world) cut(c *contract, days int64) {
	at, l := w.midnight(days), c.last()
	if at <= c.cutAt || at >= l.end() || w.format != w.finalFormat || len(w.contracts) > 40 || len(c.pieces) > 25 {
		return
	}
	c.cutAt, w.cuts = at, append(w.cuts, at)
	if !w.whole {
		rest := *l
		rest.StartMillis, l.EndMillis = at, at
		w.provision(l)
		w.issue(c, rest)
	}
}

func (l *sold) String() string {
	text := fmt.Sprintf("%s: %d+%d at %d, %s from %s", l.ID, l.CommitQty, l.MaxOverage, l.OverageFeeMinor, l.Status, clock(l.StartMillis)[:10])
	if l.EndMillis != 0 {
		text += " until " + clock(l.EndMillis)[:10]
	}
	s := l.Seats
	return text + details("add-on", l.AddOn, "versions", l.Constraint, "per", s.Metering.Unit.Noun(), "free minutes", s.Metering.FreeMinutes,
		"included", s.Metering.IncludedUses, "share", s.Share, "linger", s.LingerSeconds, "borrow days", s.BorrowDays,
		"named users", s.NamedUsers, "expiry grace", s.ExpiryGrace, "revocation grace", s.RevocationGrace, "weights", l.weights, "attributes", s.Attributes)
}

// details words the pairs of name and value whose value is set.
func details(pairs ...any) (text string) {
	for i := 0; i < len(pairs); i += 2 {
		switch value := fmt.Sprint(pairs[i+1]); value {
		case "", "0", "false", "[]":
		case "true":
			text += fmt.Sprint(", ", pairs[i])
		default:
			text += fmt.Sprint(", ", pairs[i], " ", value)
		}
	}
	return text
}

func clock(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.DateTime) }
