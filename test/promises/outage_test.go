package promises

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var outages = flag.Uint64("outages", 140, "how many outages of the line to simulate")

// comeback is what a program does when the line is back, and its lease has expired.
type comeback string

const (
	regains  comeback = "regains its seats"          // it has slept, and buys nothing
	replaces comeback = "replaces its lease"         // it has a grace period, and may buy
	restarts comeback = "has lapsed and starts anew" // and names the lease that it has lost
)

// replacing returns a checkout that replaces a lease in one of these ways.
func (how comeback) replacing(lease core.LeaseID, c license.Checkout) license.Checkout {
	o := *c.Options
	c.Options, o.Replaces = &o, lease
	if how != restarts {
		o.ReplacedTTLMillis, o.Regains, o.Waits = c.TTLMillis, how == regains, false
	}
	return c
}

// worker is a program that runs from before an outage, with heartbeats at a third of its TTL.
type worker struct {
	wish         license.Checkout
	begins, ends int64
	cutOff       bool  // the outage concerns it
	late         int64 // how long after the outage it tries again
	how          comeback

	lease core.LeaseID
	next  int64
}

// outage is a time in which a customer's programs, or some of them, don't reach the leader, which goes on expiring leases.
type outage struct {
	licenses    []license.License
	workers     []worker
	from, until int64
	renews      bool         // at the first midnight
	meanwhile   func(*world) // happens to the cluster just before the line is back
}

func outageOf(seed uint64) outage {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 1)), features: map[string]bool{}}
	length := pick(a, 80*second, 690*second, hour, hour, 20*hour)
	ttl := max(pick(a, minute, 5*minute), length/40)
	o := outage{from: firstDay + pick(a, 3*hour, 13*hour+30*minute), renews: a.IntN(2) == 0}
	o.until, o.meanwhile = o.from+length, pick(a, func(*world) {}, func(w *world) { w.restart(true) }, (*world).move)

	terms := license.License{
		VendorID: "vector", ProductID: "cad", ProductName: "Tool", Status: core.LicenseProvisioned, Currency: "EUR", OverageFeeMinor: 500_00,
		CommitQty: 1 + a.Int64N(6), MaxOverage: 40,
	}
	terms.Seats.Metering = license.Metering{Unit: core.OverageUnit(seed % 7), FreeMinutes: sometimes[int32](a, "free minutes", 1, 10)}
	terms.Seats.Share = sometimes(a, "share", 1, core.ShareUser)
	other := terms
	switch a.IntN(4) {
	case 0:
		other.AddOn = true
		o.licenses = append(o.licenses, terms, other)
	case 1: // The overage is in tokens. One count is served by one pool, so leases of several seats might not fit again.
		a.features["counts"] = false
		terms.MaxOverage, other.ProductID, other.CommitQty = 0, "sim", 2
		other.Seats.Weights = license.WeightsOf([]license.Weight{{ProductID: "cad", Units: 1}})
		o.licenses = append(o.licenses, terms, other)
	default:
		o.licenses = append(o.licenses, terms)
	}
	for i := range 4 + a.IntN(9) {
		user := fmt.Sprint("user-", i)
		if sometimes(a, "one user", 2, true) {
			user = "ci"
		}
		k := worker{
			begins: o.from - 15*minute - a.Int64N(2*hour), ends: o.until + 40*minute, cutOff: !sometimes(a, "some lines", 3, true),
			late: a.Int64N(ttl / 3), how: pick(a, regains, replaces, restarts),
			wish: license.Checkout{
				Caller: license.Caller{Hostname: fmt.Sprint("ws-", i)}, ProductID: "cad", User: user, Count: 1 + sometimes[int64](a, "counts", 3, 1, 2),
				TTLMillis: ttl, AllowOverage: true, Options: &license.CheckoutOptions{},
			},
		}
		if sometimes(a, "leavers", 4, true) {
			k.ends = o.from - 10*minute
		} else if sometimes(a, "latecomers", 2, true) { // beside its user's other programs, it looks like a restart
			k.begins = o.from - 1 - a.Int64N(ttl/3)
		}
		o.workers = append(o.workers, k)
	}
	return o
}

// live returns what the customer is charged, and who has lost a seat.
func (o outage) live(format fsm.Format) (w *world, uses int64, lost []string) {
	w = newWorld(variant{format: format, verbose: true})
	defer func() { check(w.home.Close()) }()
	do(w, license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://acme.example"})
	w.newKey(0)
	for _, terms := range o.licenses {
		w.sell(terms, 0, 0)
	}
	if o.renews {
		w.cut(w.contracts[0], 1)
	}
	workers := slices.Clone(o.workers)
	for i := range workers {
		workers[i].next, workers[i].wish.Caller.KeyHash = workers[i].begins, w.keys[0].Hash
	}
	for len(workers) > 0 {
		slices.SortStableFunc(workers, func(a, b worker) int { return int(a.next - b.next) })
		k := &workers[0]
		if w.now < o.until && k.next >= o.until {
			w.now = o.until - 1
			o.meanwhile(w)
		}
		w.now = k.next
		w.catchUp()
		if code := o.act(w, k); code != core.OK {
			lost = append(lost, fmt.Sprintf("%s %s: %s", k.wish.Caller.Hostname, k.how, code))
			k.next = never
		}
		if k.next == never {
			workers = workers[1:]
		}
	}
	for _, c := range w.charges() {
		w.say("charged at %s: %d to lease %d", clock(c.AtMillis), c.Uses, c.LeaseID)
		uses += c.Uses
	}
	return w, uses, lost
}

// act takes a worker's next step.
func (o outage) act(w *world, k *worker) core.Code {
	k.next = min(w.now+k.wish.TTLMillis/3, k.ends)
	switch {
	case k.lease == 0:
		return k.checkOut(w, k.wish)
	case w.now == k.ends:
		k.next = never
		return try(w, license.OpReturn, &license.Return{Caller: k.wish.Caller, LeaseID: k.lease}).Code
	case k.cutOff && o.from <= w.now && w.now < o.until: // time must pass for the leader too
		if k.next >= o.until {
			k.next = o.until + k.late
		}
		return core.OK
	}
	code := try(w, license.OpHeartbeat, &license.Heartbeat{Caller: k.wish.Caller, LeaseID: k.lease}).Code
	if code != core.LeaseExpired {
		return code
	}
	w.say("%s %s", k.wish.Caller.Hostname, k.how)
	return k.checkOut(w, k.how.replacing(k.lease, k.wish))
}

func (k *worker) checkOut(w *world, c license.Checkout) core.Code {
	copy(c.Intent[:], fmt.Sprint(len(w.log)))
	r := try(w, license.OpCheckout, &c)
	k.lease = r.Lease.ID
	w.say("%s on %s gets lease %d: %d of %s, %d overage %s", c.User, c.Caller.Hostname, k.lease, r.Lease.Count, r.Lease.LicenseID, r.Lease.OverageCount, r.Code)
	return r.Code
}

// breach compares the outage with a twin in which the line stays up, and returns what the outage has cost.
func (o outage) breach(format fsm.Format) string {
	w, uses, lost := o.live(format)
	o.from = o.until
	_, due, _ := o.live(format)
	story := strings.Join(w.story, "\n")
	switch terms := o.licenses[0].Seats; {
	case len(lost) > 0:
		return fmt.Sprintf("S6, a program loses its seat: %v\n%s", lost, story)
	case uses > due:
		return fmt.Sprintf("M2, an outage adds a use: %d, not %d\n%s", uses, due, story)
	case uses < due && terms.Metering.Unit == core.UnitUse:
		return fmt.Sprintf("M1, an outage takes a use away: %d, not %d\n%s", uses, due, story)
	}
	return ""
}

// TestOutagesCostNothing takes a customer's programs through an outage of their line, under each meter.
func TestOutagesCostNothing(t *testing.T) {
	for seed := range *outages {
		require.Empty(t, outageOf(seed).breach(fsm.LatestFormat), "seed %d", seed)
	}
}

// TestFormat5ChargesForOutages shows that the twin finds what was wrong with format 5.
func TestFormat5ChargesForOutages(t *testing.T) {
	require.Contains(t, outageOf(7).breach(5), "an outage adds a use")
	require.Contains(t, outageOf(20).breach(5), "a program loses its seat")
}
