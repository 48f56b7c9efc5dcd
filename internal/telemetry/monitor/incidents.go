package monitor

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// What nodes observe of each other, and of themselves alone: the What of a cluster.Subject.
const (
	Node         = "node"   // its state
	Leader       = "leader" // of a group; empty: none
	Disk         = "disk"
	Clock        = "clock"
	Certificates = "certificates"
	Backups      = "backups"
)

// The states of what a node observes of itself alone.
const (
	Well    = "ok"
	Trouble = "trouble"
)

// The kinds of incidents that are not named after what is observed.
const (
	Outage    = "outage"    // groups had no leader
	Elections = "elections" // a group's leader changed again and again
	Failures  = "failures"  // requests failed, and no other incident explains it
)

const (
	// shortestOutage is longer than an election, and than clients notice.
	shortestOutage = 3 * time.Second
	// A leader changes again and again if manyElections follow each other within electionGap.
	manyElections = 10
	electionGap   = 2 * time.Minute
)

// Incident is a time in which something was wrong.
type Incident struct {
	Kind     string
	Of       []string  // the groups of an outage or of elections, else the node; none for Failures
	From, To time.Time // To is zero while it lasts
	Hurt     Load      // the failures of its minutes; a minute counts for one incident
}

// Incidents returns those that had not ended by from: what lasts first, then by the requests that failed.
// The spans of a subject are in the order of time, and failures are by the minute.
func Incidents(spans []cluster.Span, failures []Load, from, now time.Time) []Incident {
	all := slices.Concat(outages(spans, now), nodeTroubles(spans), elections(spans))
	all = slices.DeleteFunc(all, func(in Incident) bool { return !in.To.IsZero() && in.To.Before(from) })
	for _, minute := range Sum(failures, time.Minute) {
		end := minute.From.Add(time.Minute)
		i := slices.IndexFunc(all, func(in Incident) bool { return in.explains(minute.From, end) })
		if i < 0 {
			i, all = len(all), append(all, Incident{Kind: Failures, From: minute.From})
		}
		if all[i].Hurt.add(&minute); all[i].Kind == Failures {
			if all[i].To = end; end.After(now) {
				all[i].To = time.Time{}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Incident) int {
		return cmp.Or(cmp.Compare(min(a.To.Unix(), 0), min(b.To.Unix(), 0)), cmp.Compare(b.Hurt.Failures, a.Hurt.Failures), b.From.Compare(a.From))
	})
	return all
}

// explains reports whether requests that failed between two times belong to the incident.
func (in *Incident) explains(from, to time.Time) bool {
	if in.Kind == Clock || in.Kind == Certificates || in.Kind == Backups {
		return false // no request fails for these
	}
	return in.From.Before(to) && (in.To.IsZero() || !in.To.Before(from))
}

// outages joins the times without a leader that overlap. A group's first span is none unless it lasts: the
// observer was starting.
func outages(spans []cluster.Span, now time.Time) (all []Incident) {
	var leaderless []cluster.Span
	seen := map[string]bool{}
	for _, s := range spans {
		if s.What != Leader {
			continue
		}
		if s.State == "" && (seen[s.Of] || s.To.IsZero()) && cmp.Or(s.To, now).Sub(s.From) >= shortestOutage {
			leaderless = append(leaderless, s)
		}
		seen[s.Of] = true
	}
	slices.SortStableFunc(leaderless, func(a, b cluster.Span) int { return a.From.Compare(b.From) })
	for _, s := range leaderless {
		if len(all) == 0 || s.From.After(cmp.Or(all[len(all)-1].To, now)) {
			all = append(all, Incident{Kind: Outage, From: s.From, To: s.To})
		}
		last := &all[len(all)-1]
		if !last.To.IsZero() && (s.To.IsZero() || s.To.After(last.To)) {
			last.To = s.To
		}
		if !slices.Contains(last.Of, s.Of) {
			last.Of = append(last.Of, s.Of)
			slices.SortFunc(last.Of, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
		}
	}
	return all
}

// nodeTroubles leaves out nodes that were stopped in good order and are back.
func nodeTroubles(spans []cluster.Span) (all []Incident) {
	for _, s := range spans {
		if s.State == Trouble && s.What != Leader || s.What == Node && (s.State == "dead" || s.State == "left" && s.To.IsZero()) {
			all = append(all, Incident{Kind: s.What, Of: []string{s.Of}, From: s.From, To: s.To})
		}
	}
	return all
}

func elections(spans []cluster.Span) (all []Incident) {
	var groups []string
	began := map[string][]time.Time{}
	for _, s := range spans {
		if s.What == Leader && s.State != "" {
			if began[s.Of] == nil {
				groups = append(groups, s.Of)
			}
			began[s.Of] = append(began[s.Of], s.From)
		}
	}
	for _, group := range groups {
		times, first := began[group], 0
		for i := range times {
			if i+1 < len(times) && times[i+1].Sub(times[i]) <= electionGap {
				continue
			}
			if i+1-first >= manyElections {
				all = append(all, Incident{Kind: Elections, Of: []string{group}, From: times[first], To: times[i]})
			}
			first = i + 1
		}
	}
	return all
}
