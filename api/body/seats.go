package body

import (
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// fieldsOfSeats are the members of a checkout that SeatOptions holds.
const fieldsOfSeats = fieldWait | fieldTicket | fieldFallbacks | fieldProject | fieldBorrow | fieldWith

// SeatOptions are the members for waiting, borrowing and the like.
type SeatOptions struct {
	WaitSeconds   int64
	Ticket        [16]byte // zero: none
	Fallbacks     []string
	With          []license.Item
	Project       []byte
	BorrowSeconds int64
	Idle          bool
	Settlement    []byte // of a return: the JSON object as sent
}

// Continues reports whether a checkout names its ticket. s may be nil.
func (s *SeatOptions) Continues() bool { return s != nil && s.Ticket != [16]byte{} }

// Waits reports whether a checkout joins the queue, or stays in it. s may be nil.
func (s *SeatOptions) Waits() bool { return s != nil && (s.WaitSeconds > 0 || s.Continues()) }

const ticketPrefix = "ticket-"

// TicketID returns the text form of a ticket.
func TicketID(ticket [16]byte) string { return ticketPrefix + hex.EncodeToString(ticket[:]) }

// ParseTicketID is the reverse of TicketID.
func ParseTicketID(text string) (ticket [16]byte, ok bool) {
	digits, ok := strings.CutPrefix(text, ticketPrefix)
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil || len(raw) != len(ticket) {
		return ticket, false
	}
	return [16]byte(raw), [16]byte(raw) != ticket
}

// seatMember decodes the value of one of these members.
func (d *Decoder) seatMember(f field, o *Operation) {
	if o.Seats == nil {
		o.Seats = &SeatOptions{}
	}
	switch s := o.Seats; f {
	case fieldWait:
		s.WaitSeconds = d.number64("/wait_seconds", 0, int64(core.MaxWait.Seconds()))
	case fieldTicket:
		var ok bool
		text := d.text("/ticket_id", core.MaxIDLength, byteCount)
		if s.Ticket, ok = ParseTicketID(string(text)); text != nil && !ok {
			d.complain("/ticket_id", "is not a ticket's id")
		}
	case fieldFallbacks:
		s.Fallbacks = d.fallbacks()
	case fieldWith:
		s.With = d.with()
	case fieldProject:
		s.Project = d.text("/project", core.MaxUserLength, utf8.RuneCount)
	case fieldBorrow:
		s.BorrowSeconds = d.number64("/borrow_seconds", int64(core.MinTTL.Seconds()), core.MaxBorrowDays*24*60*60)
	case fieldSettlement:
		s.Settlement = d.object("/settlement", core.MaxBodyBytes)
	default:
		s.Idle = d.boolean("/idle")
	}
}

func (d *Decoder) fallbacks() (names []string) {
	if !d.open('[') {
		d.wrongType("/fallbacks", "must be a list of the ids of products or licenses")
		return nil
	}
	i := 0
	for first := true; d.more(&first, ']'); i++ {
		if i >= core.MaxFallbacks {
			d.Skip()
			continue
		}
		names = append(names, string(d.id("/fallbacks/"+strconv.Itoa(i))))
	}
	if i > core.MaxFallbacks {
		d.complain("/fallbacks", "has at most %d", core.MaxFallbacks)
	}
	return names
}

// finishSeats applies what these members mean for others.
func (d *Decoder) finishSeats(o *Operation) {
	s := o.Seats
	d.refuseRepeated(o)
	switch {
	case len(s.With) > 0 && s.BorrowSeconds > 0:
		d.complain("/with", "can't go with borrow_seconds: borrow each product by itself")
	case s.Waits() && s.BorrowSeconds > 0:
		d.complain("/wait_seconds", "can't go with borrow_seconds: a checkout that borrows doesn't wait")
	case s.Waits() && o.Regain:
		d.complain("/regain", "can't go with wait_seconds or ticket_id")
	case s.Waits() && o.seen&fieldOverage == 0:
		o.AllowOverage = false
	case !s.Waits() && !s.Idle && s.BorrowSeconds == 0 && s.Project == nil && len(s.Fallbacks)+len(s.With) == 0 && s.Settlement == nil:
		o.Seats = nil
	}
}
