package tenant

import (
	"slices"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleGroup(license.OpReview, (*Machine).applyReview)
	answer(license.QueryUnreviewed, (*question).unreviewed)
}

var reviewBack = core.ReviewBack.Milliseconds()

// maxFindings ends a review early, so that its command stays small.
const maxFindings = 2000

// reviewRooms are for the records of a review. Growing a new list takes longer than decoding them.
var reviewRooms = sync.Pool{New: func() any { return new([]license.Audit) }}

// noteUnreviewed notes that a tenant's log has new records, so that the query need not look at every
// tenant. The list is not part of the state. Vendors' accounts are not reviewed.
func (s *state) noteUnreviewed(t *tenant) {
	if !t.unreviewed && t.isCustomer() {
		t.unreviewed = true
		s.unreviewed = append(s.unreviewed, t)
	}
}

// unreviewed answers QueryUnreviewed.
func (q *question) unreviewed(ask *license.ListUnreviewed) (*license.Review, error) {
	m, review := q.m, &license.Review{}
	var names []core.TenantID
	m.reading(func() {
		waiting := m.state.unreviewed
		names = make([]core.TenantID, min(len(waiting), pageSize(ask.Tenants)))
		for i := range names {
			names[i] = waiting[i].name
		}
		if review.More = len(names) < len(waiting); ask.Only != "" {
			names, review.More = []core.TenantID{ask.Only}, false
		}
	})
	found := 0
	if ask.Ends {
		return q.endings(ask)
	}
	for _, name := range names {
		if found > maxFindings {
			review.More = true
			break
		}
		log, more, err := q.review(name, ask)
		if err != nil {
			return nil, err
		}
		review.More = review.More || more
		if log.Through > 0 {
			review.Logs = append(review.Logs, log)
			found += len(log.Fingerprints) + len(log.Facts)
		}
	}
	return review, nil
}

// review reads what is new in a tenant's log, and returns what there is to remember of it. Through is 0
// if nothing is new.
func (q *question) review(name core.TenantID, ask *license.ListUnreviewed) (log license.ReviewedLog, more bool, err error) {
	m, list := q.m, &license.ListAudit{Limit: ask.Records}
	var scan *fsm.Scan
	m.reading(func() {
		t := m.state.tenants[name]
		if !m.closed && t != nil && t.reviewed.Sequence < t.audit.sequence {
			log = license.ReviewedLog{TenantID: name, After: t.reviewed.Sequence, Through: t.audit.sequence, ThroughMillis: m.state.clock}
			scan, err = scanAudit(list, view{m.state, t, m.store}, max(t.reviewed.Millis, m.state.clock-reviewBack), 0)
		}
	})
	if scan == nil || err != nil {
		return log, false, err
	}
	room, _ := reviewRooms.Get().(*[]license.Audit) // the pool holds nothing else
	page, err := auditPage(list, scan, log.After, *room)
	defer func() {
		clear(page.Items)
		*room = page.Items[:0]
		reviewRooms.Put(room)
	}()
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return log, false, err
	}
	if more = page.Next != ""; more {
		last := &page.Items[len(page.Items)-1]
		log.Through, log.ThroughMillis = last.Sequence, last.AtMillis
	}
	look := newLookout(&log, ask)
	for records := range slices.Chunk(page.Items, recordsPerLook) {
		m.reading(func() {
			if t := m.state.tenants[name]; t != nil && !m.closed {
				t.reviewFingerprints(&log, records)
				err = look.lookAt(view{m.state, t, m.store}, records)
			}
		})
		if err != nil {
			return log, false, err
		}
	}
	look.finish()
	return log, more, nil
}

// applyReview stores a review, except for logs that were reviewed differently in the meantime.
func (m *Machine) applyReview(r *license.Review) (*license.Ack, error) {
	s := m.state
	var behind []*tenant
	for i := range r.Logs {
		log := &r.Logs[i]
		t := s.tenants[log.TenantID]
		if t != nil && t.reviewed.Salt == ([16]byte{}) {
			t.reviewed.Salt = r.Salt
		}
		if t != nil && log.Timed {
			if err := m.applyTimed(t, log); err != nil {
				return nil, err
			}
			continue
		}
		if t == nil || log.After != t.reviewed.Sequence || log.Through <= log.After || log.Through > t.audit.sequence {
			continue
		}
		t.reviewed.Sequence, t.reviewed.Millis = log.Through, max(t.reviewed.Millis, log.ThroughMillis)
		for j := range log.Fingerprints {
			m.learnFingerprint(t, &log.Fingerprints[j])
		}
		m.applyFindings(t, log)
		if t.unreviewed = false; t.reviewed.Sequence < t.audit.sequence {
			behind = append(behind, t)
		}
	}
	s.unreviewed = slices.DeleteFunc(s.unreviewed, func(t *tenant) bool { return !t.unreviewed })
	for _, t := range behind { // after those that have waited longer
		s.noteUnreviewed(t)
	}
	return m.acked(core.OK, ""), nil
}

// applyFindings stores what a lookout has found. Alerts are raised last, as they are news to the log.
func (m *Machine) applyFindings(t *tenant, log *license.ReviewedLog) {
	for i := range log.Habits {
		if k := t.keyByID[log.Habits[i].KeyID]; k != nil {
			k.habit = log.Habits[i]
			m.put(key44(nil, prefixHabit, t.number, k.number), &k.habit)
		}
	}
	if len(log.Facts) > 0 {
		m.learnFacts(t, log.Facts)
	}
	m.put(key4(prefixReviewed, t.number), &t.reviewed)
	for i := range log.Alerts {
		m.raise(t, &log.Alerts[i])
	}
}

// applyTimed stores findings that are not from the log, unless another leader has stored them.
func (m *Machine) applyTimed(t *tenant, log *license.ReviewedLog) error {
	if len(log.Facts) == 0 {
		return nil
	}
	known, err := knows(m.store, t, log.Facts[0])
	if err != nil || known {
		return err
	}
	m.applyFindings(t, log)
	return nil
}

func (l *loader) reviewed(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 5)
	if err != nil {
		return err
	}
	return decode(&t.reviewed, value)
}
