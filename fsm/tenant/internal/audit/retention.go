package audit

import (
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Records are deleted at the end of the plan's retention, by periods, or of the tenant's own, by days.

func init() {
	txn.Handle(&Part, license.OpRetention, (*Txn).applyRetention)
	txn.Answer(&Part, license.QueryRetention, queryRetention)
}

// auditPeriod is the time between two marks.
const auditPeriod = 30 * calendar.Day

// trim removes the records that are too old for the plan. A tenant that chooses a smaller plan
// begins with its first mark then, so nothing goes before that plan's days are over.
func (s *State) trim(store *fsm.Store, tenant uint32, now int64) {
	if n := len(s.Marks); s.Days == 0 || n > 0 && s.Marks[n-1].AtMillis/auditPeriod == now/auditPeriod {
		return
	}
	s.Marks, s.Bytes = append(s.Marks, Mark{now, s.Sequence, s.Head}), 0
	old := 0
	for s.Marks[old].AtMillis <= now-s.Days*calendar.Day {
		old++
	}
	if old > 0 {
		from := s.Marks[old-1]
		s.Marks = slices.Clone(s.Marks[old:])
		s.cut(store, tenant, from)
	}
}

// cut deletes the records before a mark, which is between two runs.
func (s *State) cut(store *fsm.Store, tenant uint32, from Mark) {
	if from.Sequence < s.From.Sequence { // the tenant's own retention is shorter
		return
	}
	s.From = from
	for _, r := range s.Deleted(tenant, store.Format()) {
		store.DeleteRange(r[0], r[1])
	}
}

// Deleted returns the ranges of keys before the log's beginning.
func (s *State) Deleted(tenant uint32, f fsm.Format) (ranges [][2][]byte) {
	for _, prefix := range prefixes {
		ranges = append(ranges, [2][]byte{runKey(nil, prefix, tenant, 0, 0), runKey(nil, prefix, tenant, s.From.AtMillis, s.From.Sequence+1)})
	}
	if f < runsFormat {
		return ranges[:1]
	}
	return ranges
}

// Retain sets for how long records are kept, after a change of the plan.
func (l *Log) Retain(plan core.Plan, f fsm.Format) {
	if terms, known := plan.Terms(); known && f > fsm.FirstFormat {
		l.state.Days, l.state.Marks = terms.AuditDays, nil
	}
}

// applyRetention sets the tenant's own retention. It deletes nothing for a day, in which a mistake can be corrected.
func (t *Txn) applyRetention(p *license.SetRetention) (*license.Retention, error) {
	actor, code := t.Authorize(&p.By, core.ActDeleteTenant) // it destroys records too
	switch s := &t.Log.state; {
	case code != core.OK:
		return &license.Retention{Code: code}, nil
	case p.Days != 0 && (p.Days < core.MinRetentionDays || p.Days > core.MaxRetentionDays):
		return &license.Retention{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("days", core.MinRetentionDays, core.MaxRetentionDays)}, nil
	case p.Days != s.OwnDays:
		if s.OwnDays, s.DueMillis = p.Days, 0; p.Days > 0 {
			s.DueMillis = t.Now + calendar.Day
		}
		t.DueChanged()
		t.Audit(&license.Audit{Action: ActionRetention + " " + strconv.FormatInt(p.Days, 10), Result: Success, Actor: actor, Address: p.By.Address})
	}
	return t.Log.retention(), nil
}

func (l *Log) retention() *license.Retention {
	s := &l.state
	return &license.Retention{Days: s.OwnDays, PlanDays: s.Days, Deleted: int64(s.From.Sequence), DueMillis: s.DueMillis}
}

func queryRetention(read txn.Reader[View], _ *fsm.Nothing) (*license.Retention, error) {
	shown := &license.Retention{}
	code, err := read(func(v View) error { shown = v.Log.retention(); return nil })
	shown.Code = code
	return shown, err
}

// Expire deletes the days that are older than the tenant's own retention. It is called at State.DueMillis, between two blocks.
func (t *Txn) Expire() error {
	s, today := &t.Log.state, t.Now/calendar.Day
	from, oldest := Mark{(today - s.OwnDays) * calendar.Day, s.Sequence, s.Head}, today
	runs, err := View{t.View, t.Log}.runs(position{millis: from.AtMillis}, lastPosition, false)
	if err != nil {
		return err
	}
	var damaged error
	for value := range runs.all() {
		var run auditlog.Run
		run, damaged = auditlog.ParseRun(value)
		from.Sequence, from.Head, oldest = run.Before.Records, run.Before.Hash, run.Millis/calendar.Day
		break
	}
	if err := runs.Close(); err != nil {
		return err
	}
	if damaged == nil && from.Sequence > s.From.Sequence { // else verifying shows what is wrong
		s.cut(t.Store, t.Number, from)
	}
	s.DueMillis = max(today+1, oldest+s.OwnDays+1) * calendar.Day
	t.DueChanged()
	return nil
}
