package notify

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Alert is an alert of a tenant.
type Alert mails.Alert

// ofKey reports whether revoking the API key may be the answer.
func (a *Alert) ofKey() bool { return a.Rule.OfKey() && a.KeyID != "" }

func either(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// newNames are the words for what was new.
var newNames = map[string]string{"ip_address": "IP address", "hostname": "hostname", "fingerprint": "application fingerprint"}

// subjects returns the names of the API key and the product, for a title.
func (a *Alert) subjects() (key, product string) {
	return Line(either(a.AppName, string(a.KeyID))), Line(either(a.Product, either(string(a.ProductID), string(a.LicenseID))))
}

// title says in a line what happened, and whether messages are held back.
func (a *Alert) title() string {
	if a.MoreHeldBack {
		return "Further alerts like this are held back for up to an hour and shown only in the portal: " + a.cause()
	}
	return a.cause()
}

func (a *Alert) cause() string {
	key, product := a.subjects()
	switch a.Rule {
	case core.AlertNewSource:
		var fresh []string
		for _, member := range a.New {
			fresh = append(fresh, either(newNames[member], member))
		}
		return fmt.Sprintf("API key %s is used with a new %s", key, strings.Join(fresh, " and "))
	case core.AlertUnusualRate:
		return fmt.Sprintf("API key %s makes unusually many checkouts: %d within the hour, at most %d before", key, a.Value, a.Usual)
	case core.AlertOffHours:
		return fmt.Sprintf("API key %s is used outside of business hours", key)
	case core.AlertLockOut:
		return fmt.Sprintf("%s is locked out after wrong passwords", Line(a.User))
	case core.AlertNewLogin:
		return fmt.Sprintf("%s logged in from a new IP address", Line(a.User))
	case core.AlertOverage:
		return fmt.Sprintf("%d%% of the overage of %s is in use", a.Value, product)
	case core.AlertLicenseEnds:
		if a.Count > 1 {
			return fmt.Sprintf("%d licenses end in %s, among them %s", a.Count, countOf(a.Value, "day"), product)
		}
		return fmt.Sprintf("The license of %s ends in %s", product, countOf(a.Value, "day"))
	case core.AlertSeatsRefused:
		if a.Value > 0 { // after a burst, whoever gets this gets no other mail about the overage
			return fmt.Sprintf("No seat of %s was free for %s, and paid overage has reached %d%% of its limit", product, Line(a.User), a.Value)
		}
		return fmt.Sprintf("No seat of %s was free for %s", product, Line(a.User))
	case core.AlertSeatWanted:
		return fmt.Sprintf("%s asks for the seat of %s that %s holds", Line(a.Asker), product, Line(a.User))
	case core.AlertVendorWaits:
		return fmt.Sprintf("The vendor %s asks to provide licenses to you", Line(a.Asker))
	case mails.TestRule:
		return "This is a test: the alerts of " + string(a.TenantID) + " arrive here"
	}
	return "Alert " + Line(string(a.Rule))
}

// fact is something about an alert, for people to read.
type fact struct{ name, value string }

// facts lists where it happened.
func (a *Alert) facts() (facts []fact) {
	for _, f := range [...]fact{
		{"User", a.User}, {"Hostname", a.Hostname}, {"IP address", a.Address}, {"Application fingerprint", a.Fingerprint},
		{"Product", either(a.Product, string(a.ProductID))}, {"License", string(a.LicenseID)}, {"API key", string(a.KeyID)},
	} {
		if f.value != "" {
			facts = append(facts, fact{f.name, Line(f.value)})
		}
	}
	return facts
}

// link returns the page of the portal for the alert. Where there is something to decide, the page asks.
func (a *Alert) link() (label string, query url.Values) {
	switch {
	case a.ofKey():
		return "Revoke the API key", url.Values{"revoke": {string(a.KeyID)}}
	case a.Rule == core.AlertSeatWanted:
		return "Release the seat", url.Values{"release": {a.LeaseID}}
	case a.Rule == core.AlertVendorWaits:
		return "Accept or refuse", nil
	case a.Rule == mails.TestRule:
		return "Show the alerts", nil
	}
	return "Show the alert", nil
}

func (a *Alert) address() (string, error) {
	u, err := parseBase(a.TenantURL)
	if err != nil {
		return "", err
	}
	_, query := a.link()
	u.Path, u.RawQuery = "/alerts", query.Encode()
	return u.String(), nil
}

// alertMail is an alert for a person.
type alertMail struct {
	Alert
	mails.Spent
}

// Letter returns the mail's content, or an error if the URL is invalid.
func (a alertMail) Letter(lang core.Language) (Letter, error) {
	letter := alertLetter
	if a.ofKey() {
		letter = keyAlertLetter
	} else if a.Rule == core.AlertSeatWanted {
		letter = seatWantedLetter
	}
	items := make([]fields, 0, 8)
	for _, fact := range a.facts() {
		items = append(items, fields{"Fact": core.In(lang, fact.name, germanFactNames[fact.name]) + ": " + fact.value})
	}
	if a.Amount != "" {
		items = append(items, fields{"Fact": core.In(lang, "Overage this month: ", "Mehrnutzung in diesem Monat: ") + priced(a.In, a.Amount).in(lang)})
	}
	_, query := a.link()
	return letter.render(lang, a.TenantURL, "/alerts", query, fields{"Title": words(core.In(lang, a.title, a.germanTitle)()), "At": a.At.UTC()}, items)
}

// slackEscapes are the characters that Slack wants escaped in its markup.
var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// SlackBody returns the alert as a message for one of Slack's incoming webhooks
// (docs.slack.dev/messaging/sending-messages-using-incoming-webhooks).
func (a *Alert) SlackBody() ([]byte, error) {
	address, err := a.address()
	if err != nil {
		return nil, err
	}
	type text struct {
		Type string `json:"type"`
		Text string `json:"text"`
		// Verbatim keeps Slack from making links and mentions of what users have named.
		Verbatim bool `json:"verbatim"`
	}
	type block struct {
		Type string `json:"type"`
		Text text   `json:"text"`
	}
	label, _ := a.link()
	title := slackEscapes.Replace(a.title())
	var markup strings.Builder
	markup.WriteString("*" + title + "*\n")
	for _, fact := range a.facts() {
		markup.WriteString(fact.name + ": " + slackEscapes.Replace(fact.value) + "\n")
	}
	markup.WriteString("<" + address + "|" + label + ">")
	return json.Marshal(struct {
		Text   string  `json:"text"` // for notifications
		Blocks []block `json:"blocks"`
	}{title, []block{{"section", text{"mrkdwn", markup.String(), true}}}})
}

// pagerDutyActions are the actions for the events about an alert.
var pagerDutyActions = map[core.EventKind]string{
	core.EventAlertRaised: "trigger", core.EventAlertAcknowledged: "acknowledge", core.EventAlertResolved: "resolve",
}

// severities are those of PagerDuty, where they differ from "warning".
var severities = map[core.AlertRule]string{
	core.AlertNewSource: "critical", core.AlertUnusualRate: "critical",
	core.AlertLicenseEnds: "info", core.AlertSeatWanted: "info", core.AlertVendorWaits: "info", mails.TestRule: "info",
}

func (a *Alert) severity() string {
	if a.Rule == core.AlertUnusualRate && a.Fleet { // every rollout looks like that
		return "info"
	}
	return either(severities[a.Rule], "warning")
}

// PagerDutyBody returns an event about the alert for PagerDuty's Events API v2
// (developer.pagerduty.com/docs/events-api-v2). All events about an alert have the same dedup_key, so
// they are one incident.
func (a *Alert) PagerDutyBody(kind core.EventKind, routingKey string) ([]byte, error) {
	address, err := a.address()
	if err != nil {
		return nil, err
	}
	if kind == core.EventTest {
		if kind = core.EventAlertRaised; a.Status == core.AlertResolved {
			kind = core.EventAlertResolved
		}
	}
	type link struct {
		Href string `json:"href"`
		Text string `json:"text"`
	}
	type payload struct {
		Summary   string            `json:"summary"`
		Source    string            `json:"source"`
		Severity  string            `json:"severity"`
		Timestamp string            `json:"timestamp"`
		Class     string            `json:"class"`
		Details   map[string]string `json:"custom_details"`
	}
	event := struct {
		RoutingKey string   `json:"routing_key"`
		Action     string   `json:"event_action"`
		DedupKey   string   `json:"dedup_key"`
		Payload    *payload `json:"payload,omitempty"`
		Links      []link   `json:"links,omitempty"`
		Client     string   `json:"client,omitempty"`
		ClientURL  string   `json:"client_url,omitempty"`
	}{RoutingKey: routingKey, Action: pagerDutyActions[kind], DedupKey: "cloudlicenses/" + string(a.TenantID) + "/" + a.ID}
	if event.Action == "" {
		return nil, fmt.Errorf("%w: PagerDuty knows no event %q", ErrWebhook, kind)
	}
	if kind == core.EventAlertRaised {
		label, _ := a.link()
		event.Payload = &payload{
			Summary: fmt.Sprintf("%.1024s", a.title()), Source: string(a.TenantID), Severity: a.severity(),
			Timestamp: a.At.UTC().Format(time.RFC3339), Class: string(a.Rule), Details: make(map[string]string),
		}
		for _, fact := range a.facts() {
			event.Payload.Details[fact.name] = fact.value
		}
		event.Links = []link{{address, label}}
		event.Client, event.ClientURL = "cloudlicenses", a.TenantURL
	}
	return json.Marshal(event)
}
