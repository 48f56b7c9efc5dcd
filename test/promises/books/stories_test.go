package books

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

//go:embed stories.md
var storyTable string

// TestStories plays the first two tables of stories.md.
func TestStories(t *testing.T) {
	t.Parallel()
	for billing, cycle := range map[string]string{"monthly": "monthly", "prepaid": "yearly"} {
		t.Run(billing, func(t *testing.T) {
			t.Parallel()
			var shared, own []tale // the customers of own have no other story
			for line := range strings.Lines(storyTable) {
				cells := strings.Split(line, "|")
				switch {
				case len(cells) != 10 || !slices.Contains([]string{" both ", " " + billing + " "}, cells[2]):
				case strings.Contains(line, "has a plan") || strings.Contains(line, "its account"):
					own = append(own, talesOf(t, cycle, 0, cells[1:])...)
				default:
					shared = append(shared, talesOf(t, cycle, len(shared), cells[1:])...)
				}
			}
			require.Greater(t, len(shared), 50)
			for i := range own {
				own[i].buyer = (i + 2) % 3
			}
			for _, all := range append(slices.Collect(slices.Chunk(own[1:], 3)), append(shared, own[0])) {
				tellAll(t, all, billing == "prepaid", parseDay(t, "1 Feb 2030"))
			}
		})
	}
}

// story is a row of the table, for one kind of customer.
type story struct {
	cycle   string
	steps   map[day][]string
	seats   map[day]int
	refusal day // 0: none
}

// talesOf returns the tales of a row's customers.
func talesOf(t *testing.T, cycle string, number int, cells []string) []tale {
	name, steps, seats, invoiced, refusal, seatsThen, invoicedThen := cells[0], cells[2], cells[3], cells[4], cells[5], cells[6], cells[7]
	counts := func(cell string) map[day]int {
		all := map[day]int{}
		for at, texts := range byDay(t, cell) {
			all[at] = parseNumber(t, texts[0])
		}
		return all
	}
	silent := story{cycle: cycle, steps: byDay(t, steps), seats: counts(seats)}
	all := []tale{{strings.TrimSpace(name), number % 2, float64(parseNumber(t, invoiced)), silent.tell}}
	if strings.TrimSpace(refusal) == "" {
		return all
	}
	refuses := story{cycle, silent.steps, maps.Clone(silent.seats), parseDay(t, refusal)}
	maps.DeleteFunc(refuses.seats, func(at day, _ int) bool { return at >= refuses.refusal })
	maps.Copy(refuses.seats, counts(seatsThen))
	return append(all, tale{all[0].name + ", refused", (number + 1) % 2, float64(parseNumber(t, invoicedThen)), refuses.tell})
}

func byDay(t *testing.T, cell string) map[day][]string {
	all := map[day][]string{}
	for entry := range strings.SplitSeq(cell, ";") {
		when, what, _ := strings.Cut(entry, ":")
		all[parseDay(t, when)] = append(all[parseDay(t, when)], strings.TrimSpace(what))
	}
	return all
}

func parseDay(t *testing.T, text string) day {
	at, err := time.Parse("2 Jan 2006", strings.Join(append(strings.Fields(text), "2028")[:3], " "))
	require.NoError(t, err)
	return dayAt(at)
}

func parseNumber(t *testing.T, text string) int {
	n, err := strconv.Atoi(strings.TrimSpace(text))
	require.NoError(t, err)
	return n
}

// tell looks at the seats on each day of the story, on the day before, and on the first of each month.
func (y story) tell(s *teller) {
	days := slices.Concat(slices.Collect(maps.Keys(y.steps)), slices.Collect(maps.Keys(y.seats)), []day{y.refusal})
	for _, at := range days {
		days = append(days, at-1)
	}
	lastRenewal := parseDay(s.t, "1 Jul 2029")
	for at := s.today; at <= lastRenewal; at = at.nextMonth() {
		days = append(days, at)
	}
	slices.Sort(days)
	var sold []string
	seats := 0
	for _, at := range slices.Compact(days) {
		if at < s.today {
			continue
		}
		s.until(at)
		s.awaitRenewals(sold)
		for _, step := range y.steps[at] {
			sold = y.act(s, sold, step)
		}
		if at == y.refusal {
			s.awaitSeats(seats).refusesLast(sold[len(sold)-1])
		}
		if count, changes := y.seats[at]; changes {
			seats = count
		}
		s.awaitSeats(seats)
		for i := 0; at == lastRenewal && i < len(sold); i++ {
			if s.read(sold[i]).Contract.Renews {
				s.try(s.vendor, "PATCH /licenses/"+sold[i], object{"contract": object{"auto_renew": false}}, nil) // unless it is over
			}
		}
	}
}

var stepForm = regexp.MustCompile(`^(give a trial of|sell|add on|change to|end it|cancel it|correct the last day|(?:revoke|annul) (?:it|the license)|turn the renewal o(?:n|ff))` +
	`(?: (\d+) seats)?(?: for (\d+))?(?: from (\d+ \w+(?: \d+)?))?(?: (?:until|on|to) (\d+ \w+(?: \d+)?))?(, renewing)?$`)

// act takes a step, and returns the licenses that have been sold.
func (y story) act(s *teller, sold []string, step string) []string {
	if deed, own := strings.CutPrefix(step, "the customer "); own {
		s.customerActs(sold, deed)
		return sold
	}
	m := stepForm.FindStringSubmatch(step)
	require.NotNil(s.t, m, step)
	verb, from, until, renewing := m[1], m[4], m[5], m[6] != ""
	count, fee := parseNumber(s.t, "0"+m[2]), float64(parseNumber(s.t, "0"+m[3]))
	switch verb {
	case "revoke it", "annul it":
		s.post(sold[len(sold)-1], strings.Fields(verb)[0])
		if first := s.read(sold[0]); len(sold) > 1 && verb == "annul it" && first.Contract.End < s.today+refusalDays {
			s.await("the renewal is announced", func() bool {
				listed := s.openChange(s.buyer, sold[0]).Refusable
				return len(listed) > 0 && listed[0].Until > first.Contract.End
			})
		}
		return sold
	case "revoke the license", "annul the license":
		s.post(sold[0], strings.Fields(verb)[0])
		return sold
	case "turn the renewal on", "turn the renewal off":
		s.patch(s.buyer, sold[0], object{"contract": object{"auto_renew": verb == "turn the renewal on"}})
		return sold
	case "correct the last day":
		s.patch(s.buyer, sold[0], object{"contract": object{"end_date": parseDay(s.t, until)}, "correct_from": s.today})
		return sold
	case "cancel it":
		s.patch(s.buyer, sold[0], object{"contract": object{"end_date": parseDay(s.t, until), "auto_renew": false}})
		return sold
	case "change to", "end it":
		change := object{}
		if count > 0 {
			change["entitlement"] = seats(count, fee)
		}
		if from != "" {
			change["effective_date"] = parseDay(s.t, from)
		}
		if until != "" {
			change["contract"] = object{"end_date": parseDay(s.t, until)}
		}
		s.patch(s.buyer, sold[len(sold)-1], change)
		return sold
	}
	options := []option{contract("billing_cycle", y.cycle), contract("auto_renew", renewing)}
	if from != "" {
		options = append(options, contract("start_date", parseDay(s.t, from)))
	}
	if until != "" {
		options = append(options, contract("end_date", parseDay(s.t, until)))
	}
	switch {
	case verb == "give a trial of":
		options = append(options, free)
	case verb == "add on":
		options = append(options, addOn)
	case len(sold) > 0 && s.read(sold[0]).Annulled: // the CRM sends the same opportunity again
		options = append(options, func(r object) { r["crm_opportunity_id"] = s.read(sold[0]).Opportunity })
	case len(sold) > 0 && s.read(sold[0]).Entitlement.Pricing.Fee == 0:
		s.expect(!s.try(s.vendor, "POST /licenses/generate", s.request(count, fee, options...), nil), "a sale overlaps a trial")
		if strings.Contains(s.refusal, "revoke the trial and repeat") {
			s.post(sold[0], "revoke")
		} else if strings.Contains(s.refusal, "amend the trial to end on the day before") {
			s.patch(s.buyer, sold[0], object{"contract": object{"end_date": parseDay(s.t, from) - 1}})
		}
	}
	var l license // it may have to wait for a larger plan
	s.must(s.vendor, "POST /licenses/generate", s.request(count, fee, options...), &l)
	return append(sold, l.ID)
}

// customerActs takes a step of the customer's.
func (s *teller) customerActs(sold []string, deed string) {
	switch deed {
	case "has a plan of 100 seats":
		s.must(s.operator(), "PATCH /tenants/"+s.buyer.id, object{"plan": "startup"}, nil)
	case "upgrades its plan":
		s.must(s.operator(), "PATCH /tenants/"+s.buyer.id, object{"plan": "enterprise"}, nil)
	case "deletes its account":
		s.must(s.owner(s.buyer), "POST /deletion", object{"tenant_id": s.buyer.id}, nil)
	case "cancels the deletion":
		s.must(s.owner(s.buyer), "DELETE /deletion", nil, nil)
	case "refuses the license":
		s.expect(s.gets(7), "its seats and the add-on's are refused").refuses(sold[0], "license", true)
	case "refuses the renewal":
		s.refusesLast(sold[0])
	case "refuses the add-on's renewal":
		s.refuses(sold[1], "renewal", true)
	case "tries to accept it":
		listed := s.openChange(s.buyer, sold[0]).Acceptable.ID != ""
		prices := object{"commit_fee_monthly": s.read(sold[0]).Entitlement.Pricing.Fee, "overage_per_use": 500}
		s.expect(s.try(s.owner(s.buyer), "POST /licenses/"+sold[0]+"/accept-price", prices, nil) == listed, "it is listed as acceptable: %v", listed)
	default:
		require.Fail(s.t, "no such step", deed)
	}
}

// awaitRenewals waits until the node has ended the terms that are over.
func (s *teller) awaitRenewals(sold []string) {
	for _, id := range sold {
		s.await("a term ends", func() bool {
			l := s.read(id)
			return l.Contract.End >= s.today || l.Status == "expired" || l.Status == "revoked"
		})
	}
}

// awaitSeats is has for a day on which the node may still have to apply a change.
func (s *teller) awaitSeats(count int) *teller {
	s.await(fmt.Sprintf("%q has %d seats on %s", s.name, count, s.today), func() bool { return (count == 0 || s.gets(count)) && !s.gets(count+1) })
	return s
}

// refusesLast refuses a license's latest amendment, or else the license, or else its renewal.
func (s *teller) refusesLast(id string) {
	listed := s.openChange(s.buyer, id).Refusable
	if len(listed) > 1 && listed[len(listed)-1].Kind == "renewal" {
		listed = listed[:len(listed)-1]
	}
	if s.expect(len(listed) > 0, "nothing can be refused"); len(listed) > 0 {
		s.refuses(id, listed[len(listed)-1].Item, true)
	}
}
