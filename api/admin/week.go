package admin

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

const (
	// The operators' weekly mail is due on Monday at weekHour UTC, and left out if it is a day late.
	weekHour = 6 * time.Hour
	// mailedIncidents is how many incidents it lists.
	mailedIncidents = 20
)

// MailOperators queues a mail about each week to an address, while this node leads the directory. Its link leads
// to portalURL. It returns when ctx ends.
func (s *Server) MailOperators(ctx context.Context, to, portalURL string) {
	var done time.Time
	s.shard.WhileLeading(ctx, time.Minute, "the operators' weekly mail can't be queued yet", func(ctx context.Context) error {
		const day = 24 * time.Hour
		now := s.shard.Now()
		due := now.Truncate(7 * day).Add(weekHour) // weeks since the year 1 begin on Monday
		if due.Equal(done) || now.Before(due) || now.Sub(due) >= day {
			return nil
		}
		err := s.mailWeek(ctx, due, to, portalURL)
		if err == nil {
			done = due
		}
		return err
	})
}

// mailWeek queues the mail that is due at a time, unless a node has done that.
func (s *Server) mailWeek(ctx context.Context, due time.Time, to, portalURL string) error {
	week := notify.OperatorsWeek{PortalURL: portalURL, Since: time.Now().Add(-monitor.Memory)}
	all, known, err := s.incidents(ctx, monitor.Memory)
	if err != nil {
		return err
	}
	answers, err := s.askNodes(ctx, &nodeQuestion{LoadFrom: week.Since, Step: monitor.Memory})
	if err != nil {
		return err
	}
	for _, a := range answers {
		for i := range a.Load {
			week.Checkouts += a.Load[i].Checkouts
			week.Failures += a.Load[i].Failures
		}
	}
	if known.After(week.Since) {
		week.Since = known
	}
	week.Omitted = max(0, len(all)-mailedIncidents)
	for i := range len(all) - week.Omitted {
		in := &all[i]
		line := notify.Incident{Kind: in.Kind, Of: in.Of, From: in.From, To: in.To, Failures: in.Hurt.Failures}
		for _, t := range s.hurtMost(ctx, &in.Hurt) {
			line.Hurt = append(line.Hurt, t.Company)
		}
		week.Incidents = append(week.Incidents, line)
	}
	facts, err := json.Marshal(&week)
	if err != nil {
		return err
	}
	return platform.DoForOperators(ctx, s.shard, license.OpMailWeek, &license.MailWeek{Monday: due.Unix() / (24 * 60 * 60), Today: facts, To: to})
}
