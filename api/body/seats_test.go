package body

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const someTicket = "ticket-0100000000000000000000000000000f"

// checkoutWith decodes a checkout that has these members besides the required ones.
func checkoutWith(t *testing.T, members string) (o Operation, invalid []string) {
	t.Helper()
	var d Decoder
	d.DecodeOperation([]byte(`{"product_id":"p","user":"u",`+members+`}`), Checkout, &o)
	require.Empty(t, d.Problem, members)
	return o, faults(d.Invalid)
}

// TestSeatOptions: a checkout that waits declines overage unless it says otherwise, and options that
// ask for nothing leave it a plain one.
func TestSeatOptions(t *testing.T) {
	for _, c := range []struct {
		members                   string
		want                      *SeatOptions
		waits, continues, overage bool
	}{
		{`"wait_seconds":0,"fallbacks":[]`, nil, false, false, true},
		{`"wait_seconds":1`, &SeatOptions{WaitSeconds: 1}, true, false, false},
		{`"wait_seconds":3600,"allow_overage":true`, &SeatOptions{WaitSeconds: 3600}, true, false, true},
		{`"wait_seconds":1,"allow_overage":null`, &SeatOptions{WaitSeconds: 1}, true, false, false},
		{`"ticket_id":"` + someTicket + `"`, &SeatOptions{Ticket: [16]byte{0: 1, 15: 15}}, true, true, false},
		{`"borrow_seconds":60`, &SeatOptions{BorrowSeconds: 60}, false, false, true},
		{`"borrow_seconds":2592000,"project":"x"`, &SeatOptions{BorrowSeconds: 30 * 86400, Project: []byte("x")}, false, false, true},
		{`"project":"` + strings.Repeat("é", 256) + `"`, &SeatOptions{Project: []byte(strings.Repeat("é", 256))}, false, false, true},
		{`"fallbacks":["a"]`, &SeatOptions{Fallbacks: []string{"a"}}, false, false, true},
		{`"fallbacks":[` + strings.Repeat(`"a",`, 15) + `"b"]`, &SeatOptions{Fallbacks: strings.Split("aaaaaaaaaaaaaaab", "")}, false, false, true},
	} {
		o, invalid := checkoutWith(t, c.members)
		require.Empty(t, invalid, c.members)
		require.Equal(t, c.want, o.Seats, c.members)
		require.Equal(t, []bool{c.waits, c.continues, c.overage}, []bool{o.Seats.Waits(), o.Seats.Continues(), o.AllowOverage}, c.members)
	}
}

func TestInvalidSeatOptions(t *testing.T) {
	const borrows = "/wait_seconds: can't go with borrow_seconds: a checkout that borrows doesn't wait"
	for members, want := range map[string]string{
		`"wait_seconds":-1`:                                    "/wait_seconds: must be an integer from 0 to 3600",
		`"wait_seconds":0.5`:                                   "/wait_seconds: must be an integer from 0 to 3600",
		`"wait_seconds":3601`:                                  "/wait_seconds: must be an integer from 0 to 3600",
		`"wait_seconds":true`:                                  "/wait_seconds: must be an integer",
		`"borrow_seconds":59`:                                  "/borrow_seconds: must be an integer from 60 to 2592000",
		`"borrow_seconds":2592001`:                             "/borrow_seconds: must be an integer from 60 to 2592000",
		`"borrow_seconds":60,"wait_seconds":1`:                 borrows,
		`"borrow_seconds":60,"ticket_id":"` + someTicket + `"`: borrows,
		`"regain":true,"wait_seconds":1`:                       "/regain: can't go with wait_seconds or ticket_id",
		`"ticket_id":1`:                                        "/ticket_id: must be a string",
		`"ticket_id":"` + someTicket[7:] + `"`:                 "/ticket_id: is not a ticket's id",
		`"ticket_id":"` + someTicket + `00"`:                   "/ticket_id: is not a ticket's id",
		`"ticket_id":"` + someTicket + `x"`:                    "/ticket_id: is not a ticket's id",
		`"ticket_id":"ticket-01"`:                              "/ticket_id: is not a ticket's id",
		`"ticket_id":"` + TicketID([16]byte{}) + `"`:           "/ticket_id: is not a ticket's id",
		`"project":"` + strings.Repeat("a", 257) + `"`:         "/project: must be 1 to 256 characters",
		`"fallbacks":"a"`:                                      "/fallbacks: must be a list of the ids of products or licenses",
		`"fallbacks":["a",1]`:                                  "/fallbacks/1: must be a string",
		`"fallbacks":[` + strings.Repeat(`"a",`, 16) + `1]`:    "/fallbacks: has at most 16",
	} {
		_, invalid := checkoutWith(t, members)
		require.Equal(t, []string{want}, invalid, members)
	}
	require.Equal(t, someTicket, TicketID([16]byte{0: 1, 15: 15}))
}

func TestOptionsOfHeartbeatsAndReturns(t *testing.T) {
	var d Decoder
	ops := d.DecodeBatch([]byte(`{"operations":[
		{"op":"heartbeat","lease_id":"lease-1","idle":true}, {"op":"heartbeat","lease_id":"lease-1","idle":false},
		{"op":"heartbeat","lease_id":"lease-1","borrow_seconds":90}, {"op":"return","lease_id":"lease-1","crashed":true}]}`), nil)
	require.Empty(t, d.Problem)
	require.Equal(t, []*SeatOptions{{Idle: true}, nil, {BorrowSeconds: 90}}, []*SeatOptions{ops[0].Seats, ops[1].Seats, ops[2].Seats})
	require.True(t, ops[3].Crashed)
}

// TestHashOfSeatOptions: a repeated checkout may wait for another time, but must ask for the same.
func TestHashOfSeatOptions(t *testing.T) {
	hash := func(members string) uint64 {
		o, invalid := checkoutWith(t, members)
		require.Empty(t, invalid)
		return o.Hash()
	}
	require.Equal(t, hash(`"allow_overage":false`), hash(`"wait_seconds":5`))
	require.Equal(t, hash(`"project":"a","wait_seconds":5`), hash(`"project":"a","ticket_id":"`+someTicket+`"`))
	seen := map[uint64]string{}
	for _, members := range []string{
		`"count":1`, `"project":"a"`, `"project":"b"`, `"borrow_seconds":60`, `"borrow_seconds":61`,
		`"fallbacks":["a"]`, `"fallbacks":["b"]`, `"fallbacks":["a","b"]`, `"fallbacks":["b","a"]`, `"fallbacks":["ab"]`,
	} {
		require.NotContains(t, seen, hash(members), members)
		seen[hash(members)] = members
	}
	require.Equal(t, uint64(0x8d9e5f7df7b1e048), hash(`"project":"a","borrow_seconds":60,"fallbacks":["b","c"]`), "nodes of other releases compare this")
}
