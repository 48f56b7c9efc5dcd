package body

import (
	"strconv"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Kind is the kind of operation that a body, or an entry of a batch, requests.
type Kind uint8

// The kinds. None means not known yet, or invalid.
const (
	None Kind = iota
	Checkout
	Heartbeat
	Return
)

// field is a set of an Operation's members.
type field uint32

const (
	fieldOp field = 1 << iota
	fieldKey
	fieldProduct
	fieldUser
	fieldVendor
	fieldCount
	fieldVersion
	fieldTTL
	fieldOverage
	fieldToken
	fieldMetadata
	fieldLease
	fieldCrashed
	fieldWait
	fieldTicket
	fieldFallbacks
	fieldProject
	fieldBorrow
	fieldIdle
	fieldSettlement
	fieldNonce
	fieldWith
	fieldRegain
)

var fieldNames = [...]string{"op", "idempotency_key", "product_id", "user", "vendor_id", "count",
	"version", "ttl_seconds", "allow_overage", "token", "metadata", "lease_id", "crashed",
	"wait_seconds", "ticket_id", "fallbacks", "project", "borrow_seconds", "idle", "settlement", "nonce", "with", "regain"}

// fieldsOf are the members that an Operation may have, requiredOf those that it must have.
var (
	fieldsOf = [...]field{
		None:      ^fieldSettlement, // too costly to verify for a batch
		Checkout:  fieldProduct | fieldUser | fieldVendor | fieldCount | fieldVersion | fieldTTL | fieldOverage | fieldRegain | fieldToken | fieldNonce | fieldMetadata | fieldsOfSeats,
		Heartbeat: fieldLease | fieldToken | fieldNonce | fieldBorrow | fieldIdle,
		Return:    fieldLease | fieldCrashed | fieldSettlement,
	}
	requiredOf = [...]field{
		None:      fieldOp,
		Checkout:  fieldProduct | fieldUser,
		Heartbeat: fieldLease,
		Return:    fieldLease,
	}
)

// Operation is a decoded body, or one operation of a batch. Its byte slices
// alias the request's body.
type Operation struct {
	Kind         Kind
	AllowOverage bool
	Regain       bool
	Token        bool
	Crashed      bool
	Count        int64
	TTLSeconds   int64
	Product      []byte
	Vendor       []byte
	User         []byte
	Version      []byte
	Key          []byte // idempotency_key in a batch
	Nonce        []byte // for the token alone: it is no part of a command
	Metadata     []byte // the JSON object as sent
	// Seats is nil unless the body has a member that a plain checkout, heartbeat or return doesn't.
	Seats *SeatOptions
	// Lease is 0 if the text is not a lease id.
	Lease core.LeaseID
	// Invalid holds the errors of an operation in a batch.
	Invalid []FieldError

	seen field
}

// FieldError describes an error in one value of a request.
type FieldError struct {
	Pointer   string // JSON pointer into the body (RFC 6901), or
	Parameter string // the query parameter's name, or
	Header    string // the header's name
	// Detail is the key of a problem.Message, and Args are its arguments.
	Detail string
	Args   []any
}

// Decoder decodes the bodies of lease operations. Syntax errors and unknown or duplicate
// members abort decoding (400); all other errors are collected in Invalid (422).
type Decoder struct {
	Reader
	Invalid []FieldError
}

// Reset starts a new body.
func (d *Decoder) Reset(body []byte) {
	d.Reader.Reset(body)
	d.Invalid = nil
}

func (d *Decoder) complain(name, detail string, args ...any) {
	d.Invalid = append(d.Invalid, FieldError{Pointer: name, Detail: detail, Args: args})
}

// DecodeOperation decodes a body of the given kind.
func (d *Decoder) DecodeOperation(body []byte, kind Kind, o *Operation) {
	d.Reset(body)
	d.operation(kind, o)
	d.End()
}

// operation decodes one object. If kind is None, its "op" member determines the kind.
func (d *Decoder) operation(kind Kind, o *Operation) {
	*o = Operation{Kind: kind, Count: 1, AllowOverage: true, TTLSeconds: int64(core.DefaultTTL.Seconds())}
	if !d.open('{') {
		d.Skip()
		if !d.Failed() {
			d.complain("", "must be an object")
		}
		return
	}
	allowed, null := fieldsOf[kind], field(0)
	for first := true; d.more(&first, '}'); {
		name := d.key()
		f := fieldOf(name)
		switch {
		case d.Failed():
			return
		case f&allowed == 0:
			d.fail("unknown member %s", quoteName(name))
			return
		case o.seen&f != 0:
			d.duplicate(name)
			return
		}
		o.seen |= f
		if d.peek() == 'n' {
			d.literal("null")
			null |= f
			continue
		}
		d.member(f, o)
	}
	if d.Failed() {
		return
	}
	o.seen &^= null // the same as left out
	if kind == None && o.Kind != None {
		if stray := o.seen &^ (fieldsOf[o.Kind] | fieldOp | fieldKey); stray != 0 {
			d.fail("unknown member " + strconv.Quote(stray.first()) + " of this op")
			return
		}
	}
	if kind == None && o.seen&fieldOp != 0 && o.Kind == None {
		return // op is invalid, so the required members are unknown
	}
	for missing := requiredOf[o.Kind] &^ o.seen; missing != 0; missing &= missing - 1 {
		d.complain("/"+missing.first(), "is required")
	}
	if o.Seats != nil {
		d.finishSeats(o)
	}
}

// first names the lowest member of the set.
func (f field) first() string {
	for i, name := range fieldNames {
		if f&(1<<i) != 0 {
			return name
		}
	}
	return ""
}

func fieldOf(name []byte) field {
	for i, n := range fieldNames {
		if n == string(name) {
			return 1 << i
		}
	}
	return 0
}

// member decodes the value of one member.
func (d *Decoder) member(f field, o *Operation) {
	switch f {
	case fieldOp:
		d.op(o)
	case fieldKey:
		o.Key = d.text("/idempotency_key", core.MaxIdempotencyKeyLength, byteCount)
	case fieldProduct:
		o.Product = d.id("/product_id")
	case fieldVendor:
		o.Vendor = d.id("/vendor_id")
	case fieldUser:
		o.User = d.text("/user", core.MaxUserLength, utf8.RuneCount)
	case fieldVersion:
		o.Version = d.text("/version", core.MaxIDLength, byteCount)
	case fieldCount:
		o.Count = d.number64("/count", 1, core.MaxSeatsPerCheckout)
	case fieldTTL:
		o.TTLSeconds = d.number64("/ttl_seconds", int64(core.MinTTL.Seconds()), int64(core.MaxTTL.Seconds()))
	case fieldOverage:
		o.AllowOverage = d.boolean("/allow_overage")
	case fieldRegain:
		o.Regain = d.boolean("/regain")
	case fieldToken:
		o.Token = d.boolean("/token")
	case fieldNonce:
		o.Nonce = d.text("/nonce", core.MaxIDLength, byteCount)
	case fieldMetadata:
		o.Metadata = d.object("/metadata", core.MaxMetadataBytes)
	case fieldCrashed:
		o.Crashed = d.boolean("/crashed")
	case fieldLease:
		// A text that is not a lease id becomes lease 0, which never exists. That way the key
		// is checked first, and the lease is then not found.
		o.Lease, _ = core.ParseLeaseID(string(d.text("/lease_id", core.MaxIDLength, byteCount)))
	default:
		d.seatMember(f, o)
	}
}

func (d *Decoder) op(o *Operation) {
	switch string(d.text("/op", core.MaxIDLength, byteCount)) {
	case "checkout":
		o.Kind = Checkout
	case "heartbeat":
		o.Kind = Heartbeat
	case "return":
		o.Kind = Return
	case "": // already reported
	default:
		d.complain("/op", `must be "checkout", "heartbeat" or "return"`)
	}
}

func byteCount(b []byte) int { return len(b) }

// text decodes a string with a length of 1 to most.
func (d *Decoder) text(name string, most int, length func([]byte) int) []byte {
	if d.peek() != '"' {
		d.wrongType(name, "must be a string")
		return nil
	}
	s := d.str()
	if d.Failed() {
		return nil
	}
	if n := length(s); n < 1 || n > most {
		d.complain(name, "must be 1 to "+strconv.Itoa(most)+" characters")
		return nil
	}
	for _, c := range s {
		if c < ' ' || c == 0x7f { // would end up in logs, the audit log and CSV files
			d.complain(name, "must not have control characters")
			return nil
		}
	}
	return s
}

// id decodes a vendor's or product's id.
func (d *Decoder) id(name string) []byte {
	s := d.text(name, core.MaxIDLength, byteCount)
	if s != nil && core.ValidateID(string(s)) != nil {
		d.complain(name, core.ErrID.Error())
		return nil
	}
	return s
}

// number64 decodes an integer from least to most.
func (d *Decoder) number64(name string, least, most int64) int64 {
	if c := d.peek(); c != '-' && (c < '0' || c > '9') {
		d.wrongType(name, "must be an integer")
		return 0
	}
	n, ok := d.integer()
	if d.Failed() {
		return 0
	}
	if !ok || n < least || n > most {
		d.complain(name, "must be an integer from "+strconv.FormatInt(least, 10)+" to "+strconv.FormatInt(most, 10))
	}
	return n
}

func (d *Decoder) boolean(name string) bool {
	switch d.peek() {
	case 't':
		d.literal("true")
		return !d.Failed()
	case 'f':
		d.literal("false")
	default:
		d.wrongType(name, "must be true or false")
	}
	return false
}

// object returns an object as its JSON text.
func (d *Decoder) object(name string, most int) []byte {
	if d.packed {
		return d.packedObject(name, most)
	}
	if d.peek() != '{' {
		d.wrongType(name, "must be an object")
		return nil
	}
	start := d.at
	d.Skip()
	if d.Failed() {
		return nil
	}
	if d.at-start > most {
		d.complain(name, "must be at most %d bytes", most)
		return nil
	}
	return d.Reader.text[start:d.at]
}

func (d *Decoder) wrongType(name, detail string) {
	d.Skip()
	if !d.Failed() {
		d.complain(name, detail)
	}
}
