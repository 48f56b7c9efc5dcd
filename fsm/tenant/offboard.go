package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { handle(license.OpOffboard, (*Machine).applyOffboard) }

const actionKeyKeep = "key.keep"

// applyOffboard takes a person's access away, and ends what they hold and have made.
func (m *Machine) applyOffboard(t *tenant, p *license.Offboard) (*license.Offboarded, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageUsers)
	if code != core.OK {
		return &license.Offboarded{Code: code}, nil
	}
	if len(p.Names) > core.MaxLeaverNames {
		return &license.Offboarded{Code: core.InvalidField, Detail: core.WhyTooMany.In("also", core.MaxLeaverNames-1)}, nil
	}
	names, r := p.Names, &license.Offboarded{}
	if slices.ContainsFunc(names, t.users.Barred) { // a login name alone is not enough to disable somebody
		names = t.users.WithID(names)
	}
	names = t.users.NamesOf(names)
	var err error
	if r.Code, r.Detail, err = m.on(t).users().Offboard(&p.By, actor, names); err != nil || r.Code != core.OK {
		return r, err
	}
	for i := 0; i < len(p.Items) && (i == 0 || m.state.Budget > 0) && err == nil; i++ {
		switch b := &p.Items[i]; {
		case b.Person == "" || !slices.Contains(names, b.Person):
		case b.Kind.Made():
			err = m.endMade(t, b, &p.By, actor)
		default:
			err = m.endHeld(t, b, &p.By, actor)
		}
		m.state.Budget -= 4 * seats.ChangeCost
		r.Done++
	}
	return r, err
}

// endHeld ends a lease, a ticket, lingering seats, a named place or a group's entry.
func (m *Machine) endHeld(t *tenant, b *license.Belonging, by *license.By, actor string) (err error) {
	switch b.Kind {
	case license.BelongsLease:
		if l := t.Lease(b.Number); l != nil && !l.Borrowed() && t.nameOf(l.User(), l.IssuedMillis()) == b.Person {
			m.state.engine.Leases.Release(l, actor)
		}
	case license.BelongsTicket, license.BelongsLingering:
		if h := t.Hold(b.Number); h != nil && h.Requester().User == b.Person {
			m.state.engine.Ledger.RemoveHold(h, actor, by)
		}
	case license.BelongsNamed:
		if l := t.Licenses[core.LicenseID(b.ID)]; l != nil {
			m.state.engine.Pools.EndNamed(l, t.placeOf(seats.PoolOf(l), b.Person), by, actor)
		}
	case license.BelongsEntry:
		m.state.Budget -= len(t.Rules.ByProduct)
		if g := t.Rules.Groups[b.ID]; g != nil && g.Users.Plain[b.Person] && !t.Rules.RestrictedGroups()[b.ID] {
			_, err = m.on(t).rules().ApplyChangeGroup(&license.ChangeGroup{By: *by, Name: b.ID, Remove: (&license.Group{Users: []string{b.Person}}).Entries()})
		}
	default:
	}
	return err
}

// placeOf is the reverse of placeHolder: it returns the name under which a pool lists somebody.
func (t *tenant) placeOf(pool *seats.Pool, holder string) string {
	if p, _ := t.users.Names.Who(holder); p != nil {
		for _, name := range p.Names {
			if u := pool.Names()[name.Text]; u != nil && t.placeHolder(name.Text, u.SinceMillis) == holder {
				return name.Text
			}
		}
	}
	return holder
}

// endMade ends a key, a webhook, a service account or an invitation, or keeps it.
func (m *Machine) endMade(t *tenant, b *license.Belonging, by *license.By, actor string) (err error) {
	switch b.Kind {
	case license.BelongsKey:
		switch k := t.Keys.ByID[core.KeyID(b.ID)]; {
		case k == nil || k.KeptBy() != b.Person:
		case b.Keep:
			k.Keeper = actor
			m.on(t).keys().StoreKey(k)
			m.on(t).keys().AuditKey(actionKeyKeep, k, actor, by)
		default:
			_, err = m.applyRevokeKey(t, &license.RevokeKey{By: *by, ID: k.ID, ReleaseLeases: b.Others > 0})
		}
	case license.BelongsWebhook:
		m.state.Budget -= seats.DefaultBudget / 4 // its log is removed with it
		err = m.on(t).delivery().EndEndpoint(by, actor, b)
	case license.BelongsService:
		for keeper, a := range t.users.Services {
			if string(a.Key.ID) == b.ID && keeper == b.Person && !b.Keep {
				m.on(t).users().RevokeService(a.Key.ID, actor, by.Address)
				break
			}
		}
	case license.BelongsInvitation:
		m.state.Budget -= t.users.Len() / seats.ScanShare
		err = m.on(t).users().EndInvitation(by, b)
	default:
	}
	return err
}
