package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestBacklogOfALargeLease(t *testing.T) {
	for name, c := range map[string]struct {
		seats, committed int64
		rules            []license.SeatRule
		story            func(d *desk)
		cost             int64
	}{
		"the holder's own charges": {seats: 1000, committed: 1000, story: func(d *desk) {
			for range 1000 {
				d.seat("ann", 1)
			}
		}},
		"some seats are reserved": {seats: 1000, committed: 2000, rules: []license.SeatRule{reserve("a*", 1400)}, cost: 400, story: func(d *desk) {
			d.seat("ann", 1000)
			d.crowd("b", 1000)
		}},
		"short jobs come before the restart": {seats: 400, committed: 800, story: func(d *desk) {
			for range 40 {
				d.giveBack(d.seat("ann", 1))
			}
			d.seat("ann", 400)
			d.crowd("b", 400)
		}},
		"most seats go to one lease": {seats: 300_000, committed: 600_000, story: func(d *desk) {
			d.seat("ann", 300_000)
			d.seat("ben", 299_000)
			d.crowd("c", 1000)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			returned, dead := twins(t, c.seats, func(d *desk) {
				if d.provide("lic", c.committed, c.seats, priced(1)); c.rules != nil {
					d.setSeatRules(c.rules...)
				}
			}, c.story)
			require.Equal(t, [2]int64{c.cost, c.cost}, [2]int64{returned, dead})
		})
	}
}

func TestBacklogOfManyRestarts(t *testing.T) {
	require.Zero(t, workOffManyRestarts(t).cost())
}

// workOffManyRestarts takes many entries, each at a later time.
func workOffManyRestarts(t *testing.T) *desk {
	d := poolDesk(t)
	d.provide("lic", 2000, 1000, metered(core.UnitPersonDay))
	dead := d.seat("ann", 1000)
	d.pass(second)
	for range 1000 {
		d.seat("ann", 1)
	}
	d.crowd("b", 1000)
	d.crash(dead)
	for due := d.m.Due(d.now); due != nil; due = d.m.Due(d.now) {
		d.now++
		d.apply(due)
	}
	return d
}
