package tenant_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// logged returns the new audit records, without their numbers, and without their times if those are now.
func (d *desk) logged() (fresh []license.Audit) {
	d.t.Helper()
	for _, a := range inquire(d, license.QueryAudit, &license.ListAudit{Limit: 10_000}).Items {
		if a.Sequence <= d.audited {
			continue
		}
		if d.audited, a.Sequence = a.Sequence, 0; a.AtMillis == d.now {
			a.AtMillis = 0
		}
		fresh = append(fresh, a)
	}
	return fresh
}

// records is logged without any times.
func (d *desk) records() []license.Audit {
	d.t.Helper()
	records := d.logged()
	for i := range records {
		records[i].AtMillis = 0
	}
	return records
}

func (d *desk) requireLogged(want ...license.Audit) {
	d.t.Helper()
	require.Equal(d.t, want, d.logged())
}

// sent returns what is new in the group's outbox.
func (d *desk) sent() (fresh []license.Outgoing) {
	d.t.Helper()
	for _, out := range outbox(d.t, d.m) {
		if out.Sequence > d.mailed {
			d.mailed, fresh = out.Sequence, append(fresh, out)
		}
	}
	return fresh
}

// requireSent compares what is new in the outbox with pairs of a kind and its payload.
func (d *desk) requireSent(pairs ...string) []license.Outgoing {
	d.t.Helper()
	fresh := d.sent()
	require.Len(d.t, fresh, len(pairs)/2)
	for i, out := range fresh {
		require.Equal(d.t, []any{pairs[2*i], d.name, d.now}, []any{out.Kind, out.TenantID, out.AtMillis})
		require.JSONEq(d.t, pairs[2*i+1], string(out.Payload))
	}
	return fresh
}

// mails returns the kind and the payload of the account's mails since the last call.
func (d *desk) mails() (mails []string) {
	d.t.Helper()
	for _, o := range d.sent() {
		if o.TenantID == d.name && o.EndpointID == "" {
			mails = append(mails, o.Kind+" "+string(o.Payload))
		}
	}
	return mails
}

// recipients is like mails, but returns only the addresses that got one of a kind.
func (d *desk) recipients(kind string) (addresses []string) {
	d.t.Helper()
	for _, mail := range d.mails() {
		if payload, ok := strings.CutPrefix(mail, kind+" "); ok {
			var to struct {
				Email string `json:"email"`
			}
			require.NoError(d.t, json.Unmarshal([]byte(payload), &to))
			addresses = append(addresses, to.Email)
		}
	}
	return addresses
}

// skip leaves the mails and records so far behind.
func (d *desk) skip() {
	d.sent()
	d.logged()
}

// reviewed reviews the tenant's log as the leader does, and returns the findings.
func (d *desk) reviewed() license.ReviewedLog {
	d.t.Helper()
	review := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Only: d.name, Tenants: 1, Records: 1000, NowMillis: d.now})
	require.Len(d.t, review.Logs, 1)
	d.groupwide(license.OpReview.Op, &review)
	return review.Logs[0]
}

// alarm stores alerts as a review would that has found them now.
func (d *desk) alarm(alerts ...license.Alert) {
	d.t.Helper()
	for i := range alerts {
		alerts[i].FirstMillis, alerts[i].LastMillis = d.now, d.now
	}
	d.groupwide(license.OpReview.Op, &license.Review{Logs: []license.ReviewedLog{{TenantID: d.name, Timed: true, Facts: []string{fmt.Sprint(d.index)}, Alerts: alerts}}})
}

// alerts returns the tenant's alerts, the oldest first.
func (d *desk) alerts() []license.Alert {
	d.t.Helper()
	all := inquire(d, license.QueryAlerts, &license.ListAlerts{Limit: 10_000}).Items
	slices.Reverse(all)
	return all
}
