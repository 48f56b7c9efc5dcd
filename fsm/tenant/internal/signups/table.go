// Package signups is the part of the tenant machine that holds registrations until their tokens expire.
package signups

import (
	"cmp"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Table holds the sign-ups whose tokens have not expired.
type Table struct {
	byTenant map[core.TenantID]*signUp
	order    []*signUp // by number, which is nearly the order of expiry
}

type signUp struct {
	record
	number uint64
}

// next returns the number for a new sign-up.
func (g *Table) next() uint64 {
	if len(g.order) == 0 {
		return 1
	}
	return g.order[len(g.order)-1].number + 1
}

func (g *Table) admit(u *signUp) {
	if g.byTenant == nil {
		g.byTenant = make(map[core.TenantID]*signUp)
	}
	g.byTenant[u.Tenant] = u
	g.order = append(g.order, u)
}

// Remove deletes a sign-up and its personal data.
func (g *Table) Remove(store txn.Records, name core.TenantID) {
	u := g.byTenant[name]
	if u == nil {
		return
	}
	delete(g.byTenant, u.Tenant)
	at, found := slices.BinarySearchFunc(g.order, u.number, func(o *signUp, n uint64) int { return cmp.Compare(o.number, n) })
	if found {
		g.order = slices.Delete(g.order, at, at+1)
	}
	store.Delete(layout.Key8(layout.PrefixSignUp, u.number))
}

// Expire deletes the sign-ups whose tokens have expired.
func (g *Table) Expire(store txn.Records, now int64) {
	for len(g.order) > 0 && g.order[0].Put.ExpiresMillis <= now {
		g.Remove(store, g.order[0].Tenant)
	}
}

// Put stores a sign-up in place of an earlier one of the same name.
func (g *Table) Put(v txn.View, p *license.PutSignUp) *license.Ack {
	known := g.byTenant[v.Name]
	switch {
	case known != nil && known.Put.TokenHash == p.TokenHash:
		return txn.Ack(core.OK, "")
	case p.ExpiresMillis <= v.Now:
		return txn.Ack(core.VerificationFailed, core.WhyRegistrationExpired.Text())
	case known != nil:
		g.Remove(v.Store, v.Name)
	}
	u := &signUp{number: g.next(), Tenant: v.Name, Put: *p}
	g.admit(u)
	u.save(v.Store)
	return txn.Ack(core.OK, "")
}

// Try checks a token, and limits the tries in an hour.
func (g *Table) Try(v txn.View, p *license.TrySignUp) *license.Ack {
	u := g.byTenant[v.Name]
	if u == nil || u.Put.ExpiresMillis <= v.Now {
		return txn.Ack(core.VerificationFailed, core.WhyRegistrationToken.Text())
	}
	if v.Now-u.HourMillis >= calendar.Hour {
		u.HourMillis, u.Wrong, u.Right = v.Now, 0, 0
	}
	right := subtle.ConstantTimeCompare(p.TokenHash, u.Put.TokenHash[:]) == 1
	tries, limit := &u.Wrong, int64(core.MaxWrongTries)
	if right {
		tries, limit = &u.Right, core.MaxRightTries
	}
	if *tries >= limit {
		return txn.Ack(core.RateLimited, core.WhyTooManyTries.Text())
	}
	*tries++
	u.save(v.Store)
	if !right {
		return txn.Ack(core.VerificationFailed, core.WhyRegistrationToken.Text())
	}
	return txn.Ack(core.OK, "")
}

// Claim passes the person who signed up to welcome, once, and then forgets their personal data.
func (g *Table) Claim(v txn.View, welcome func(*license.PutSignUp)) {
	u := g.byTenant[v.Name]
	if u == nil || u.Put.Email == "" {
		return
	}
	who := &u.Put
	welcome(who)
	who.Email, who.Name, who.Country, who.TaxID = "", "", "", ""
	u.save(v.Store)
}

func (u *signUp) save(store txn.Records) {
	txn.Put(store, layout.Key8(layout.PrefixSignUp, u.number), &u.record)
}

// Load adds the next stored sign-up.
func (g *Table) Load(key, value []byte) error {
	if len(key) != 9 {
		return fmt.Errorf("want 9 bytes")
	}
	u := &signUp{number: binary.BigEndian.Uint64(key[1:])}
	if err := txn.Decode(&u.record, value); err != nil {
		return err
	}
	if u.number < g.next() || g.byTenant[u.Tenant] != nil {
		return fmt.Errorf("sign-up %d makes no sense", u.number)
	}
	g.admit(u)
	return nil
}

// Hash adds all sign-ups to the hash.
func (g *Table) Hash(h *txn.Hasher) {
	for _, u := range g.order {
		h.Number(u.number)
		h.Add(&u.record)
	}
}
