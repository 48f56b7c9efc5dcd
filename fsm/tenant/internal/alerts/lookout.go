package alerts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lookout finds in new audit records what is unusual, and what is to be remembered so that it is usual
// from then on. It is part of a query: what it finds takes effect by the review's command.
type lookout struct {
	View
	findings *license.ReviewedLog
	known    map[string]bool               // facts looked up or found, and whether they are known by now
	learned  map[string]bool               // those of them that are among the findings
	usual    map[source]bool               // where granted checkouts came from: nothing is new about the next ones
	changed  map[core.KeyID]*license.Habit // the habits of the keys seen so far
	wanted   map[core.LeaseID]bool         // those that were asked back; nil: not looked up yet
	raised   []*license.Alert              // that were found, in order
	eased    map[core.ProductID]bool       // products with seats that came free, or were added, after the last refusal
	latest   int64                         // the later of the machine's clock and the asker's
	checked  *sourceSet                    // as of the first look: the facts may be forgotten between two
	err      error

	// The records of a batch differ in little more than their users, and what they share is looked at once.
	last struct {
		from  source         // of the last grant
		habit *license.Habit // of its key
		eased core.LicenseID // whose product was last added to eased, and is still there
	}
}

// source is what a checkout says of where it comes from.
type source struct {
	key                            core.KeyID
	address, hostname, fingerprint string
}

const (
	// recordsPerLook is how many records are looked at each time the lock is held, as each may need
	// some reads from disk.
	recordsPerLook = 32
	// learningMillis is how long a key teaches what is usual for it, from its first checkout on.
	learningMillis = int64(core.AlertLearning / time.Millisecond)
	// recentMillis is how old a record may be to alert anybody: older ones only teach.
	recentMillis = int64(core.AlertRecent / time.Millisecond)
)

func newLookout(log *license.ReviewedLog, ask *license.ListUnreviewed) *lookout {
	return &lookout{
		findings: log, latest: ask.NowMillis, known: make(map[string]bool), usual: make(map[source]bool), changed: make(map[core.KeyID]*license.Habit),
		eased: make(map[core.ProductID]bool),
	}
}

// lookAt looks at some records. The machine is locked for reading.
func (o *lookout) lookAt(v View, records []license.Audit) error {
	if o.State == nil {
		o.checked = v.sources
	}
	o.View, o.latest = v, max(o.latest, v.Now)
	for i := range records {
		a := &records[i]
		switch success := a.Result == audit.Success; {
		case a.Action == audit.ActionCheckout && success:
			o.granted(a)
		case a.Action == audit.ActionCheckout:
			o.refused(a)
		case success && (a.Action == audit.ActionLogin || a.Action == audit.ActionSSOLogin || a.Action == audit.ActionPasskeyLogin):
			o.loggedIn(a)
		case a.Action == audit.ActionLockOut:
			o.raise(about(core.AlertLockOut, a.User, a))
		case success:
			o.request(a)
			o.ease(a)
		}
	}
	return o.err
}

// full reports whether the review has found enough for one command.
func (o *lookout) full() bool {
	return o.findings.Size()+len(o.changed)+len(o.raised)*license.AlertSize >= license.MaxFindings
}

// finish adds the alerts and the habits to the findings, in a defined order.
func (o *lookout) finish() {
	for _, a := range o.raised {
		o.findings.Alerts = append(o.findings.Alerts, *a)
	}
	for _, h := range o.changed {
		o.findings.Habits = append(o.findings.Habits, *h)
	}
	slices.SortFunc(o.findings.Habits, func(a, b license.Habit) int { return cmp.Compare(a.KeyID, b.KeyID) })
}

// habit returns the habit of a key as of the records looked at so far, or nil if the key is gone.
func (o *lookout) habit(id core.KeyID) *license.Habit {
	h := o.changed[id]
	if k, number := o.Key(id); h == nil && k != nil {
		now := o.habits[number]
		now.KeyID = id
		h = &now
		o.changed[id] = h
	}
	return h
}

func taught(h *license.Habit, at int64) bool {
	return h.FirstMillis != 0 && at >= h.FirstMillis+learningMillis
}

func (o *lookout) granted(a *license.Audit) {
	h := o.last.habit
	if from := (source{a.KeyID, a.Address, a.Hostname, a.Fingerprint}); h == nil || from != o.last.from {
		if h = o.habit(a.KeyID); h == nil {
			return
		}
		h.FirstMillis, o.last.from, o.last.habit = cmp.Or(h.FirstMillis, a.AtMillis), from, h
		if news := o.news(a, 0); taught(h, a.AtMillis) {
			o.newSource(a, news)
		}
	}
	o.countCheckout(h, a)
	if o.Rules().Alerts.OffHours(a.AtMillis) {
		o.raise(about(core.AlertOffHours, string(a.KeyID), a))
	}
	if a.OverageCount > 0 {
		o.overage(a)
	}
}

// countCheckout counts a checkout, and alerts if the hour has far more than any before.
func (o *lookout) countCheckout(h *license.Habit, a *license.Audit) {
	if hour := a.AtMillis / calendar.Hour; hour != h.Hour {
		h.Usual = max(h.Usual-h.Usual/256, h.Count)
		h.Hour, h.Count = hour, 0
	}
	h.Count++
	if h.Count == max(core.UnusualFactor*h.Usual, core.MinUnusualRate)+1 && taught(h, a.AtMillis) {
		f := o.aboutKey(core.AlertUnusualRate, a)
		f.Value, f.Usual = h.Count, h.Usual
		o.raise(f)
	}
}

// keptOut says what is wrong with the source of a checkout that is refused with a code.
var keptOut = map[core.Code]license.News{
	core.IPNotAllowed: license.NewAddress, core.HostnameNotAllowed: license.NewHostname, core.FingerprintBlocked: license.NewFingerprint,
}

// refused alerts if the program found no seat, or was kept away from a place that is new to its key.
func (o *lookout) refused(a *license.Audit) {
	switch code := core.Code(a.Result); {
	case code.NoSeat():
		o.short(about(core.AlertSeatsRefused, "", a))
	case keptOut[code] != 0:
		if h := o.habit(a.KeyID); h != nil && taught(h, a.AtMillis) {
			o.newSource(a, o.news(a, keptOut[code]))
		}
	}
}

func (o *lookout) newSource(a *license.Audit, news license.News) {
	if news != 0 {
		f := o.aboutKey(core.AlertNewSource, a)
		f.News = news
		o.raise(f)
	}
}

// sourceOf returns where a checkout comes from, without what changes about the key's machines anyway. That
// isn't remembered either, unless the checkout was refused for it. Private addresses come and go with every pod
// and desk, so their network stands for them.
func (o *lookout) sourceOf(a *license.Audit, refused license.News) source {
	from := source{a.KeyID, a.Address, a.Hostname, a.Fingerprint}
	var changing license.News
	if k, _ := o.Key(a.KeyID); k != nil {
		changing = k.Changing() &^ refused
	}
	if changing&license.NewAddress != 0 {
		from.address = ""
	} else if network, private := networkOf(a.Address); private && refused != license.NewAddress && o.Format() >= 3 {
		from.address = network.String()
	}
	if changing&license.NewHostname != 0 {
		from.hostname = ""
	}
	return from
}

// news returns what is new to the key about a checkout, and learns it unless the checkout was refused for
// some of it. New fingerprints are usual while the tenant learns them.
func (o *lookout) news(a *license.Audit, refused license.News) (news license.News) {
	from, learn := o.sourceOf(a, refused), refused == 0
	if o.usual[from] {
		return 0
	}
	o.usual[from] = learn
	if o.checked.has(from) {
		return 0
	}
	if from.address != "" && from.address != a.Address && o.isKnown(keyFact(a.KeyID, license.NewAddress, a.Address)) {
		o.learn(keyFact(a.KeyID, license.NewAddress, from.address)) // format 2 has learned the address, and not its network
	}
	stored := true
	for _, of := range [...]struct {
		news  license.News
		value string
	}{{license.NewAddress, from.address}, {license.NewHostname, from.hostname}, {license.NewFingerprint, from.fingerprint}} {
		fact := keyFact(a.KeyID, of.news, of.value)
		if of.value == "" || o.isKnown(fact) {
			stored = stored && !o.learned[fact]
			continue
		}
		stored = false
		if learn {
			o.learn(fact)
		}
		if of.news != license.NewFingerprint || !o.learnsFingerprints() {
			news |= of.news
		}
	}
	if stored {
		o.checked.add(from)
	}
	return news
}

func keyFact(key core.KeyID, of license.News, value string) string {
	return fmt.Sprintf("key\x00%s\x00%d\x00%s", key, of, value)
}

// loggedIn alerts if a user logs in from a new address, unless it is the user's first.
func (o *lookout) loggedIn(a *license.Audit) {
	first := o.learn("user\x00" + a.User)
	if o.learn("user\x00"+a.User+"\x00"+a.Address) && !first {
		o.raise(about(core.AlertNewLogin, a.User, a))
	}
}

// about returns an alert with the facts of a record.
func about(rule core.AlertRule, subject string, a *license.Audit) *license.Alert {
	return &license.Alert{
		Rule: rule, Subject: subject, Count: 1, FirstMillis: a.AtMillis, LastMillis: a.AtMillis, KeyID: a.KeyID, LicenseID: a.LicenseID,
		ProductID: a.ProductID, User: a.User, Hostname: a.Hostname, Address: a.Address, Fingerprint: a.Fingerprint,
	}
}

// aboutKey is about for the key of a checkout.
func (o *lookout) aboutKey(rule core.AlertRule, a *license.Audit) *license.Alert {
	f := about(rule, string(a.KeyID), a)
	k, _ := o.Key(a.KeyID)
	f.Fleet = o.Format() >= 3 && k != nil && k.Changing()&license.NewHostname != 0
	return f
}

// raise adds an alert to the findings, or to the one of its cause among them. It reports false if the tenant
// doesn't want it, or if it is too old to alert anybody.
func (o *lookout) raise(f *license.Alert) bool {
	rules := &o.Rules().Alerts
	if !rules.Wants(f.Rule) || f.LastMillis < o.latest-recentMillis {
		return false
	}
	// Format 2 can't tell a fleet's key from a workstation's, so each key has its own.
	if same := sameCause(o.raised, f); same != nil && (o.Format() >= 3 || !f.Rule.OfKey() || same.KeyID == f.KeyID) {
		absorb(same, f)
		return true
	}
	f.QuietMillis = rules.QuietUntil(o.latest)
	o.raised = append(o.raised, f)
	return true
}

// learn adds a fact to the findings, and reports whether it wasn't known.
func (o *lookout) learn(fact string) bool {
	if o.isKnown(fact) {
		return false
	}
	if o.known[fact] = true; o.learned == nil {
		o.learned = make(map[string]bool)
	}
	o.learned[fact] = true
	o.findings.Facts = append(o.findings.Facts, fact)
	return true
}

func (o *lookout) isKnown(fact string) bool {
	known, looked := o.known[fact]
	if !looked {
		var err error
		known, err = o.knows(fact)
		o.known[fact], o.err = known, errors.Join(o.err, err)
	}
	return known
}
