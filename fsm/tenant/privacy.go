package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/people"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpPrivacy, (*Machine).applyPrivacy)
	answer(license.QueryPrivacy, (*question).privacy)
}

// actionPrivacy is followed by who sees names, and who sees idle times.
const actionPrivacy = "privacy.set"

func (t *tenant) privacy() license.Privacy {
	p := t.Settings.Privacy
	return license.Privacy{Names: cmp.Or(p.Names, core.CircleEveryone), Idle: cmp.Or(p.Idle, core.CircleEveryone)}
}

func (m *Machine) applyPrivacy(t *tenant, p *license.SetPrivacy) (*license.PrivacyResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageOwners) // it also binds administrators
	old := t.privacy()
	next := license.Privacy{Names: cmp.Or(p.Privacy.Names, old.Names), Idle: cmp.Or(p.Privacy.Idle, old.Idle)}
	switch {
	case code != core.OK:
		return &license.PrivacyResult{Code: code}, nil
	case !slices.Contains(core.Circles, next.Names), next.Names == core.CircleNobody: // the audit log has them
		return &license.PrivacyResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("names")}, nil
	case !slices.Contains(core.Circles, next.Idle):
		return &license.PrivacyResult{Code: core.InvalidField, Detail: core.WhyUnknown.In("idle_times")}, nil
	case next != old:
		t.Settings.Privacy = next
		m.state.touchTenant(t)
		m.on(t).Audit(&license.Audit{Action: actionPrivacy + " " + string(next.Names) + "/" + string(next.Idle), Result: audit.Success, Actor: actor, Address: p.By.Address})
	}
	return &license.PrivacyResult{Privacy: next}, nil
}

func (q *question) privacy(*fsm.Nothing) (result *license.PrivacyResult, err error) {
	result = &license.PrivacyResult{}
	result.Code, err = q.read(func(v view) error { result.Privacy = v.tenant.privacy(); return nil })
	return result, err
}

// sight is what the reader of a list sees of other people.
type sight struct {
	names, idle bool
	own         string // the reader's address
	people      *people.Index
}

// sightOf returns the sight of a key, or with nil of a user or the platform.
func (t *tenant) sightOf(k *keys.Key, user *license.Onlooker) sight {
	if k == nil && user.Role == "" {
		return sight{names: true, idle: true}
	}
	p := &t.Settings.Privacy
	// A service, such as the Kubernetes operator, tells its own leases apart by their names.
	return sight{p.Names.Has(user.Role) || k != nil && k.AppType == "cloud_service", p.Idle.Has(user.Role), user.Email, &t.users.Names}
}

// owns reports whether what was taken under a name at a time is the reader's.
func (s sight) owns(user string, millis int64) bool {
	if s.own == "" {
		return false
	} else if p := s.people.At(user, millis); p != nil {
		return p.RemovedMillis == 0 && p.Address() == s.own
	}
	return core.EqualFold(user, s.own)
}

// selects reports whether a filter by user finds what was taken under a name at a time. For users and service accounts it finds
// all names of the person.
func (s sight) selects(filter, user string, millis int64) bool {
	if filter == "" || filter == user || s.own == "" {
		return filter == "" || filter == user
	}
	p, _ := s.people.Who(filter)
	return p != nil && p == s.people.At(user, millis)
}

// knows reports whether the reader may learn that something is a user's.
func (s sight) knows(user string, millis int64) bool { return s.names || s.owns(user, millis) }

// lease returns as much of a lease as the reader sees.
func (s sight) lease(l license.Lease) license.Lease {
	if l.Extra != nil && !s.idle && !s.owns(l.User, l.IssuedMillis) {
		l.Extra.IdleMillis = 0
	}
	if !s.knows(l.User, l.IssuedMillis) {
		if l.User, l.Hostname, l.Fingerprint, l.KeyID = "", "", "", ""; l.Extra != nil {
			l.Extra.Project, l.Extra.Machine = "", ""
		}
	} else if s.own != "" {
		if p := s.people.At(l.User, l.IssuedMillis); p != nil && p.Address() != core.LowerName(l.User) {
			l.Extra = cmp.Or(l.Extra, &license.LeaseExtra{})
			l.Extra.Person = p.Address()
		}
	}
	return l
}

func (s sight) ticket(t license.Ticket) license.Ticket {
	if !s.knows(t.User, t.QueuedMillis) {
		t.User, t.Hostname, t.Project, t.KeyID = "", "", "", ""
	}
	return t
}
