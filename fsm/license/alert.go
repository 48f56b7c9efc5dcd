package license

import (
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The messages about alerts. They are raised by Review.
var (
	OpHandleAlert = Command[HandleAlert, AlertResult]{Op: 132, Since: 2}
	OpAskBack     = Command[AskBack, Ack]{Op: 133, Since: 2}
	QueryAlerts   = Query[ListAlerts, AlertPage]{Op: 132, Since: 2}
)

// AlertRules say when and how a tenant is alerted. Hours are minutes of the day in TimeZone.
//
//msgp:tuple AlertRules
type AlertRules struct {
	Off      []core.AlertRule // rules that don't alert
	TimeZone string           // IANA name; empty: UTC
	// Checkouts outside of the business hours alert. No days: always open.
	BusinessDays uint8 // bit n: day n of the week, Sunday = 0
	BusinessFrom int64
	BusinessTo   int64
	// Messages to people wait until the quiet hours are over. From = To: none.
	QuietFrom int64
	QuietTo   int64
	NoMail    bool
}

// Wants reports whether a rule alerts.
func (r *AlertRules) Wants(rule core.AlertRule) bool { return !slices.Contains(r.Off, rule) }

// The methods below depend on the node's time zones. So a node's query calls them, and never a
// replica that applies a command.

func (r *AlertRules) local(millis int64) time.Time {
	zone, err := time.LoadLocation(r.TimeZone)
	if err != nil {
		zone = time.UTC // it was known when it was set
	}
	return time.UnixMilli(millis).In(zone)
}

func within(minute, from, to int64) bool {
	if from <= to {
		return from <= minute && minute < to
	}
	return minute >= from || minute < to // over midnight
}

// OffHours reports whether a time is outside of the business hours.
func (r *AlertRules) OffHours(millis int64) bool {
	if r.BusinessDays == 0 {
		return false
	}
	at := r.local(millis)
	return r.BusinessDays>>at.Weekday()&1 == 0 || !within(int64(at.Hour()*60+at.Minute()), r.BusinessFrom, r.BusinessTo)
}

// HourOn returns when an hour of a calendar day begins, in Unix milliseconds.
func (r *AlertRules) HourOn(day time.Time, hour int) int64 {
	return time.Date(day.Year(), day.Month(), day.Day(), hour, 0, 0, 0, r.local(0).Location()).UnixMilli()
}

// QuietUntil returns the end of the quiet hours that a time is in, or 0.
func (r *AlertRules) QuietUntil(millis int64) int64 {
	at := r.local(millis)
	if r.QuietFrom == r.QuietTo || !within(int64(at.Hour()*60+at.Minute()), r.QuietFrom, r.QuietTo) {
		return 0
	}
	end := time.Date(at.Year(), at.Month(), at.Day(), 0, int(r.QuietTo), 0, 0, at.Location())
	if !end.After(at) {
		end = end.AddDate(0, 0, 1)
	}
	return end.UnixMilli()
}

// News is a set of what was new about a checkout.
type News uint8

// What may be new.
const (
	NewAddress     News = 1 << 0
	NewHostname    News = 1 << 1
	NewFingerprint News = 1 << 2
)

var newsMembers = [...]string{"ip_address", "hostname", "fingerprint"} // by bit

// Members returns the names in replies of what is new.
func (n News) Members() (members []string) {
	for bit, name := range newsMembers {
		if n&(1<<bit) != 0 {
			members = append(members, name)
		}
	}
	return members
}

// NewsOf returns what one of the Members stands for, or 0.
func NewsOf(member string) News {
	if bit := slices.Index(newsMembers[:], member); bit >= 0 {
		return 1 << bit
	}
	return 0
}

// Alert is an alert of a tenant. What it is about is as of its first cause if the rule is confidential,
// and otherwise of its latest; which of the fields are set depends on the rule. Times are Unix milliseconds.
//
//msgp:vartuple Alert
type Alert struct {
	ID   core.AlertID
	Rule core.AlertRule
	// Subject is what the alert is about, for its rule: the same again counts, and is no new alert.
	Subject     string
	Status      core.AlertStatus
	KeyID       core.KeyID
	LicenseID   core.LicenseID
	ProductID   core.ProductID
	User        string
	Hostname    string
	Address     string
	Fingerprint string
	News        News
	Value       int64 // unusual_rate: checkouts in the hour; overage, seats_refused: percent of the overage seats; license_ends: days left
	Usual       int64 // unusual_rate: most checkouts in an hour before
	Count       int64 // how often it happened
	FirstMillis int64
	LastMillis  int64
	QuietMillis int64 // messages to people wait until then; 0: sent at once
	// Who acknowledged or resolved it last; the platform if it did so by itself.
	HandledBy     string
	HandledMillis int64
	// Asker is who made a request: a user's address, or the domain that a vendor has proved.
	Asker      string
	LeaseID    core.LeaseID // seat_wanted
	ToldMillis int64        `since:"3"` // when messages about it were last sent
	Untold     bool         `since:"3"` // no message has said that it is open, so none says that it is over
	Fleet      bool         `since:"3"` // new_source, unusual_rate: the key's hostnames change, as those of pods and CI runners do
}

// AskBack asks for the seats of a live lease. It only writes an audit record, of which the review makes
// an alert.
//
//msgp:tuple AskBack
type AskBack struct {
	By      By
	LeaseID core.LeaseID
}

// HandleAlert acknowledges or resolves an alert.
//
//msgp:tuple HandleAlert
type HandleAlert struct {
	By     By
	ID     core.AlertID
	Status core.AlertStatus // acknowledged or resolved
}

// AlertResult holds the alert after the change, or the reason for a refusal.
//
//msgp:tuple AlertResult
type AlertResult struct {
	Code   core.Code
	Detail string
	Alert  Alert
}

// Refusal implements fsm.Result.
func (r *AlertResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// ListAlerts lists alerts, the latest first.
//
//msgp:tuple ListAlerts
type ListAlerts struct {
	Status core.AlertStatus // empty: all
	Rule   core.AlertRule   // empty: all
	Cursor string
	Limit  int64
}

// AlertPage is a page of alerts.
//
//msgp:tuple AlertPage
type AlertPage struct {
	Code  core.Code
	Items []Alert
	Next  string
}
