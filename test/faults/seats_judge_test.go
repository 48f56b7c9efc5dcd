package main

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// holds is a visit that was granted at once; times are in milliseconds, and until 0 is for good.
func holds(g guest, from, until int64) visit {
	return visit{guest: g, count: g.most, asked: from*1e6 - 1, granted: from * 1e6, returned: until * 1e6}
}

// waited is one that got a ticket, and its last 202 for a request sent at until.
func waited(g guest, from, until int64) visit {
	return visit{guest: g, count: g.most, asked: from*1e6 - 1, ticketed: from * 1e6, denied: from * 1e6, waiting: until * 1e6}
}

// TestSeatJudge shows the judge each broken promise, beside the nearest history that keeps it.
func TestSeatJudge(t *testing.T) {
	queue, reserved, limited, shared, lingering := &seatPlans[0], &seatPlans[1], &seatPlans[2], &seatPlans[3], &seatPlans[4]
	one := func(user string, seats int64) guest { return guest{user: user, most: seats} }
	cases := []struct {
		name   string
		terms  *seatTerms
		visits []visit
		want   []flaw
	}{
		{"one after the other", queue, []visit{holds(one("a", 4), 1, 5), holds(one("b", 1), 6, 0)}, nil},
		{"a fifth seat", queue, []visit{holds(one("a", 4), 1, 5), holds(one("b", 1), 4, 0)}, []flaw{flawOver}},
		{"below the floor", queue, []visit{holds(guest{"a", "", 2, borrows}, 1, 0), holds(guest{"b", "", 1, borrows}, 2, 3)}, []flaw{flawOver}},
		{"overtaken", queue, []visit{waited(one("a", 2), 1, 9), holds(one("b", 1), 5, 6)}, []flaw{flawOvertaken}},
		{"offered meanwhile", queue, []visit{waited(one("a", 2), 1, 4), holds(one("b", 1), 5, 6)}, nil},
		{"passed by priority", queue, []visit{waited(one("a", 2), 1, 9), holds(one(seatVIP, 1), 5, 6)}, nil},
		{"passed for a reserved seat", reserved, []visit{waited(one("a", 2), 1, 9), holds(one(seatOwner, 1), 5, 6)}, nil},
		{"reserved seat with another", reserved, []visit{holds(one("a", 2), 1, 0), holds(one("b", 2), 2, 0)}, []flaw{flawOver}},
		{"reserved seat refused", reserved, []visit{waited(one(seatOwner, 1), 1, 1)}, []flaw{flawKept}},
		{"a user's limit", limited, []visit{holds(one("a", 2), 1, 0), holds(one("a", 1), 2, 0)}, []flaw{flawOver}},
		{"a project's limit", limited, []visit{holds(guest{"a", "small", 2, waits}, 1, 0), holds(guest{"b", "small", 2, waits}, 2, 0)}, []flaw{flawOver}},
		{"shared by one user", shared, []visit{holds(one("a", 3), 1, 0), holds(one("a", 2), 2, 0), holds(one("b", 1), 3, 0)}, nil},
		{"shared by two", shared, []visit{holds(one("a", 3), 1, 0), holds(one("b", 2), 2, 0)}, []flaw{flawOver}},
		{"lingering seat with another", lingering, []visit{holds(one("a", 4), 1, 5), holds(one("b", 1), 1000, 0)}, []flaw{flawOver}},
		{"lingering is over", lingering, []visit{holds(one("a", 4), 1, 5), holds(one("b", 1), 3005, 0)}, nil},
		{"lingering seat refused", lingering, []visit{holds(one("a", 1), 1, 5), waited(one("a", 1), 1000, 1000)}, []flaw{flawKept}},
	}
	for _, c := range cases {
		found := newFindings()
		found.quiet = true
		c.terms.judge(found, c.visits)
		require.Equal(t, c.want, slices.Sorted(maps.Keys(found.counts())), c.name)
	}
}

func TestRunWithoutSeatsTestedNothing(t *testing.T) {
	require.Equal(t, []string{"checkout"}, (&seatTally{}).missing(time.Second))
	require.Empty(t, (&seatTally{Granted: 1}).missing(time.Second))
	require.Contains(t, (&seatTally{Granted: 1}).missing(time.Minute), "wait")
}
