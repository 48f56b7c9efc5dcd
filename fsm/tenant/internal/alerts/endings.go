package alerts

import (
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// endingDays are how many days before its end a license is announced, the fewest first.
var endingDays = [...]int64{7, 30}

// Endings finds a tenant's licenses that are about to end and weren't announced yet.
func Endings(read txn.Reader[View], name core.TenantID, ask *license.ListUnreviewed) (license.ReviewedLog, error) {
	log := license.ReviewedLog{TenantID: name, Timed: true}
	look := newLookout(&log, ask)
	for from, more := 0, true; more && len(log.Facts) < MaxFindings; from += txn.Stretch {
		more = false
		_, err := read(func(v View) error {
			look.View, look.latest = v, max(look.latest, v.Now)
			for at := from; at < from+txn.Stretch; at++ {
				l := v.LicenseAt(at)
				if more = l != nil; !more {
					break
				}
				look.ending(l)
			}
			return look.err
		})
		if err != nil {
			return log, err
		}
	}
	return log, nil
}

// ending raises an alert if a license ends soon, will not be renewed, and no other follows it. Those
// that end on the same day share one.
func (o *lookout) ending(l *license.License) {
	left := l.EndMillis - o.latest
	if l.EndMillis == 0 || l.AutoRenew || left <= 0 || left > endingDays[len(endingDays)-1]*calendar.Day || l.Status != core.LicenseProvisioned || o.Followed(l.ID) {
		return
	}
	at := slices.IndexFunc(endingDays[:], func(days int64) bool { return left <= days*calendar.Day })
	days := endingDays[at]
	if !o.learn(fmt.Sprintf("ends\x00%s\x00%d\x00%d", l.ID, l.EndMillis, days)) {
		return
	}
	alert := o.raise(core.AlertLicenseEnds, fmt.Sprintf("%s %d", calendar.FormatDay(l.EndMillis-1), days), &license.Audit{
		AtMillis: o.latest, LicenseID: l.ID, ProductID: l.ProductID,
	})
	if alert != nil {
		alert.Value = (left + calendar.Day - 1) / calendar.Day
	}
}
