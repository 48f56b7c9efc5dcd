package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// seatTally counts what the guests did.
type seatTally struct {
	Granted       int64 `json:"granted"`
	Refused       int64 `json:"refused"`
	Reads         int64 `json:"reads"`
	Tickets       int64 `json:"tickets"`
	Waited        int64 `json:"granted_to_tickets"`
	Left          int64 `json:"tickets_left"`
	AcrossLeaders int64 `json:"tickets_across_leaders"`
	Borrowed      int64 `json:"borrowed"`
	Extended      int64 `json:"extended"`
	ReturnedEarly int64 `json:"returned_early"`
	Reserved      int64 `json:"reserved"`
	Limited       int64 `json:"refused_by_limit"`
	Shared        int64 `json:"shared"`
	Lingered      int64 `json:"came_back_to_lingering"`
}

func (s *seatWork) count(counter *int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*counter++
}

// missing lists what never happened. Only a run of a minute is sure to have everything.
func (t *seatTally) missing(run time.Duration) (never []string) {
	counts := map[string]int64{"checkout": t.Granted}
	if run >= time.Minute {
		counts = map[string]int64{
			"wait": t.Waited, "borrowing": t.Borrowed, "extension": t.Extended, "early return": t.ReturnedEarly, "reservation": t.Reserved,
			"limit": t.Limited, "sharing": t.Shared, "linger": t.Lingered, "read": t.Reads,
		}
	}
	maps.DeleteFunc(counts, func(_ string, n int64) bool { return n > 0 })
	return slices.Sorted(maps.Keys(counts))
}

func (p *seatPool) note(v visit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.visits = append(p.visits, v)
}

// past returns the visits that are over, in the order in which they began.
func (p *seatPool) past() []visit {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.SortedFunc(slices.Values(p.visits), func(a, b visit) int { return cmp.Compare(a.asked, b.asked) })
}

func (v *visit) String() string {
	return fmt.Sprintf("%s on %s (%d seats, asked at %.3f s)", v.user, v.host, v.count, float64(v.asked)/1e9)
}

// judgeVisits checks what the guests were told, of any part of their visits, and returns how many of them came
// back to a lingering seat.
func (s *seatWork) judgeVisits() (lingered int64) {
	for _, p := range s.pools {
		lingered += p.terms.judge(s.work.found, p.past())
	}
	return lingered
}

func (s *seatTerms) judge(found *findings, visits []visit) (lingered int64) {
	s.neverTooMany(found, visits)
	if s.fair() {
		s.nobodyOvertakes(found, visits)
	}
	return s.keptSeatsAreThere(found, visits)
}

// certainUntil is the moment up to which a granted visit's seats are certainly its user's.
func (s *seatTerms) certainUntil(v *visit) int64 {
	switch {
	case v.returned == 0:
		return forever
	case s.lingers: // the leaders that date its beginning and its end may both be off
		return v.returned + int64(lingerTime-2*clockSlack)
	}
	return v.returned
}

// seatBound is a number of seats that some visits never exceed together.
type seatBound struct {
	whose  string
	most   int64
	counts func(*visit) bool
}

// bounds returns those that a new lease must keep.
func (s *seatTerms) bounds(of *visit) []seatBound {
	return []seatBound{
		{"everybody", seatsOfPool, func(*visit) bool { return true }},
		{"those without a reservation", seatsOfPool - s.reserved, func(v *visit) bool { return v.user != seatOwner }},
		{"borrowers", s.borrowable, func(v *visit) bool { return v.manner == borrows }},
		{of.user, cmp.Or(s.perUser, seatsOfPool), func(v *visit) bool { return v.user == of.user }},
		{"the project", cmp.Or(s.perProject, seatsOfPool), func(v *visit) bool { return v.project != "" }},
	}
}

// neverTooMany: seats are certainly held from their 201 until their return is sent, and at no moment are those more
// than a bound allows.
func (s *seatTerms) neverTooMany(found *findings, visits []visit) {
	var granted, holding []*visit
	for i := range visits {
		if visits[i].granted > 0 {
			granted = append(granted, &visits[i])
		}
	}
	slices.SortFunc(granted, func(a, b *visit) int { return cmp.Compare(a.granted, b.granted) })
	for _, v := range granted {
		holding = append(slices.DeleteFunc(holding, func(h *visit) bool { return s.certainUntil(h) <= v.granted }), v)
		for _, b := range s.bounds(v) {
			if seats := s.seatsOf(holding, b.counts); seats > b.most {
				found.add(flawOver, "%s seats: %d of at most %d are with %s at %.3f s: %v", s.name, seats, b.most, b.whose, float64(v.granted)/1e9, holding)
				break
			}
		}
	}
}

// seatsOf counts the fewest seats that some of the leases can take.
func (s *seatTerms) seatsOf(holding []*visit, counts func(*visit) bool) (seats int64) {
	byUser := map[string]int64{}
	for _, v := range holding {
		switch {
		case !counts(v):
		case s.shared || s.lingers: // who comes back takes the seat that lingers
			byUser[v.user] = max(byUser[v.user], v.count)
		default:
			byUser[v.user] += v.count
		}
	}
	for _, n := range byUser {
		seats += n
	}
	return seats
}

// nobodyOvertakes: who first asks after a ticket was acknowledged gets a seat only once that ticket has its offer. A
// request of the ticket that is sent after that 201 therefore gets no 202.
func (s *seatTerms) nobodyOvertakes(found *findings, visits []visit) {
	for i := range visits {
		first := &visits[i]
		for j := i + 1; j < len(visits) && visits[j].asked < first.waiting; j++ {
			later := &visits[j]
			entitled := later.user == seatOwner || later.user == seatVIP && first.user != seatVIP
			if !entitled && first.ticketed < later.asked && later.granted > 0 && later.granted < first.waiting {
				found.add(flawOvertaken, "%s seats: %v got %s, and %v still waited with %s at %.3f s", s.name, later, later.lease, first, first.ticket.TicketID, float64(first.waiting)/1e9)
			}
		}
	}
}

// keptSeatsAreThere: neither the owner of a reservation nor a user whose seat certainly lingers is refused or made to
// wait. Each of them is one guest, who has returned one seat before asking for the next.
func (s *seatTerms) keptSeatsAreThere(found *findings, visits []visit) (lingered int64) {
	lingersUntil := map[string]int64{}
	for i := range visits {
		v := &visits[i]
		switch {
		case v.user == seatOwner && v.denied > 0:
			found.add(flawKept, "%s seats: %v did not get the seat that is reserved for them", s.name, v)
		case v.denied > 0 && v.denied < lingersUntil[v.user]:
			found.add(flawKept, "%s seats: %v did not get the seat that lingered for them", s.name, v)
		case v.granted > 0 && v.granted < lingersUntil[v.user]:
			lingered++
		}
		if s.lingers && v.returned > 0 {
			lingersUntil[v.user] = s.certainUntil(v)
		}
	}
	return lingered
}

// emptyQueue ends the tickets that nobody knows of: their expiry would change the replicas while they are compared.
// Each must come from an attempt whose outcome is open.
func (s *seatWork) emptyQueue(ctx context.Context) error {
	ans, err := s.rig.ask(ctx, attempt{tenant: s.tenant, method: "GET", path: "/api/v1/queue?consistency=linearizable&limit=100"})
	if err != nil {
		return err
	}
	var page struct {
		Items []struct {
			TicketID string `json:"ticket_id"`
			Hostname string `json:"hostname"`
		}
	}
	if err := json.Unmarshal(ans.body, &page); err != nil || ans.status != http.StatusOK {
		return fmt.Errorf("the queue: %d %.300s", ans.status, ans.body)
	}
	doubts := newJudge(s.work.found, s.tenant, nil).doubts
	for _, t := range page.Items {
		if _, doubted := doubts[t.Hostname]; !doubted {
			s.work.found.add(flawDoubled, "%s of %s has been left or served, and is in the queue", t.TicketID, t.Hostname)
		}
		if _, err := s.rig.ask(ctx, attempt{tenant: s.tenant, method: "DELETE", path: "/api/v1/queue/" + t.TicketID}); err != nil {
			return err
		}
	}
	return nil
}

// judgeSeats checks the visits, and that every replica ends with what the guests were told.
func (f *faultRun) judgeSeats(ctx context.Context, months []string) {
	s := f.seats
	s.tally.Lingered = s.judgeVisits()
	f.report.Seats = &s.tally
	if never := s.tally.missing(f.stormed); len(never) > 0 {
		f.found.add(flawNoFault, "the run tested nothing of these: %q", never)
	}
	f.judgeTenant(ctx, s.tenant, months, func(node string, v *replicaView) {
		for i := range v.audit {
			v.audit[i].User = v.audit[i].Hostname // which names a checkout here
		}
		for _, p := range s.pools {
			p.terms.endsAsTold(f.found, node, p.past(), v, v.licenses[p.license])
		}
	})
}

// endsAsTold: a lease is live unless it was returned, borrowed for as long as was acknowledged, and nothing is kept
// for anybody but the owner of a reservation.
func (s *seatTerms) endsAsTold(found *findings, node string, visits []visit, v *replicaView, row mgmt.License) {
	for i := range visits {
		told := &visits[i]
		l, live := v.leases[told.lease]
		expires, _ := time.Parse(time.RFC3339, mgmt.Value(l.ExpiresAt)) // what is no time counts as too early
		switch {
		case told.granted == 0:
		case live != (told.returned == 0):
			found.add(flawLost, "%s seats on %s: %s of %v: live %t, returned %t", s.name, node, told.lease, told, live, told.returned > 0)
		case live && (l.Borrowed != (told.manner == borrows) || expires.Before(told.expires)):
			found.add(flawLost, "%s seats on %s: %v was told of a lease until %s, and has %+v until %s", s.name, node, told, told.expires, l, expires)
		}
	}
	reserved, borrowed := s.reserved, int64(0)
	for _, l := range v.leases {
		if l.LicenseID == row.LicenseID && l.User == seatOwner {
			reserved -= l.Count
		}
		if l.LicenseID == row.LicenseID && l.Borrowed {
			borrowed += l.Count
		}
	}
	if row.Waiting != 0 || row.Held != 0 || row.Reserved != reserved || row.Borrowed != borrowed {
		found.add(flawOver, "%s seats on %s: want %d reserved, %d borrowed, and none held or waited for: %+v", s.name, node, reserved, borrowed, row)
	}
}
