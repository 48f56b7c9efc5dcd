package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/signups"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleNamed(license.OpPutSignUp, bySignUps((*signups.Table).Put))
	handleNamed(license.OpTrySignUp, bySignUps((*signups.Table).Try))
	handle(license.OpOwnSignUp, (*Machine).applyOwnSignUp)
}

// bySignUps adapts a handler for a tenant that has only a name so far.
func bySignUps[P any](apply func(*signups.Table, txn.View, *P) *license.Ack) func(*Machine, core.TenantID, *P) (*license.Ack, error) {
	return func(m *Machine, name core.TenantID, p *P) (*license.Ack, error) {
		return apply(&m.state.signUps, txn.View{Name: name, Now: m.state.Now, Store: m.store}, p), nil
	}
}

func (m *Machine) applyOwnSignUp(t *tenant, p *license.OwnSignUp) (*license.Ack, error) {
	c := m.on(t)
	m.state.signUps.Claim(c.view().base(), func(who *license.PutSignUp) {
		c.users().Welcome(who, p)
		t.country, t.taxID = who.Country, who.TaxID
		c.Touch()
	})
	return m.acked(core.OK, ""), nil
}

func (l *loader) signUp(key, value []byte) error { return l.s.signUps.Load(key, value) }
