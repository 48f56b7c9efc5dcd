package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRemovedTicketStaysRemoved(t *testing.T) {
	removed := core.WhyTicketRemoved.Text()
	for _, items := range [][]license.Item{{item("solver", 1)}, {item("solver", 1), item("hpc", 8)}} {
		d := jobDesk(t, 1, 8)
		d.seatOf("solver", "ann", 1)
		first, next := d.patientJob("bob", items...), d.patientJob("bob", items...)
		next.Options.Continues = true
		d.enqueue(first)
		d.reopen()
		carryOut(d, license.OpEndHold, &license.EndHold{By: platform, Intent: first.Intent})
		d.reopen()
		d.pass(core.IdempotencyAfterEnd.Milliseconds() - 1000)
		turnDown(d, license.OpCheckout, next, core.SeatNotAllowed, removed)
		turnDown(d, license.OpCheckout, first, core.SeatNotAllowed, removed)
		another := *first
		another.Intent = intentOf("another")
		require.EqualValues(t, 1, d.enqueue(&another).Place)

		to := emptyGroup(t, fastStore())
		to.now = d.now
		move := beginTransfer(t, d.rig, to, d.name, 2)
		move.complete()
		move.settle(to)
		retry := encode(license.OpCheckout.Op, d.name, 2, first)
		require.Equal(t, removed, decodeLease(t, to.apply(retry)[0]).Detail)
		to.now = d.now + 1000
		require.NotNil(t, decodeLease(t, to.apply(retry)[0]).Ticket)
	}
}

func TestFormat3ForgetsARemovedTicket(t *testing.T) {
	d := memoryDeskIn(t, 3, "acme")
	d.provide("cad", 1, 0)
	d.seat("ann", 1)
	c := d.patientWish("bob", 1)
	carryOut(d, license.OpEndHold, &license.EndHold{By: platform, Intent: d.enqueue(c).Intent})
	d.enqueue(c)
}
