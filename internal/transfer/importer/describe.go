package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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

// Overlaps reports whether two licenses have a day in common.
func (l License) Overlaps(other License) bool { return l.Start <= other.End && other.Start <= l.End }

func (w Who) String() string {
	var parts []string
	for _, part := range [][2]string{{"user", w.User}, {"host", w.Host}, {"project", w.Project}, {"key", w.KeyID}, {"group", w.Group}, {"each", w.Per}} {
		if part[1] != "" {
			parts = append(parts, part[0]+" "+part[1])
		}
	}
	return strings.Join(parts, ", ")
}

// Describe returns a line for each rule, in order.
func (s *Rules) Describe() (lines []string) {
	for _, list := range []struct {
		kind  string
		rules []Rule
	}{{"reserve", s.Reserve}, {"max", s.Max}, {"include", s.Include}, {"exclude", s.Exclude}, {"priority", s.Priority}} {
		for _, rule := range list.rules {
			if n := cmp.Or(rule.Seats, rule.Level); n != nil {
				lines = append(lines, fmt.Sprintf("%s %d for %s", list.kind, *n, rule.Who))
			} else {
				lines = append(lines, fmt.Sprintf("%s %s", list.kind, rule.Who))
			}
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
		others = slices.Sorted(slices.Values(others))
		for _, line := range these {
			if _, found := slices.BinarySearch(others, line); !found {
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
