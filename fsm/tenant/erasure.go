package tenant

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/alerts"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// An erasure goes through stages, and each Expire takes one step of one of the group's erasures. Its record says where it goes
// on, so it follows its tenant to another leader or group. Meters, credits and ended leases keep their names: charges depend on
// them, no list shows them, and they end within about a day.

func init() {
	handle(license.OpErase, (*Machine).applyErase)
	answer(license.QueryErasures, (*question).erasures)
	answer(license.QueryPerson, (*question).person)
}

// Actions in audit records. They name nobody.
const (
	actionErase  = "person.erase"
	actionErased = "person.erased"
)

const (
	erasureEffort = 2 * seats.DefaultBudget
	// How long an erasure waits before it looks again for a review, and for borrowed seats.
	reviewPause   = 500
	borrowedPause = 60_000
	// leftoverMillis is when the last of what an erasure leaves to end by itself is gone.
	leftoverMillis = (stored.EndedBuckets + 2) * calendar.Hour
)

// erasureStage is a stage of erasures.
type erasureStage struct {
	// step goes on at the erasure's position while the work budget lasts, and reports whether the stage is done.
	step func(m *Machine, t *tenant, e *license.Erasure) (done bool, err error)
	// scans marks those that open a scan, and aged those that retention takes too.
	scans, aged bool
}

// erasureStages are in the order in which names get from one place to the next. Indexes are stored.
var erasureStages []erasureStage

// stageReview is where an erasure begins again after borrowed seats.
const stageReview = 3

func init() {
	log := func(m *Machine, t *tenant, e *license.Erasure) (bool, error) {
		m.sealAudit()
		return m.on(t).audit().Erase(e, &m.state.Budget)
	}
	erasureStages = []erasureStage{
		{step: (*Machine).eraseFromRules},
		{step: (*Machine).endHoldings},
		{step: (*Machine).eraseFromKeys},
		{step: (*Machine).awaitReview},
		{step: (*Machine).eraseFromLists, aged: true},
		{step: log, scans: true},
		{step: ofPart(change.alerts, (*alerts.Txn).EraseAlerts), aged: true},
		{step: ofPart(change.alerts, (*alerts.Txn).EraseFingerprints), aged: true},
		{step: log, scans: true}, // now that all of their machines are known
		{step: (*Machine).eraseCauses, scans: true, aged: true},
		{step: ofPart(change.delivery, (*delivery.Txn).EraseEvents), scans: true, aged: true},
		{step: ofPart(change.delivery, (*delivery.Txn).EraseMails), scans: true},
		{step: ofPart(change.delivery, (*delivery.Txn).EraseDeadMails), scans: true, aged: true},
	}
}

// stageDeliveries is the first stage whose positions are numbers of the group's outbox.
const stageDeliveries = 10

func ofPart[T any](begin func(change) T, step func(T, *license.Erasure, *int) (bool, error)) func(*Machine, *tenant, *license.Erasure) (bool, error) {
	return func(m *Machine, t *tenant, e *license.Erasure) (bool, error) {
		return step(begin(m.on(t)), e, &m.state.Budget)
	}
}

func refusedErasure(code core.Code, detail string) *license.ErasureResult {
	return &license.ErasureResult{Code: code, Detail: detail}
}

// shownErasure returns a copy without the names.
func shownErasure(e *license.Erasure) license.Erasure {
	shown := *e
	shown.Person, shown.Borrowed = license.Person{}, slices.Clone(e.Borrowed)
	return shown
}

// plainNames returns the texts that are not empty as a Person has them.
func plainNames(texts []string) (plain []string) {
	for _, text := range texts {
		if text = core.PlainName(text); text != "" {
			plain = append(plain, text)
		}
	}
	slices.Sort(plain)
	return slices.Compact(plain)
}

// person adds a user's id, other addresses and display name to what a request says of somebody.
func (t *tenant) person(p *license.Person) license.Person {
	names := plainNames(t.users.NamesOf(t.users.WithID(plainNames(p.Names))))
	return license.Person{Names: names, Hostnames: plainNames(p.Hostnames), Called: plainNames(t.users.Called(names)), Periods: t.users.PeriodsOf(names)}
}

// erased reports whether an erasure that is remembered has a name, and no user has it again.
func (t *tenant) erased(name string) bool {
	return t.users.Called([]string{name}) == nil && slices.ContainsFunc(t.erasures, func(e *license.Erasure) bool {
		return e.Person.Named(name) || slices.Contains(e.Digests.Names, core.NameDigest(e.Salt[:], name))
	})
}

func (q *question) person(ask *license.Person) (result *license.PersonResult, err error) {
	result = &license.PersonResult{}
	result.Code, err = q.read(func(v view) error {
		names := plainNames(ask.Names)
		for i, name := range names {
			if v.tenant.erased(name) { // whoever checks an erasure by an export must not undo it
				names[i] = license.Erased
			}
		}
		result.Person, result.Recorded = v.tenant.person(ask), plainNames(names)
		return nil
	})
	return result, err
}

func (m *Machine) applyErase(t *tenant, p *license.Erase) (*license.ErasureResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActDeleteTenant) // it destroys records too
	who := t.person(&license.Person{Names: t.users.WithRemovedHolders(p.Person.Names), Hostnames: p.Person.Hostnames})
	same := slices.IndexFunc(t.erasures, func(e *license.Erasure) bool { return e.Number > 0 && e.Salt == p.Salt })
	switch {
	case code != core.OK:
		return refusedErasure(code, ""), nil
	case same >= 0:
		return &license.ErasureResult{Erasure: shownErasure(t.erasures[same])}, nil
	case len(who.Names) == 0:
		return refusedErasure(core.InvalidField, core.WhyMissing.In("names")), nil
	case max(len(p.Person.Names), len(p.Person.Hostnames)) > core.MaxPersonNames:
		return refusedErasure(core.InvalidField, core.WhyTooMany.In("names", core.MaxPersonNames)), nil
	case m.on(t).Stale(&p.By):
		return refusedErasure(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	case t.users.FindsNobody(who.Names):
		return refusedErasure(core.InvalidField, core.WhyErasesNobody.In("names")), nil
	case slices.ContainsFunc(who.Names, t.users.Owns):
		return refusedErasure(core.InvalidField, core.WhyErasesOwner.In("names")), nil
	case len(t.erasures) >= core.MaxErasures:
		return refusedErasure(core.InvalidField, core.WhyTooMany.In("erasures", core.MaxErasures)), nil
	}
	if product := t.Rules.Restricting(&who); product != "" && !p.LiftRules {
		return refusedErasure(core.InvalidField, core.WhyErasureLifts.In("lift_rules", product)), nil
	}
	e := &license.Erasure{Number: m.state.NextNumber(&t.Tenant), Person: who, Salt: p.Salt, StartedMillis: m.state.Now, DueMillis: m.state.Now}
	t.erasures = append(t.erasures, e)
	m.on(t).Audit(&license.Audit{Action: actionErase, Result: audit.Success, Actor: actor, Address: p.By.Address})
	m.keepErasure(t, e)
	return &license.ErasureResult{Erasure: shownErasure(e)}, nil
}

func (m *Machine) keepErasure(t *tenant, e *license.Erasure) {
	m.put(layout.Key48(nil, layout.PrefixErasure, t.Number, e.Number), e)
	m.state.timeErasures(t)
}

// nextErasure returns the one that is due first, or nil.
func (t *tenant) nextErasure() *license.Erasure {
	if len(t.erasures) == 0 {
		return nil
	}
	return slices.MinFunc(t.erasures, func(a, b *license.Erasure) int { return cmp.Compare(a.DueMillis, b.DueMillis) })
}

func (s *state) timeErasures(t *tenant) {
	if e := t.nextErasure(); e != nil {
		s.erasures.Set(timers.ID{Tenant: t.Number}, e.DueMillis)
	} else {
		s.erasures.Set(timers.ID{Tenant: t.Number}, calendar.Never)
	}
}

// eraseSome takes a step of the erasure that is due first, if one is.
func (m *Machine) eraseSome() error {
	s := m.state
	if s.erasures.Next() > s.Now {
		return nil
	}
	t := s.byNumber[s.erasures.First().Tenant-1]
	e := t.nextErasure()
	m.state.Budget, e.DueMillis = erasureEffort, s.Now+1
	switch {
	case e.DoneMillis != 0:
		m.ageErasure(t, e)
		return nil
	case e.Number == 0 && t.audit.State().OwnDays == 0:
		e.Stage, e.At, e.AtMillis, e.Days, e.DueMillis = 0, 0, 0, 0, calendar.Never
	case int(e.Stage) < len(erasureStages):
		if err := m.runStages(t, e); err != nil {
			return err
		}
	case t.borrowedBy(e):
		e.DueMillis = s.Now + borrowedPause
	default:
		e.Stage, e.Borrowed, e.Reached = stageReview, nil, t.audit.Len()
	}
	m.keepErasure(t, e)
	return nil
}

func (m *Machine) runStages(t *tenant, e *license.Erasure) error {
	if e.Epoch != t.epoch && e.Stage >= stageDeliveries {
		e.Stage, e.At, e.AtMillis = stageDeliveries, 0, 0
	}
	if e.Epoch = t.epoch; e.Number == 0 && e.Stage == 0 {
		days := max(e.Days, t.audit.State().OwnDays) // a shorter retention has its day of grace
		e.BeforeMillis = max(e.BeforeMillis, (m.state.Now/calendar.Day-days)*calendar.Day)
	}
	for ; int(e.Stage) < len(erasureStages); e.Stage, e.At, e.AtMillis = e.Stage+1, 0, 0 {
		stage := &erasureStages[e.Stage]
		if e.Number == 0 && !stage.aged {
			continue
		}
		if m.state.Budget <= seats.ScanCost {
			return nil
		}
		if stage.scans {
			m.state.Budget -= seats.ScanCost
		}
		if done, err := stage.step(m, t, e); !done || err != nil {
			return err
		}
	}
	m.store.Scrub()
	if now := m.state.Now; e.Number == 0 {
		e.Stage, e.DueMillis = 0, (now/calendar.Day+1)*calendar.Day
	} else {
		m.endErasure(t, e)
	}
	return nil
}

// endErasure follows an erasure's last stage.
func (m *Machine) endErasure(t *tenant, e *license.Erasure) {
	now := m.state.Now
	m.on(t).Audit(&license.Audit{Action: actionErased, Result: audit.Success, Actor: audit.ActorPlatform, Count: e.Records})
	e.Digests, e.Through, e.ErasedMillis = e.Person.Digests(e.Salt), t.audit.Len(), now
	if len(e.Borrowed) == 0 {
		e.Person, e.DoneMillis, e.DueMillis = license.Person{}, now, now+leftoverMillis
	}
}

// ageErasure has the disks scrubbed of what has ended since an erasure, and later forgets it.
func (m *Machine) ageErasure(t *tenant, e *license.Erasure) {
	m.store.Scrub()
	if e.DueMillis = e.DoneMillis + core.ErasureMemory.Milliseconds(); e.DueMillis > m.state.Now {
		m.keepErasure(t, e)
		return
	}
	m.store.Delete(layout.Key48(nil, layout.PrefixErasure, t.Number, e.Number))
	t.erasures = slices.DeleteFunc(t.erasures, func(other *license.Erasure) bool { return other == e })
	kept := m.beginRetention(t)
	kept.Through = max(kept.Through, e.Through)
	m.keepErasure(t, kept)
}

// awaitReview waits until nothing that the person has done is still to become an alert, a fingerprint or a credit.
func (m *Machine) awaitReview(t *tenant, e *license.Erasure) (bool, error) {
	waits := t.isCustomer() && t.alerts.Reviewed() < e.Reached
	for b := range t.Backlogs() {
		waits = waits || e.Person.Is(b.User, b.Hostname, "")
	}
	if waits {
		e.DueMillis = m.state.Now + reviewPause
	}
	return !waits, nil
}

// retention returns the erasure with the number 0, or nil.
func (t *tenant) retention() *license.Erasure {
	if len(t.erasures) == 0 || t.erasures[0].Number != 0 {
		return nil
	}
	return t.erasures[0]
}

// beginRetention is retention, and makes one that rests if there is none. The caller stores it.
func (m *Machine) beginRetention(t *tenant) *license.Erasure {
	if t.retention() == nil {
		t.erasures = slices.Insert(t.erasures, 0, &license.Erasure{StartedMillis: m.state.Now, DueMillis: calendar.Never})
	}
	return t.retention()
}

// retainNames has the names in a tenant's other records follow the retention that its audit log has now.
func (m *Machine) retainNames(t *tenant) {
	if e, days := m.beginRetention(t), t.audit.State().OwnDays; e.Days != days {
		e.Days, e.DueMillis, e.Stage, e.At, e.AtMillis = days, m.state.Now, 0, 0, 0
		m.keepErasure(t, e)
	}
}

// erasedThrough returns the audit record of a tenant's latest erasure, or 0.
func (t *tenant) erasedThrough() (through uint64) {
	for _, e := range t.erasures {
		through = max(through, e.Through)
	}
	return through
}

// namesFrom returns since when, in Unix ms, retention has left a tenant's names.
func (t *tenant) namesFrom() int64 {
	if e := t.retention(); e != nil {
		return e.BeforeMillis
	}
	return 0
}

func (l *loader) erasure(key, value []byte) error {
	e := &license.Erasure{}
	t, _, err := l.numbered(key, value, e)
	if err != nil || e.Number != binary.BigEndian.Uint64(key[5:]) || int(e.Stage) > len(erasureStages) {
		return cmp.Or(err, seats.ErrRecord)
	}
	t.erasures = append(t.erasures, e)
	return nil
}

// erasures answers QueryErasures. The cursor is the last number seen.
func (q *question) erasures(ask *license.ListErasures) (page *license.ErasurePage, err error) {
	before, ok := txn.ParseCursor(ask.Cursor)
	if page = (&license.ErasurePage{Code: core.InvalidField}); !ok {
		return page, nil
	}
	page.Code, err = q.read(func(v view) error {
		if e := v.tenant.retention(); e != nil {
			page.Forgotten = e.Through
		}
		for _, e := range slices.Backward(v.tenant.erasures) {
			if e.Number == 0 || before > 0 && e.Number >= before {
				continue
			}
			if n := len(page.Items); n == txn.PageSize(ask.Limit) {
				page.Next = strconv.FormatUint(page.Items[n-1].Number, 10)
				break
			}
			page.Items = append(page.Items, shownErasure(e))
		}
		return nil
	})
	return page, err
}
