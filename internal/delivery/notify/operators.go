package notify

import (
	"fmt"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OperatorsWeek tells the operators what went wrong in a week. It is in English, as their tools are.
type OperatorsWeek struct {
	PortalURL string     `json:"portal_url"`
	Since     time.Time  `json:"since"` // what was before is not known
	Checkouts int64      `json:"checkouts"`
	Failures  int64      `json:"failures"`
	Incidents []Incident `json:"incidents"`
	Omitted   int        `json:"omitted"` // how many more incidents there were
}

// Incident is a line of OperatorsWeek. Kind and Of are as in the operators' API.
type Incident struct {
	Kind     string    `json:"kind"`
	Of       []string  `json:"of"`
	From     time.Time `json:"from"`
	To       time.Time `json:"to,omitzero"` // zero: it lasts
	Failures int64     `json:"failures"`
	Hurt     []string  `json:"hurt"` // the companies with the most failures
}

var incidentWords = map[string]string{
	"outage":       "No leader in group %s",
	"elections":    "Group %s kept changing its leader",
	"node":         "Node %s down",
	"disk":         "Disk of %s nearly full",
	"clock":        "Clock of %s off",
	"certificates": "Certificates of %s ending or not renewed",
	"backups":      "Backup failed at %s",
}

const weekTime = "Mon 2 Jan 15:04 UTC"

// Letter returns the mail's content, or an error if the URL is invalid.
func (w *OperatorsWeek) Letter() (Letter, error) {
	d := Digest{
		BaseURL: w.PortalURL,
		Subject: "Your cluster's week: " + countOf(int64(len(w.Incidents)+w.Omitted), "incident"),
		Intro: fmt.Sprintf("Since %s the nodes have counted %s and %s.",
			w.Since.UTC().Format(weekTime), countOf(w.Checkouts, "checkout"), countOf(w.Failures, "failed request")),
		Home: Link{"Open the week's time line", "/cluster?hours=168"},
		Note: "A node forgets what it has counted when it restarts. This mail goes to the address in --operators-mail.",
	}
	for i := range w.Incidents {
		d.Lines = append(d.Lines, w.Incidents[i].line())
	}
	if w.Omitted > 0 {
		d.More = fmt.Sprintf("And %d more.", w.Omitted)
	}
	return d.Letter(core.English)
}

func (in *Incident) line() DigestLine {
	line := DigestLine{Severity: core.SeverityInfo, Text: "Errors"}
	if words, ok := incidentWords[in.Kind]; ok {
		line.Text = fmt.Sprintf(words, strings.Join(in.Of, ", "))
	}
	if in.Failures > 0 {
		line.Severity = core.SeverityWarning
	}
	if from := in.From.UTC().Format(weekTime); in.To.IsZero() {
		line.Severity, line.Text = core.SeverityUrgent, fmt.Sprintf("%s since %s.", line.Text, from)
	} else {
		line.Text += fmt.Sprintf(" on %s, for %s.", from, in.To.Sub(in.From).Round(time.Second))
	}
	if in.Failures > 0 {
		line.Text += " " + countOf(in.Failures, "request") + " failed."
	}
	if len(in.Hurt) > 0 {
		line.Text += " Hit hardest: " + strings.Join(in.Hurt, ", ")
	}
	return line
}

// countOf is "no checkouts", "1 checkout" or "2 checkouts".
func countOf(n int64, noun string) string {
	switch n {
	case 0:
		return "no " + noun + "s"
	case 1:
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
