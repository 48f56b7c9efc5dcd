package alerts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A vendor's product has one alert about its seats, across renewals. It rises with the marks of the overage
// seats, then to seats_refused, and ends once the pool has room again.

// overage alerts once a month for each mark that a license's overage seats reach.
func (o *lookout) overage(a *license.Audit) {
	for _, mark := range o.OverageMarks(a.LicenseID) {
		if o.learn(fmt.Sprintf("overage\x00%s\x00%d\x00%d", mark.LicenseID, calendar.Month(o.Now), mark.Percent)) {
			f := about(core.AlertOverage, "", a)
			f.LicenseID, f.Value = mark.LicenseID, mark.Percent
			o.short(f)
		}
	}
}

// short raises an alert about seats. It is the pool's, whichever product has asked for them by a weight.
func (o *lookout) short(f *license.Alert) {
	f.Subject = string(f.ProductID)
	if l := o.License(f.LicenseID); l != nil {
		f.ProductID, f.Subject = l.ProductID, string(l.VendorID)+"/"+string(l.ProductID)
	}
	delete(o.eased, f.ProductID)
	o.last.eased = ""
	o.raise(f)
}

// ease notes a record of a success after which a product may have more free seats.
func (o *lookout) ease(a *license.Audit) {
	switch a.Action {
	case audit.ActionReturn, audit.ActionExpire, audit.ActionRelease, audit.ActionReclaim:
	default:
		if !strings.HasPrefix(a.Action, "license.") {
			return
		}
	}
	if a.LicenseID == o.last.eased {
		return
	}
	if l := o.License(a.LicenseID); l != nil {
		o.eased[l.ProductID], o.last.eased = true, a.LicenseID
	}
}

// endShortages ends the alerts about products that have eased enough. The machine is locked for reading.
func (o *lookout) endShortages(v View) error {
	if v.Format() < 3 { // the next refusal would be a new alert, with messages
		return nil
	}
	for _, a := range slices.Concat(v.alerts, o.raised) {
		if a.Rule.OfSeats() && a.Status != core.AlertResolved && o.eased[a.ProductID] && !v.Short(a.LicenseID) {
			o.raised = append(o.raised, &license.Alert{Rule: a.Rule, Subject: a.Subject, Status: core.AlertResolved, HandledBy: audit.ActorPlatform})
		}
	}
	return nil
}
