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
	// OldestServedFormat is the oldest one in which a cluster serves. Older data is switched to it first, so only
	// the machines, which replay old entries, know the formats before it.
	OldestServedFormat Format = 5
	// LatestFormat is the newest one that this release knows. The `since` tags and the format*.go files say what each has changed.
	//
	//	1 (0.1): pools, leases, overage and the audit log
	//	2 (0.2): the queue, borrowing, seat rules, numbered invoices, operators' tokens; the directory knows all licenses
	//	3 (0.3): one pool for a product, weights and jobs, history in segments, corrections, SCIM, erasure
	//	4 (0.4): contracts are decided before the log, leases can be regained, a person has dated names
	//	5 (1.0): an amendment is one item, renewals are announced, holders don't pass the queue
	//	6 (1.2): a replacement continues the use of its lease; a renewal follows from the facts, and begins a billing cycle;
	//	         a fee's share names its term; a dismissed credit can be undone; an add-on without committed seats adds no named users
	LatestFormat Format = 6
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
