package tenant_test

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// seatWorld is what a generator remembers beyond a plain one, to use all of docs/reference/seats.md.
type seatWorld struct {
	metering map[core.LicenseID]license.Metering // which never changes
	leases   []seatLease                         // roughly the live ones
	tickets  []step                              // roughly those that wait
	restless bool                                // few users, much overage, many crashes
}

type seatLease struct {
	tenant   core.TenantID
	id       core.LeaseID
	caller   license.Caller
	borrowed bool
}

// generatorFor returns a generator of plain worlds for even seeds, and of worlds with seat terms for odd ones.
func generatorFor(seed uint64) *generator {
	g := newGenerator(seeded(seed))
	if seed%2 == 1 {
		g.seats = &seatWorld{metering: map[core.LicenseID]license.Metering{}, restless: seed%6 == 1}
	}
	return g
}

func oneOf[T any](g *generator, all ...T) T { return all[g.pick(len(all))] }

// someOf keeps each by an even chance.
func someOf(g *generator, all ...string) []string {
	return slices.DeleteFunc(all, func(string) bool { return g.chance(50) })
}

// seatFounding adds groups, rules and a user of an OpenID provider to a tenant's first entry.
func (g *generator) seatFounding(tenant core.TenantID, steps []step) []step {
	for _, s := range steps {
		g.addTerms(s)
	}
	steps = append(steps,
		g.to(license.OpPutSSO.Op, tenant, &license.PutSSO{
			By: platform, Issuer: "https://id.acme", ClientID: "cloudlicenses", ClientSecret: "secret", EmailDomains: []string{"sso.example"}, DefaultRole: core.RoleViewer,
		}),
		g.to(license.OpSSOLogin.Op, tenant, &license.SSOLogin{
			Revision: 1, Subject: "dee", Email: "dee@sso.example", UserID: "user-dee", Name: "Dee", State: sum("state"), UntilMillis: g.now + hour,
			Session: sum("dee"), Groups: []string{"cae"},
		}),
		g.group(tenant, "g0"), g.group(tenant, "g1"), g.seatRules(tenant, "cad"), g.seatRules(tenant, "cam"),
	)
	if g.weighs {
		steps = append(steps, g.seatRules(tenant, "fem"), g.seatRules(tenant, "mesh"))
	}
	return steps
}

// addTerms gives the license of a step, if it has one, seat terms.
func (g *generator) addTerms(s step) {
	var l *license.License
	switch b := s.body.(type) {
	case *license.PutLicenses:
		l = &b.Licenses[0]
	case *license.Provision:
		l = &b.License
	default:
		return
	}
	if _, known := g.seats.metering[l.ID]; !known {
		g.seats.metering[l.ID] = license.Metering{
			Unit: core.OverageUnit(max(0, g.pick(9)-2)), FreeMinutes: oneOf[int32](g, 0, 0, 1, 10), IncludedUses: oneOf[int32](g, 0, 0, 3),
		}
	}
	l.Seats = license.SeatTerms{
		Share: core.Share(max(0, g.pick(7)-3)), LingerSeconds: oneOf[int32](g, 0, 0, 0, 20, 300), BorrowDays: oneOf[int32](g, 0, 1, 1, 30),
		NamedUsers: oneOf[int32](g, 0, 0, 0, 0, 0, 3), NamedChangeDays: oneOf[int32](g, 0, 1), Metering: g.seats.metering[l.ID],
	}
	if g.chance(15) {
		l.EndMillis, l.AutoRenew = g.now+int64(1+g.pick(30))*hour, true
	}
	more := int64(g.pick(3))
	if g.seats.restless {
		more, l.MaxOverage, l.Total = 0, l.MaxOverage+3, l.Total+3
	}
	if l.CommitQty, l.Total = l.CommitQty+more, l.Total+more; g.weighs {
		g.weigh(l)
	}
}

func (g *generator) group(tenant core.TenantID, name string) step {
	return g.to(license.OpGroup.Op, tenant, &license.PutGroup{By: platform, Group: license.Group{
		Name: name, Users: someOf(g, "alice", "b*"), Hosts: someOf(g, "hil-*"), EmailDomains: someOf(g, "acme.example", "me.example"), SSOGroups: someOf(g, "cae", "other"),
	}})
}

func (g *generator) seatRules(tenant core.TenantID, product core.ProductID) step {
	rules := license.SeatRules{ProductID: product, BorrowLowWater: oneOf[int64](g, 0, 0, 1, 2), IdleMillis: oneOf(g, 0, 0, 20*second)}
	for range g.pick(5) {
		r := oneOf(g,
			license.SeatRule{By: license.TraitUser, Name: oneOf(g, "alice", "bob", "*@*.example")}, license.SeatRule{By: license.TraitHost, Name: oneOf(g, "ws-1", "hil-*")},
			license.SeatRule{By: license.TraitProject, Name: oneOf(g, "eq", "*")}, license.SeatRule{By: license.TraitKey, Name: oneOf(g, "k0", "k1", "k1", "k3")},
			license.SeatRule{By: license.TraitGroup, Name: "g0"}, license.SeatRule{By: license.TraitGroup, Name: oneOf(g, "g1", "g1", "g2")},
		)
		switch n := g.pick(20); {
		case n < 7:
			r.Kind, r.Number = license.RuleReserve, oneOf[int64](g, 1, 1, 2)
		case n < 13:
			r.Kind, r.Number, r.Per = license.RuleMax, int64(1+g.pick(4)), oneOf(g, "", license.TraitUser, license.TraitHost, license.TraitProject)
			if r.Per != "" && g.chance(50) {
				r.By, r.Name = "", ""
			}
		case n < 18:
			r.Kind, r.Number = license.RulePriority, oneOf[int64](g, -5, 5, 10)
		default:
			r.Kind = oneOf(g, license.RuleInclude, license.RuleExclude)
		}
		rules.Rules = append(rules.Rules, r)
	}
	return g.to(license.OpSeatRules.Op, tenant, &license.PutSeatRules{By: platform, Rules: rules})
}

// seatTime lets time pass: mostly so little that tickets live, and at times up to just before a day or a month ends.
func (g *generator) seatTime() {
	year, month, day := time.UnixMilli(g.now).UTC().Date()
	switch n := g.pick(100); {
	case n < 45:
		g.now += int64(g.pick(4000))
	case n < 75:
		g.now += int64(g.pick(4)) * 5 * second // so that things fall due at the very moment
	case n < 89:
		g.now += int64(g.pick(70)) * second
	case n < 97:
		g.now += int64(g.pick(40)) * minute
	case n < 98:
		g.now = max(g.now, time.Date(year, month, day+1, 0, -g.pick(3), 0, 0, time.UTC).UnixMilli())
	default:
		g.now = max(g.now, time.Date(year, month+1, 1, 0, -g.pick(10), 0, 0, time.UTC).UnixMilli())
	}
}

func (g *generator) seatEntry() (stamp int64, steps []step) {
	g.seatTime()
	for range 1 + g.pick(4) {
		steps = append(steps, g.seatStep())
	}
	return g.now, steps
}

func (g *generator) seatStep() step {
	w, tenant := g.seats, worldTenants[g.pick(10)/9]
	switch n := g.pick(100); {
	case n < 20 && len(w.tickets) > 0:
		return g.ticketStep(w.tickets[max(0, len(w.tickets)-1-g.pick(5))])
	case n >= 20 && n < 52 && len(w.leases) > 0:
		return g.leaseStep(oneOf(g, w.leases...))
	case n < 80:
		return g.to(license.OpCheckout.Op, tenant, g.seatCheckout(tenant))
	case n < 87:
		return step{license.OpExpire.Op, "", 0, &license.Expire{Limit: 1 << 20}}
	case n < 90:
		return g.seatAdministration(tenant)
	}
	s := g.one()
	g.addTerms(s)
	return s
}

func (g *generator) seatAdministration(tenant core.TenantID) step {
	switch g.pick(9) {
	case 0, 1:
		return g.group(tenant, oneOf(g, "g0", "g1", "g2"))
	case 2:
		return g.to(license.OpGroup.Op, tenant, &license.PutGroup{By: platform, Group: license.Group{Name: oneOf(g, "g1", "g2")}, Delete: true})
	case 3, 4, 5:
		return g.to(license.OpNamedUsers.Op, tenant, &license.PutNamedUsers{
			By: platform, LicenseID: core.LicenseID(fmt.Sprint("lic-", g.pick(4))), Users: someOf(g, "alice", "bob", "dee@sso.example", "eve"),
		})
	}
	return g.seatRules(tenant, g.product("cad", "cam"))
}

func (g *generator) seatCheckout(tenant core.TenantID) *license.Checkout {
	g.serial++
	c := &license.Checkout{
		Intent: serial(g.serial), Request: serial(g.serial), IntentByClient: g.chance(70),
		VendorID: "vector", ProductID: g.product("cad", "cad", "cad", "cam"),
		User:  oneOf(g, "alice", "alice", "Alice", "bob", "bob", "cy@rd.acme.example", "dee@sso.example"),
		Count: int64(1 + g.pick(2)*g.pick(3)), TTLMillis: oneOf[int64](g, 60, 90, 300, 3600, 86400, 86400) * second, AllowOverage: g.chance(60),
		Caller: license.Caller{KeyHash: keyHash(string(tenant) + oneOf(g, " k0", " k0", " k0", " k0", " k2", " k1")), Hostname: oneOf(g, "ws-1", "ws-1", "WS-1", "hil-1", "hil-2", ""), Address: "10.0.0.1"},
	}
	if g.seats.restless {
		c.User, c.AllowOverage = oneOf(g, "alice", "alice", "bob"), true
	}
	o := license.CheckoutOptions{Project: oneOf(g, "", "", "", "EQ", "eq", "x")}
	if g.chance(25) {
		o.Fallbacks = []string{oneOf(g, "cam", "lic-1", "nil"), oneOf(g, "cad", "lic-1", "lic-2", "lic-3")}
	}
	switch n := g.pick(100); {
	case n < 55:
		o.Waits = true
	case n < 67:
		o.BorrowMillis, c.Caller.Fingerprint = oneOf(g, minute, 10*minute, 2*hour, 48*hour), "laptop"
	}
	if g.weighs {
		g.makeJob(c, &o)
	}
	if o.Waits || o.BorrowMillis > 0 || o.Project != "" || o.Fallbacks != nil || o.With != nil {
		c.Options = &o
	}
	h := fnv.New64a()
	fmt.Fprint(h, bodyHash(c), o)
	c.BodyHash = h.Sum64()
	return c
}

// ticketStep continues a ticket, or leaves it.
func (g *generator) ticketStep(s step) step {
	first, _ := s.body.(*license.Checkout)
	if g.chance(8) {
		return g.to(license.OpLeaveQueue.Op, s.tenant, &license.LeaveQueue{Caller: first.Caller, Intent: first.Intent[:]})
	}
	c, options := *first, *first.Options
	g.serial++
	c.Request, c.Options, options.Continues = serial(g.serial), &options, g.chance(70)
	if g.chance(3) && c.IntentByClient {
		c.BodyHash++
	}
	return g.to(s.op, s.tenant, &c)
}

func (g *generator) leaseStep(l seatLease) step {
	switch n := g.pick(100); {
	case n < 45:
		return g.to(license.OpReturn.Op, l.tenant, &license.Return{Caller: l.caller, LeaseID: l.id, Crashed: g.chance(25) || g.seats.restless && g.chance(50)})
	case n < 50:
		return g.to(license.OpRelease.Op, l.tenant, &license.Release{Actor: "admin", LeaseID: l.id})
	case n < 52 || l.borrowed && n < 85:
		l.caller.Fingerprint = oneOf(g, "laptop", "laptop", "laptop", "other")
		return g.to(license.OpHeartbeat.Op, l.tenant, &license.Heartbeat{Caller: l.caller, LeaseID: l.id, BorrowMillis: oneOf(g, minute, 3*hour, 48*hour)})
	}
	return g.to(license.OpHeartbeat.Op, l.tenant, &license.Heartbeat{Caller: l.caller, LeaseID: l.id, Idle: g.chance(50)})
}

// saw keeps the lists of tickets and leases up to date.
func (w *seatWorld) saw(s step, r license.LeaseResult) {
	forget := func(id core.LeaseID) {
		w.leases = slices.DeleteFunc(w.leases, func(l seatLease) bool { return l.tenant == s.tenant && l.id == id })
	}
	switch b := s.body.(type) {
	case *license.Checkout:
		w.tickets = slices.DeleteFunc(w.tickets, func(o step) bool {
			c, _ := o.body.(*license.Checkout)
			return c.Intent == b.Intent && r.Code != core.IdempotencyKeyReused && (r.Code != core.OK || r.Ticket != nil || r.Replayed)
		})
		if r.Ticket != nil {
			w.tickets = append(w.tickets, s)
		} else if r.Code == core.OK && !r.Replayed {
			for _, l := range append(r.With, r.Lease) {
				w.leases = append(w.leases, seatLease{s.tenant, l.ID, b.Caller, l.Borrowed()})
			}
		}
	case *license.Return:
		if r.Code != core.LeaseBorrowed {
			forget(b.LeaseID)
		}
	case *license.Heartbeat:
		if r.Code != core.OK && b.BorrowMillis == 0 {
			forget(b.LeaseID)
		}
	}
}
