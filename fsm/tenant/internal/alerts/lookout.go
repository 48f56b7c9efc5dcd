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
	latest   int64                         // the later of the machine's clock and the asker's
	checked  *sourceSet                    // as of the first look: the facts may be forgotten between two
	err      error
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
	return &lookout{findings: log, latest: ask.NowMillis, known: make(map[string]bool), usual: make(map[source]bool), changed: make(map[core.KeyID]*license.Habit)}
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
			o.raise(core.AlertLockOut, a.User, a)
		case success:
			o.request(a)
		}
	}
	return o.err
}

// finish adds the habits to the findings, in a defined order.
func (o *lookout) finish() {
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
	h := o.habit(a.KeyID)
	if h == nil {
		return
	}
	if h.FirstMillis == 0 {
		h.FirstMillis = a.AtMillis
	}
	if news := o.news(a, true); news != 0 && taught(h, a.AtMillis) {
		o.raise(core.AlertNewSource, string(a.KeyID), a).addNews(news)
	}
	o.countCheckout(h, a)
	if o.Rules().Alerts.OffHours(a.AtMillis) {
		o.raise(core.AlertOffHours, string(a.KeyID), a)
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
		if alert := o.raise(core.AlertUnusualRate, string(a.KeyID), a); alert != nil {
			alert.Value, alert.Usual = h.Count, h.Usual
		}
	}
}

// overage alerts once a month for each mark that a license's overage seats reach.
func (o *lookout) overage(a *license.Audit) {
	month, percent := calendar.Month(o.Now), o.OverageMark(a.LicenseID)
	if percent == 0 || !o.learn(fmt.Sprintf("overage\x00%s\x00%d\x00%d", a.LicenseID, month, percent)) {
		return
	}
	if alert := o.raise(core.AlertOverage, fmt.Sprintf("%s %s %d", a.LicenseID, calendar.FormatMonth(month), percent), a); alert != nil {
		alert.Value = percent
	}
}

// refused alerts if the program found no seat, or was kept away from a place that is new to its key.
func (o *lookout) refused(a *license.Audit) {
	switch code := core.Code(a.Result); {
	case code.NoSeat():
		o.raise(core.AlertSeatsRefused, string(a.LicenseID), a)
	case code == core.FingerprintBlocked || code == core.HostnameNotAllowed || code == core.IPNotAllowed:
		if h := o.habit(a.KeyID); h != nil && taught(h, a.AtMillis) {
			if news := o.news(a, false); news != 0 {
				o.raise(core.AlertNewSource, string(a.KeyID), a).addNews(news)
			}
		}
	}
}

// news returns what is new to the key about a checkout, and learns it if wanted. New fingerprints are
// usual while the tenant learns them.
func (o *lookout) news(a *license.Audit, learn bool) (news license.News) {
	from := source{a.KeyID, a.Address, a.Hostname, a.Fingerprint}
	if o.usual[from] {
		return 0
	}
	o.usual[from] = learn
	if o.checked.has(from) {
		return 0
	}
	stored := true
	for _, of := range [...]struct {
		news  license.News
		value string
	}{{license.NewAddress, a.Address}, {license.NewHostname, a.Hostname}, {license.NewFingerprint, a.Fingerprint}} {
		fact := fmt.Sprintf("key\x00%s\x00%d\x00%s", a.KeyID, of.news, of.value)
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

// loggedIn alerts if a user logs in from a new address, unless it is the user's first.
func (o *lookout) loggedIn(a *license.Audit) {
	first := o.learn("user\x00" + a.User)
	if o.learn("user\x00"+a.User+"\x00"+a.Address) && !first {
		o.raise(core.AlertNewLogin, a.User, a)
	}
}

// raise adds an alert to the findings, or counts it if it is among them. It returns nil if the tenant
// doesn't want it, or if the record is too old to alert anybody.
func (o *lookout) raise(rule core.AlertRule, subject string, a *license.Audit) *found {
	rules := &o.Rules().Alerts
	if !rules.Wants(rule) || a.AtMillis < o.latest-recentMillis {
		return nil
	}
	at := slices.IndexFunc(o.findings.Alerts, func(f license.Alert) bool { return f.Rule == rule && f.Subject == subject })
	if at < 0 {
		at = len(o.findings.Alerts)
		o.findings.Alerts = append(o.findings.Alerts, license.Alert{Rule: rule, Subject: subject, FirstMillis: a.AtMillis, QuietMillis: rules.QuietUntil(o.latest)})
	}
	f := &o.findings.Alerts[at]
	f.Count++
	f.LastMillis = max(f.LastMillis, a.AtMillis)
	f.KeyID, f.LicenseID, f.ProductID, f.User = a.KeyID, a.LicenseID, a.ProductID, a.User
	f.Hostname, f.Address, f.Fingerprint = a.Hostname, a.Address, a.Fingerprint
	return (*found)(f)
}

// found is an alert among the findings; nil: none was raised.
type found license.Alert

func (f *found) addNews(news license.News) {
	if f != nil {
		f.News |= news
	}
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
