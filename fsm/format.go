package fsm

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"

	"github.com/tinylib/msgp/msgp"
)

// Format numbers what nodes send each other and store: commands, queries, results and records.
// A release that adds to them raises LatestFormat by one. It still reads all earlier formats,
// and writes the one that its cluster uses, so nodes of two releases work together and a node
// can go back to its earlier release until the cluster's format rises (shard/format.go).
//
// The format that a sender uses is in the header of its commands and queries. A machine's own
// format is the highest that it has applied, so it rises at the same entry on every replica.
type Format uint8

const (
	// FirstFormat is that of the first release.
	FirstFormat Format = 1
	// LatestFormat is the newest one that this release knows. What each added:
	//
	//	2: the kept refusals of licenses have a Reason in place of a sentence; the directory
	//	   knows the licenses made with their tenants, too; a final deletion ends the tenant's
	//	   contracts; vendors keep the rates of past months; versions compare as vendors write
	//	   them, and hostnames in any case; single sign-on can trust an issuer's addresses;
	//	   both forms of a Salesforce id mean the same record;
	//	   replicas list the keys at their rate limits, and the pending sign-ups; mails about
	//	   new licenses are gathered; who starts again after a crash
	//	   goes on with the use; people who found no seat are counted; operators have tokens of
	//	   their own, and a log of what they change; failed log-ins count for where they come
	//	   from, and accounts say how their users log in; raised prices begin with a month;
	//	   the key that signs tokens can be replaced; people have passkeys; tenants have CAs of
	//	   their own for client certificates; keys can be for metrics; users can ask
	//	   for a seat back; checkouts can wait, borrow and fall back; tenants have seat rules, and
	//	   licenses seat terms; invoices have numbers, parties and tax, and bill fees in advance; charges
	//	   name who caused them, and tenants have budgets; users have a language and a weekly mail, and can
	//	   watch for a free seat; tenants can ask vendors for seats; vendors keep contacts; lists can be searched
	//	3: the licenses of a vendor's product share one pool, and can be add-ons; ends have a grace; meters
	//	   of time count use above the commitment; administrators can end tickets and lingering seats;
	//	   work that grows with a tenant is done in steps; nodes send control messages as MessagePack; history
	//	   lies in segments; audit records have their personal parts apart, and a retention of the tenant's own;
	//	   a move can be resumed; a checkout can be previewed; seats are borrowed for a machine; the root key can be replaced;
	//	   a restore begins an era of ids, ends sessions and is told to every account;
	//	   the enterprise plan has a fee;
	//	   tenants have service accounts; operators' tokens can be for backups or monitoring, and their reads are recorded;
	//	   corrections name their invoices; tax rates have a first day; invoices can be held, paid, mailed, or be statements
	//	   vendors' keys have scopes, and end no wider key; owners are told of another payee
	//	   providers provision users and groups; groups that are not stated stay, and unknown people can be restricted; addresses
	//	   follow the provider; removed users are remembered; keys and webhooks say who made them; leavers can be offboarded
	//	   a tenant that ends a license owes its term; raises are measured by what was agreed for each day; contracts can
	//	   be corrected, annulled, billed elsewhere until a day, and have cycles from their first day; overage can be repriced
	//	   limits of users, keys, group entries and named users depend on plan and operator; such lists change by entries
	//	   keys say what changes about their machines; alerts rise, end by themselves and are limited by kind; Slack and
	//	   PagerDuty get an alert's events in order, and tests; a contact who is a user gets one mail
	//	   the checkout limit of a sign-up follows its plan; vendors know overage records by masked numbers
	//	   people can be erased, names end with the retention, and tenants say who sees them
	//	   licenses have weights and attributes; a checkout can be of several products; a product is found by its
	//	   upper-case spelling; audit records have the application's version
	//	   a successor or add-on inherits weights and attributes; a watch can be for a product with a weight
	//	   ranges of versions can compare as decimals
	//	   tenants are mailed what expires, and licenses that are unusable; free seats are those of the reader; invitations name a plan
	//	4: regions can be renamed; erasures wait for disk space; a move measures its tenant first; the salts of an audit block come from one stream
	//	   an incomplete invoice that goes to a billing system is a statement to its buyer; accounts keep which numbers a restore has lost;
	//	   crediting an included use makes a priced one free; the use of a product says when its licenses end
	//	   changes of contract are decided before the log, and wait whole; licenses can be offers; tenants refuse items
	//	   invitations can be accepted by any tenant; plans count units as what can run at once, and a sale that doesn't fit waits; invoices name units
	//	   so do warnings and requests for seats; the marks of overage seats are those of the pool
	//	   a preview refuses people who have left, tries all fallbacks, and says when a pool is too small
	//	   service accounts have scopes, and owners are told what they change; with hidden names, previews are recorded
	//	   lists of seats can be filtered by product, user and host
	//	   a host rule covers a machine's short and full name; an include can be for one license
	//	   a removed ticket stays removed; a checkout can regain the seats of an expired lease, but not of one that was given back
	//	   a claim counts until SCIM removes the member; a deleted group keeps its restrictions; SCIM takes owners away, except the last
	//	   a product's pools are one supply; leases count at the weight in force; borrowed leases share; a job waits for one product at a time
	//	   a person has dated names, and one key for their seats and charges
	//	5: the groups of a node store their terms and votes together
	//	   an amendment is one item; an annulled license frees its opportunity; renewals are announced; an add-on renews with its license
	//	   invoices name added seats, and the days of a fee that have changed
	//	   holders don't pass the queue; a lease returns to its product's own license
	//	   a created user is a new person; former names keep their rights; a local part is its one active user's; an erasure of unknown IDs is refused
	//	   a refusal for lack of seats has their numbers
	LatestFormat Format = 5
)

// ErrNewer means that something is of a later format than this release knows.
var ErrNewer = errors.New("written by a newer release")

// Check returns an ErrNewer if this release does not know the format.
func (f Format) Check() error {
	if f <= LatestFormat {
		return nil
	}
	return fmt.Errorf("%w: format %d, and this release knows up to %d; start the newer release again", ErrNewer, f, LatestFormat)
}

// Append appends the encoding of m in format f. Fields that a later format added, which have a
// tag such as `since:"3"`, are left out.
func Append(b []byte, m msgp.Marshaler, f Format) ([]byte, error) {
	start := len(b)
	b, err := m.MarshalMsg(b)
	if err != nil || f >= LatestFormat {
		return b, err
	}
	t := tupleOf(reflect.TypeOf(m))
	if t == nil {
		return b, nil
	}
	narrow := narrower{format: f, out: make([]byte, 0, len(b)-start)}
	if _, err := narrow.tuple(t, b[start:]); err != nil {
		return b, fmt.Errorf("encode %T in format %d: %w", m, f, err)
	}
	return append(b[:start], narrow.out...), nil
}

// Needs returns the first format that has every field of m that is set.
func Needs(m msgp.Marshaler) Format {
	if t := tupleOf(reflect.TypeOf(m)); t != nil {
		return t.needs(reflect.ValueOf(m))
	}
	return FirstFormat
}

// tuple describes a type of messages that has fields of later formats, itself or within its
// fields, or a list of such messages.
type tuple struct {
	each   *tuple // of a list
	fields []tupleField
}

type tupleField struct {
	index []int
	since Format
	inner *tuple // nil: the same in every format
}

var tuples sync.Map // reflect.Type → *tuple

// tupleOf returns nil for a type that is the same in every format.
func tupleOf(t reflect.Type) *tuple {
	if known, ok := tuples.Load(t); ok {
		return known.(*tuple) //nolint:forcetypeassert // nothing else is in the map
	}
	found := describe(t)
	tuples.Store(t, found)
	return found
}

func describe(t reflect.Type) *tuple {
	switch t.Kind() {
	case reflect.Pointer:
		return describe(t.Elem())
	case reflect.Slice:
		if each := describe(t.Elem()); each != nil {
			return &tuple{each: each}
		}
	case reflect.Struct:
		d, varies := &tuple{}, false
		for _, field := range reflect.VisibleFields(t) {
			if field.Anonymous && flattened(field) || len(field.Index) > 1 && !flattened(t.Field(field.Index[0])) {
				continue
			}
			f := tupleField{index: field.Index, since: sinceOf(t, field), inner: describe(field.Type)}
			varies = varies || f.since > FirstFormat || f.inner != nil
			d.fields = append(d.fields, f)
		}
		if varies {
			return d
		}
	default:
	}
	return nil
}

// flattened reports whether the fields of an embedded struct are encoded as the outer one's.
func flattened(field reflect.StructField) bool {
	return strings.HasSuffix(field.Tag.Get("msg"), ",flatten")
}

func sinceOf(t reflect.Type, field reflect.StructField) Format {
	tag, later := field.Tag.Lookup("since")
	if !later {
		return FirstFormat
	}
	n, err := strconv.ParseUint(tag, 10, 8)
	if err != nil {
		panic(fmt.Sprintf("%s.%s: since %q is no format", t, field.Name, tag))
	}
	return Format(n)
}

func (t *tuple) needs(v reflect.Value) Format {
	for v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return FirstFormat
		}
		v = v.Elem()
	}
	most := FirstFormat
	if t.each != nil {
		for i := range v.Len() {
			most = max(most, t.each.needs(v.Index(i)))
		}
		return most
	}
	for _, f := range t.fields {
		value := v.FieldByIndex(f.index)
		if value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0 {
			continue
		}
		most = max(most, f.since)
		if f.inner != nil {
			most = max(most, f.inner.needs(value))
		}
	}
	return most
}

// narrower copies an encoded message without the fields of later formats.
type narrower struct {
	format Format
	out    []byte
}

// tuple copies the message, or the list of messages, at the beginning of b. It returns the
// rest.
func (n *narrower) tuple(t *tuple, b []byte) ([]byte, error) {
	if msgp.IsNil(b) { // a nil pointer
		n.out = append(n.out, b[0])
		return b[1:], nil
	}
	size, rest, err := msgp.ReadArrayHeaderBytes(b)
	if err != nil {
		return nil, err
	}
	if t.each != nil {
		n.out = msgp.AppendArrayHeader(n.out, size)
		for range size {
			if rest, err = n.tuple(t.each, rest); err != nil {
				return nil, err
			}
		}
		return rest, nil
	}
	kept := uint32(0)
	for _, f := range t.fields {
		if f.since <= n.format {
			kept++
		}
	}
	n.out = msgp.AppendArrayHeader(n.out, kept)
	for _, f := range t.fields {
		if f.inner != nil && f.since <= n.format {
			rest, err = n.tuple(f.inner, rest)
		} else {
			value := rest
			if rest, err = msgp.Skip(value); err == nil && f.since <= n.format {
				n.out = append(n.out, value[:len(value)-len(rest)]...)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return rest, nil
}
