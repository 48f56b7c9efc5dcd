package api

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const hexDigits = "0123456789abcdef"

// appendString appends s as a JSON string. Invalid UTF-8 becomes U+FFFD; '<' and '&' are
// escaped, so that the body is harmless if it is displayed as HTML.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	plain := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if c >= ' ' && c != '"' && c != '\\' && c != '<' && c != '&' {
				i++
				continue
			}
			b = append(b, s[plain:i]...)
			switch c {
			case '"', '\\':
				b = append(b, '\\', c)
			case '\n':
				b = append(b, '\\', 'n')
			case '\t':
				b = append(b, '\\', 't')
			default:
				b = append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
			}
			i++
			plain = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && size == 1 {
			b = append(b, s[plain:i]...)
			b = append(b, "\ufffd"...)
			i++
			plain = i
			continue
		}
		i += size
	}
	b = append(b, s[plain:]...)
	return append(b, '"')
}

// appendTime appends a quoted RFC 3339 time in UTC, with milliseconds unless they are zero.
func appendTime(b []byte, millis int64) []byte {
	b = time.UnixMilli(millis).UTC().AppendFormat(append(b, '"'), time.RFC3339) // much quicker than any other layout
	if part := (millis%1000 + 1000) % 1000; part != 0 {
		b = append(b[:len(b)-1], '.', byte('0'+part/100), byte('0'+part/10%10), byte('0'+part%10), 'Z')
	}
	return append(b, '"')
}

// appendDate appends the quoted UTC day of a time, or null for 0.
func appendDate(b []byte, millis int64) []byte {
	if millis == 0 {
		return append(b, "null"...)
	}
	b = append(b, '"')
	b = time.UnixMilli(millis).UTC().AppendFormat(b, time.DateOnly)
	return append(b, '"')
}

func appendMember(b []byte, name, value string) []byte {
	b = append(b, name...)
	return appendString(b, value)
}

func appendNumber(b []byte, name string, value int64) []byte {
	b = append(b, name...)
	return strconv.AppendInt(b, value, 10)
}

// appendLeaseID appends a quoted lease id; its text needs no escaping.
func appendLeaseID(b []byte, id core.LeaseID) []byte {
	b = append(b, `"lease-`...)
	b = strconv.AppendUint(b, uint64(id), 10)
	return append(b, '"')
}

// appendGrant appends the members of a checkout's reply, without the closing brace.
func appendGrant(b []byte, l *license.Lease) []byte {
	b = appendLeaseID(append(b, `"lease_id":`...), l.ID)
	b = appendMember(b, `,"license_id":`, string(l.LicenseID))
	b = appendMember(b, `,"product_id":`, string(l.ProductID))
	b = appendMember(b, `,"user":`, l.User)
	b = appendMember(b, `,"type":`, string(l.Type()))
	b = appendNumber(b, `,"count":`, l.Count)
	b = appendNumber(b, `,"overage_count":`, l.OverageCount)
	b = appendTime(append(b, `,"issued_at":`...), l.IssuedMillis)
	b = appendTime(append(b, `,"expires_at":`...), l.ExpiresMillis)
	b = appendNumber(b, `,"heartbeat_seconds":`, l.TTLMillis/3000)
	if l.Extra != nil {
		b = appendExtra(b, l.Extra)
	}
	if l.End != core.EndNone { // a repeated request, for a lease that is over
		b = appendTime(append(b, `,"ended_at":`...), l.EndedMillis)
		b = appendMember(b, `,"reason":`, l.End.String())
	}
	return b
}

// appendUnlessZero is appendNumber for a member that is left out while it is 0.
func appendUnlessZero(b []byte, name string, value int64) []byte {
	if value == 0 {
		return b
	}
	return appendNumber(b, name, value)
}

// appendExtra appends the members that say how a lease has its seats.
func appendExtra(b []byte, x *license.LeaseExtra) []byte {
	if x.Borrowed {
		b = append(b, `,"borrowed":true`...)
	}
	return appendUnlessZero(b, `,"shared_count":`, x.SharedCount)
}

// appendBeat appends the members of a heartbeat's reply.
func appendBeat(b []byte, l *license.Lease) []byte {
	b = appendLeaseID(append(b, `"lease_id":`...), l.ID)
	return appendTime(append(b, `,"expires_at":`...), l.ExpiresMillis)
}

// appendReturned appends the members of a return's reply.
func appendReturned(b []byte, l *license.Lease) []byte {
	b = appendLeaseID(append(b, `"lease_id":`...), l.ID)
	b = appendMember(b, `,"license_id":`, string(l.LicenseID))
	b = appendMember(b, `,"type":`, string(l.Type()))
	b = appendTime(append(b, `,"returned_at":`...), l.EndedMillis)
	return append(b, `,"reason":"returned"`...)
}

// appendLease appends a live lease as a list item.
func appendLease(b []byte, l *license.Lease) []byte {
	b = appendLeaseID(append(b, `{"lease_id":`...), l.ID)
	b = appendMember(b, `,"license_id":`, string(l.LicenseID))
	b = appendMember(b, `,"product_id":`, string(l.ProductID))
	b = appendMember(b, `,"user":`, l.User)
	b = appendMember(b, `,"type":`, string(l.Type()))
	b = appendNumber(b, `,"count":`, l.Count)
	b = appendNumber(b, `,"overage_count":`, l.OverageCount)
	b = appendMember(b, `,"hostname":`, l.Hostname)
	b = appendMember(b, `,"api_key_id":`, string(l.KeyID))
	b = appendTime(append(b, `,"issued_at":`...), l.IssuedMillis)
	b = appendTime(append(b, `,"expires_at":`...), l.ExpiresMillis)
	if x := l.Extra; x != nil {
		if b = appendExtra(b, x); x.Project != "" {
			b = appendMember(b, `,"project":`, x.Project)
		}
		if x.IdleMillis != 0 {
			b = appendTime(append(b, `,"idle_since":`...), x.IdleMillis)
		}
	}
	return append(b, '}')
}

// appendLicense appends a license and its usage, and its prices unless they are nil. Contract dates are
// whole UTC days, both inclusive.
func appendLicense(b []byte, s *license.LicenseState, prices *shownPricing) []byte {
	l := &s.License
	pool := core.Pool{Commit: s.CommitInUse, Overage: s.OverageInUse}
	b = appendMember(b, `{"license_id":`, string(l.ID))
	b = appendMember(b, `,"vendor_id":`, string(l.VendorID))
	b = appendMember(b, `,"product_id":`, string(l.ProductID))
	b = appendMember(b, `,"product_name":`, l.ProductName)
	if b = append(b, `,"version":`...); l.Constraint == "" {
		b = append(b, "null"...)
	} else {
		b = appendString(b, l.Constraint)
	}
	b = appendMember(b, `,"status":`, string(l.Status))
	b = appendNumber(b, `,"total_licenses":`, l.Total)
	b = appendNumber(b, `,"commit_qty":`, l.CommitQty)
	b = appendNumber(b, `,"max_overage":`, l.MaxOverage)
	b = appendNumber(b, `,"in_use":`, pool.InUse())
	b = appendNumber(b, `,"commit_in_use":`, pool.Commit)
	b = appendNumber(b, `,"overage_in_use":`, pool.Overage)
	b = appendNumber(b, `,"available":`, s.Available())
	b = appendUnlessZero(b, `,"waiting":`, s.Waiting)
	b = appendUnlessZero(b, `,"held":`, s.Held)
	b = appendUnlessZero(b, `,"reserved":`, s.Reserved)
	b = appendUnlessZero(b, `,"borrowed":`, s.Borrowed)
	b = appendDate(append(b, `,"start_date":`...), l.StartMillis)
	end := l.EndMillis
	if end != 0 {
		end-- // the last millisecond of the contract
	}
	b = appendDate(append(b, `,"end_date":`...), end)
	terms := showSeatTerms(&l.Seats)
	b = appendUnlessNil(b, `,"seat_terms":`, terms.SeatTerms)
	b = appendUnlessNil(b, `,"metering":`, terms.Metering)
	return append(appendUnlessNil(b, `,"pricing":`, prices), '}')
}

// appendUnlessNil appends a member whose value consists of numbers and texts.
func appendUnlessNil[T any](b []byte, name string, value *T) []byte {
	if value == nil {
		return b
	}
	b, err := appendJSON(append(b, name...), value)
	if err != nil {
		panic("encode " + name + err.Error())
	}
	return b
}

// appendJSON appends v as encoding/json does, but without escaping <, > and &, which would
// make ">=8.0.0" hard to read.
func appendJSON(b []byte, v any) ([]byte, error) {
	out := bytes.NewBuffer(b)
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(v)
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'}), err
}
