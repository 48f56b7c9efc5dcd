package tenant

import (
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// endingDays are how many days before its end a license is announced, the fewest first.
var endingDays = [...]int64{7, 30}

// endings finds the licenses that are about to end and weren't announced yet. It looks through all
// licenses of the group, some at a time.
func (q *question) endings(ask *license.ListUnreviewed) (*license.Review, error) {
	m, review := q.m, &license.Review{}
	for number := 0; len(review.Logs) < maxFindings; number++ {
		m.mu.RLock()
		over := m.closed || number >= len(m.state.byNumber)
		var t *tenant
		if !over {
			t = m.state.byNumber[number]
		}
		m.mu.RUnlock()
		if over {
			break
		}
		if !t.isCustomer() {
			continue // a vendor's account
		}
		log, err := q.endingsOf(t.name, ask)
		if err != nil {
			return nil, err
		}
		if len(log.Facts) > 0 {
			review.Logs = append(review.Logs, log)
		}
	}
	return review, nil
}

func (q *question) endingsOf(name core.TenantID, ask *license.ListUnreviewed) (license.ReviewedLog, error) {
	log := license.ReviewedLog{TenantID: name, Timed: true}
	look := newLookout(&log, ask)
	for at, more := 0, true; more && look.err == nil && len(log.Facts) < maxFindings; at += stretch {
		q.m.reading(func() {
			if t := q.m.state.tenants[name]; t != nil && !q.m.closed && at < len(t.licenseByNumber) {
				look.view, look.now = view{q.m.state, t, q.m.store}, max(look.now, q.m.state.clock)
				for _, l := range t.licenseByNumber[at:min(len(t.licenseByNumber), at+stretch)] {
					look.ending(l)
				}
			} else {
				more = false
			}
		})
	}
	return log, look.err
}

// ending raises an alert if a license ends soon, will not be renewed, and no other follows it. Those
// that end on the same day share one.
func (o *lookout) ending(l *pool) {
	left := l.EndMillis - o.now
	if l.EndMillis == 0 || l.AutoRenew || left <= 0 || left > endingDays[len(endingDays)-1]*millisPerDay || l.Status != core.LicenseProvisioned || l.followed() {
		return
	}
	at := slices.IndexFunc(endingDays[:], func(days int64) bool { return left <= days*millisPerDay })
	days := endingDays[at]
	if !o.learn(fmt.Sprintf("ends\x00%s\x00%d\x00%d", l.ID, l.EndMillis, days)) {
		return
	}
	alert := o.raise(core.AlertLicenseEnds, fmt.Sprintf("%s %d", day(l.EndMillis-1), days), &license.Audit{
		AtMillis: o.now, LicenseID: l.ID, ProductID: l.ProductID,
	})
	if alert != nil {
		alert.Value = (left + millisPerDay - 1) / millisPerDay
	}
}
