package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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
	names, r := t.users.NamesOf(p.Names), &license.Offboarded{}
	var err error
	if r.Code, r.Detail, err = m.on(t).users().Offboard(&p.By, actor, names); err != nil || r.Code != core.OK {
		return r, err
	}
	for i := 0; i < len(p.Items) && (i == 0 || m.effort > 0) && err == nil; i++ {
		switch b := &p.Items[i]; {
		case b.Person == "" || !slices.Contains(names, b.Person):
		case b.Kind.Made():
			err = m.endMade(t, b, &p.By, actor)
		default:
			err = m.endHeld(t, b, &p.By, actor)
		}
		m.effort -= 4 * changeCost
		r.Done++
	}
	return r, err
}

// endHeld ends a lease, a ticket, lingering seats, a named place or a group's entry.
func (m *Machine) endHeld(t *tenant, b *license.Belonging, by *license.By, actor string) (err error) {
	switch b.Kind {
	case license.BelongsLease:
		if l := t.leases.get(b.Number); l != nil && !l.borrowed() && core.LowerName(l.user) == b.Person {
			m.release(l, actor)
		}
	case license.BelongsTicket, license.BelongsLingering:
		if h := t.seats.holds[b.Number]; h != nil && h.asker.User == b.Person {
			m.removeHold(h, actor, by)
		}
	case license.BelongsNamed:
		if l := t.licenses[core.LicenseID(b.ID)]; l != nil {
			m.endNamed(l, b.Person, by, actor)
		}
	case license.BelongsEntry:
		m.effort -= len(t.rules.ByProduct)
		if g := t.rules.Groups[b.ID]; g != nil && g.Users.Plain[b.Person] && !t.rules.RestrictedGroups()[b.ID] {
			_, err = m.on(t).rules().ApplyChangeGroup(&license.ChangeGroup{By: *by, Name: b.ID, Remove: (&license.Group{Users: []string{b.Person}}).Entries()})
		}
	default:
	}
	return err
}

// endNamed frees a user's named place, if the terms allow that.
func (m *Machine) endNamed(l *supply, user string, by *license.By, actor string) {
	m.catchUp(l)
	p := l.pool
	if p.seating == nil || p.seating.named[user] == nil {
		return
	}
	if _, until := p.namedUntil(p.seating.named[user]); until > m.state.Now {
		return
	}
	m.rename(l, nil, []*namedUser{p.seating.named[user]}, actor, by)
}

// endMade ends a key, a webhook, a service account or an invitation, or keeps it.
func (m *Machine) endMade(t *tenant, b *license.Belonging, by *license.By, actor string) (err error) {
	switch b.Kind {
	case license.BelongsKey:
		switch k := t.keys.ByID[core.KeyID(b.ID)]; {
		case k == nil || k.KeptBy() != b.Person:
		case b.Keep:
			k.Keeper = actor
			m.on(t).keys().StoreKey(k)
			m.on(t).keys().AuditKey(actionKeyKeep, k, actor, by)
		default:
			_, err = m.applyRevokeKey(t, &license.RevokeKey{By: *by, ID: k.ID, ReleaseLeases: b.Others > 0})
		}
	case license.BelongsWebhook:
		m.effort -= fullEffort / 4 // its log is removed with it
		err = m.on(t).delivery().EndEndpoint(by, actor, b)
	case license.BelongsService:
		for keeper, a := range t.users.Services {
			if string(a.Key.ID) == b.ID && keeper == b.Person && !b.Keep {
				m.on(t).users().RevokeService(a.Key.ID, actor, by.Address)
				break
			}
		}
	case license.BelongsInvitation:
		m.effort -= t.users.Len() / scanShare
		err = m.on(t).users().EndInvitation(by, b)
	default:
	}
	return err
}
