package tenant

import (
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

func init() {
	handleNamed(license.OpPutSignUp, (*Machine).applyPutSignUp)
	handleNamed(license.OpTrySignUp, (*Machine).applyTrySignUp)
	handle(license.OpOwnSignUp, (*Machine).applyOwnSignUp)
}

// signUps holds the sign-ups whose tokens have not expired.
type signUps struct {
	byTenant map[core.TenantID]*signUp
	order    []*signUp // by number, which is nearly the order of expiry
}

type signUp struct {
	signUpRecord
	number uint64
}

// next returns the number for a new sign-up.
func (g *signUps) next() uint64 {
	if len(g.order) == 0 {
		return 1
	}
	return g.order[len(g.order)-1].number + 1
}

func (g *signUps) admit(u *signUp) {
	if g.byTenant == nil {
		g.byTenant = make(map[core.TenantID]*signUp)
	}
	g.byTenant[u.Tenant] = u
	g.order = append(g.order, u)
}

// removeSignUp deletes a sign-up and its personal data.
func (m *Machine) removeSignUp(u *signUp) {
	g := &m.state.signUps
	delete(g.byTenant, u.Tenant)
	at, found := slices.BinarySearchFunc(g.order, u.number, func(o *signUp, n uint64) int {
		switch {
		case o.number < n:
			return -1
		case o.number > n:
			return 1
		}
		return 0
	})
	if found {
		g.order = slices.Delete(g.order, at, at+1)
	}
	m.store.Delete(layout.Key8(layout.PrefixSignUp, u.number))
}

// expireSignUps deletes the sign-ups whose tokens have expired.
func (m *Machine) expireSignUps() {
	s := m.state
	for len(s.signUps.order) > 0 && s.signUps.order[0].Put.ExpiresMillis <= s.Now {
		m.removeSignUp(s.signUps.order[0])
	}
}

func (m *Machine) applyPutSignUp(name core.TenantID, p *license.PutSignUp) (*license.Ack, error) {
	s := m.state
	known := s.signUps.byTenant[name]
	switch {
	case known != nil && known.Put.TokenHash == p.TokenHash:
		return m.acked(core.OK, ""), nil
	case p.ExpiresMillis <= s.Now:
		return m.acked(core.VerificationFailed, core.WhyRegistrationExpired.Text()), nil
	case known != nil:
		m.removeSignUp(known)
	}
	u := &signUp{number: s.signUps.next(), signUpRecord: signUpRecord{Tenant: name, Put: *p}}
	s.signUps.admit(u)
	m.put(layout.Key8(layout.PrefixSignUp, u.number), &u.signUpRecord)
	return m.acked(core.OK, ""), nil
}

func (m *Machine) applyTrySignUp(name core.TenantID, p *license.TrySignUp) (*license.Ack, error) {
	s := m.state
	u := s.signUps.byTenant[name]
	if u == nil || u.Put.ExpiresMillis <= s.Now {
		return m.acked(core.VerificationFailed, core.WhyRegistrationToken.Text()), nil
	}
	if s.Now-u.HourMillis >= calendar.Hour {
		u.HourMillis, u.Wrong, u.Right = s.Now, 0, 0
	}
	right := subtle.ConstantTimeCompare(p.TokenHash, u.Put.TokenHash[:]) == 1
	tries, limit := &u.Wrong, int64(core.MaxWrongTries)
	if right {
		tries, limit = &u.Right, core.MaxRightTries
	}
	if *tries >= limit {
		return m.acked(core.RateLimited, core.WhyTooManyTries.Text()), nil
	}
	*tries++
	m.put(layout.Key8(layout.PrefixSignUp, u.number), &u.signUpRecord)
	if !right {
		return m.acked(core.VerificationFailed, core.WhyRegistrationToken.Text()), nil
	}
	return m.acked(core.OK, ""), nil
}

func (m *Machine) applyOwnSignUp(t *tenant, p *license.OwnSignUp) (*license.Ack, error) {
	s := m.state
	signUp := s.signUps.byTenant[t.name]
	if signUp == nil || signUp.Put.Email == "" {
		return m.acked(core.OK, ""), nil
	}
	who := &signUp.Put
	m.on(t).users().Welcome(who, p)
	t.country, t.taxID = who.Country, who.TaxID
	s.touchTenant(t)
	who.Email, who.Name, who.Country, who.TaxID = "", "", "", ""
	m.put(layout.Key8(layout.PrefixSignUp, signUp.number), &signUp.signUpRecord)
	return m.acked(core.OK, ""), nil
}

func (l *loader) signUp(key, value []byte) error {
	if len(key) != 9 {
		return fmt.Errorf("want 9 bytes")
	}
	u := &signUp{number: binary.BigEndian.Uint64(key[1:])}
	if err := txn.Decode(&u.signUpRecord, value); err != nil {
		return err
	}
	if u.number < l.s.signUps.next() || l.s.signUps.byTenant[u.Tenant] != nil {
		return fmt.Errorf("sign-up %d makes no sense", u.number)
	}
	l.s.signUps.admit(u)
	return nil
}

// signUps adds all sign-ups to the hash.
func (h *stateHasher) signUps(g *signUps) {
	for _, u := range g.order {
		h.Number(u.number)
		h.Add(&u.signUpRecord)
	}
}
