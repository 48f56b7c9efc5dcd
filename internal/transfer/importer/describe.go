package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Describe returns a license's seats and terms, without its days. Licenses that are alike in these have
// the same text.
func (l License) Describe() string {
	parts := []string{fmt.Sprintf("commit_qty %d", l.Seats)}
	add := func(name string, value any, set bool) {
		if set {
			parts = append(parts, fmt.Sprint(name, " ", value))
		}
	}
	t := l.Terms
	add("max_overage", l.Overage, l.Overage != 0)
	add("version", l.Version, l.Version != "")
	add("share", t.Share, cmp.Or(t.Share, "none") != "none")
	add("linger_seconds", t.LingerSeconds, t.LingerSeconds != 0)
	add("max_borrow_days", t.BorrowDays, t.BorrowDays != 0)
	add("named_users", t.NamedUsers, t.NamedUsers != 0)
	add("named_user_change_days", t.NamedChangeDays, t.NamedChangeDays != 0)
	var weights []string
	for _, w := range l.Weights {
		weights = append(weights, strings.TrimSpace(fmt.Sprintf("%s:%d %s", w.ProductID, w.Units, w.Version)))
	}
	add("weights", "["+strings.Join(slices.Sorted(slices.Values(weights)), ", ")+"]", len(weights) > 0)
	for _, name := range AttributeNames {
		add(name, `"`+l.Attributes[name]+`"`, l.Attributes[name] != "")
	}
	return strings.Join(parts, ", ")
}

// Period returns a license's days as they matter from today on.
func (l License) Period(today string) string {
	var parts []string
	if l.Start > today {
		parts = append(parts, "from "+l.Start)
	}
	if l.End != Forever {
		parts = append(parts, "until "+l.End)
	}
	return cmp.Or(strings.Join(parts, " "), "permanent")
}

// SameTerms reports whether two licenses differ in their days and numbers of seats at most.
func (l License) SameTerms(other License) bool {
	l.Seats, l.Overage = other.Seats, other.Overage
	return l.Describe() == other.Describe()
}

// Overlaps reports whether two licenses have a day in common.
func (l License) Overlaps(other License) bool { return l.Start <= other.End && other.Start <= l.End }

// Follows reports whether a license begins on the day after another's last.
func (l License) Follows(other License) bool { return addDays(l.Start, -1) == other.End }

func (w Who) String() string {
	var parts []string
	for _, part := range [][2]string{{"user", w.User}, {"host", w.Host}, {"project", w.Project}, {"key", w.KeyID}, {"group", w.Group}, {"each", w.Per}} {
		if part[1] != "" {
			parts = append(parts, part[0]+" "+part[1])
		}
	}
	return strings.Join(parts, ", ")
}

// Lists returns the lists of rules, in the order of their optionKind.
func (s *Rules) Lists() []*[]Rule {
	return []*[]Rule{&s.Reserve, &s.Max, &s.Include, &s.Exclude, &s.Priority}
}

// Exempts reports whether a max rule only lifts other limits.
func (r Rule) Exempts() bool { return r.Overrides && *r.Seats == core.MaxSeats }

// Foreign reports whether no options file can have given a rule.
func (r Rule) Foreign() bool {
	return r.KeyID != "" || r.Overrides && (r.Group != "" || r.Per != "") && !r.Exempts() || r.Per != "" && r.Who != Who{Per: r.Per} || r.Level != nil && *r.Level < 1
}

// Describe returns a line for each rule, in order.
func (s *Rules) Describe() (lines []string) {
	for i, list := range s.Lists() {
		kind := []string{"reserve", "max", "include", "exclude", "priority"}[i]
		for _, rule := range *list {
			line := fmt.Sprintf("%s %s", kind, rule.Who)
			if n := cmp.Or(rule.Seats, rule.Level); n != nil {
				line = fmt.Sprintf("%s %d for %s", kind, *n, rule.Who)
			}
			if rule.Overrides {
				line += ", overrides"
			}
			if rule.LicenseID != "" || rule.Key != "" {
				line += " for the license " + cmp.Or(rule.LicenseID, "of "+rule.Source.String())
			}
			lines = append(lines, line)
		}
	}
	if s.BorrowLowWater != 0 {
		lines = append(lines, fmt.Sprint("borrow_lowwater ", s.BorrowLowWater))
	}
	if s.IdleSeconds != 0 {
		lines = append(lines, fmt.Sprint("idle_timeout_seconds ", s.IdleSeconds))
	}
	return lines
}

// Describe returns a line for each user and host of a group.
func (g *Group) Describe() (lines []string) {
	for _, user := range g.Users {
		lines = append(lines, "user "+user)
	}
	for _, host := range g.Hosts {
		lines = append(lines, "host "+host)
	}
	return lines
}

// Difference returns the lines that would go, after "- ", and those that would come, after "+ ".
func Difference(have, want []string) (lines []string) {
	only := func(mark string, these, others []string) {
		left := map[string]int{} // equal lines add up
		for _, line := range others {
			left[line]++
		}
		for _, line := range these {
			if left[line]--; left[line] < 0 {
				lines = append(lines, mark+line)
			}
		}
	}
	only("- ", have, want)
	only("+ ", want, have)
	if len(lines) == 0 && !slices.Equal(have, want) {
		return []string{"the same in another order"}
	}
	return lines
}
