package main

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func TestJobJudge(t *testing.T) {
	granted := map[string][]jobPart{
		"ann": {{"l1", "solver", 2, 6, 0}, {"l2", "hpc", 1, 0, 0}},
		"ben": {{"l3", "mesher", 2, 4, 0}, {"l4", "solver", 2, 6, 2}},
	}
	records := func(action, user string) (all []mgmt.Audit) {
		for _, p := range granted[user] {
			all = append(all, mgmt.Audit{Action: action, Result: "success", User: user, LeaseID: &p.Lease, Product: p.Product, Count: p.Count, Units: p.Units})
		}
		return all
	}
	annIn, annOut, benIn, benOut := records("checkout", "ann"), records("return", "ann"), records("checkout", "ben"), records("return", "ben")
	for name, c := range map[string]struct {
		audit []mgmt.Audit
		uses  int64
		want  []flaw
	}{
		"one after the other": {slices.Concat(annIn, annOut, benIn, benOut), 2, nil},
		"too many units":      {slices.Concat(annIn, benIn, annOut, benOut), 2, []flaw{flawOver}},
		"half granted":        {slices.Concat(annIn[:1], annOut, benIn, benOut), 2, []flaw{flawDoubled}},
		"half returned":       {slices.Concat(annIn, annOut, benIn, benOut[:1]), 2, []flaw{flawDoubled}},
		"not returned":        {slices.Concat(annIn, annOut, benIn), 2, []flaw{flawLost}},
		"charged twice":       {slices.Concat(annIn, annOut, benIn, benOut), 4, []flaw{flawCharge}},
	} {
		found := newFindings()
		found.quiet = true
		judgeJobsOf(found, "n1", granted, &replicaView{audit: c.audit, overage: []mgmt.Overage{{LeaseID: "l4", Uses: c.uses}}})
		require.Equal(t, c.want, slices.Sorted(maps.Keys(found.counts())), name)
	}
}
