package licenseclient

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// operation is an encoded checkout, heartbeat or return.
type operation struct {
	path string
	body []byte
	key  string // the Idempotency-Key of a checkout
	// What the token of a verified operation must say.
	nonce string
	asks  *CheckoutRequest
}

// call returns the operation as a request of its own.
func (o operation) call() call {
	return call{method: http.MethodPost, path: o.path, body: o.body, key: o.key, write: true}
}

func (r *CheckoutRequest) encode() (operation, error) {
	if r.Wait < 0 {
		return operation{}, fmt.Errorf("%w: Wait is negative", ErrConfig)
	}
	key := strings.TrimSpace(r.IdempotencyKey) // as a header arrives; a batch would keep the space
	if key == "" {
		key = NewIdempotencyKey()
	}
	b := make([]byte, 0, 32+len(r.ProductID)+len(r.User))
	b = appendText(append(b, `{"product_id":`...), r.ProductID)
	b = appendText(append(b, `,"user":`...), r.User)
	if r.VendorID != "" {
		b = appendText(append(b, `,"vendor_id":`...), r.VendorID)
	}
	if r.Count != 0 {
		b = strconv.AppendInt(append(b, `,"count":`...), int64(r.Count), 10)
	}
	if r.Version != "" {
		b = appendText(append(b, `,"version":`...), r.Version)
	}
	if seconds := wholeSeconds(r.TTL); seconds != 0 {
		b = strconv.AppendInt(append(b, `,"ttl_seconds":`...), seconds, 10)
	}
	if r.NoOverage {
		b = append(b, `,"allow_overage":false`...)
	} else if r.AllowOverage {
		b = append(b, `,"allow_overage":true`...)
	}
	if r.Project != "" {
		b = appendText(append(b, `,"project":`...), r.Project)
	}
	if len(r.Fallbacks) > 0 {
		b = append(b, `,"fallbacks":[`...)
		for _, name := range r.Fallbacks {
			b = append(appendText(b, name), ',')
		}
		b[len(b)-1] = ']'
	}
	if len(r.With) > 0 {
		with, _ := json.Marshal(r.With) // of strings and numbers: never fails
		b = append(append(b, `,"with":`...), with...)
	}
	if r.Token {
		b = append(b, `,"token":true`...)
	}
	if len(r.Metadata) > 0 {
		metadata, err := json.Marshal(r.Metadata)
		if err != nil {
			return operation{}, fmt.Errorf("metadata of a checkout: %w", err)
		}
		b = append(append(b, `,"metadata":`...), metadata...)
	}
	return operation{path: pathCheckout, body: append(b, '}'), key: key}, nil
}

// wholeSeconds rounds up.
func wholeSeconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// leaseBody is the body of a heartbeat or a return.
type leaseBody struct {
	id          string
	token, idle bool          // in a heartbeat
	borrow      time.Duration // in a heartbeat that extends a borrowed seat
	crashed     bool          // in a return
	nonce       string        // in a verified heartbeat

	// What a heartbeat's token is checked against, unless only the ID is known.
	time    serverTime // the latest that the lease's tokens have told
	product string
	count   int
	with    []JobLease
}

// encode returns a heartbeat or a return, as path says.
func (l leaseBody) encode(path string) operation {
	b := appendText(append(make([]byte, 0, 48), `{"lease_id":`...), l.id)
	if l.token || l.nonce != "" { // agents of earlier releases pass a token on only if it is asked for
		b = append(b, `,"token":true`...)
	}
	if l.nonce != "" {
		b = appendText(append(b, `,"nonce":`...), l.nonce)
	}
	if l.idle {
		b = append(b, `,"idle":true`...)
	}
	if l.borrow > 0 {
		b = strconv.AppendInt(append(b, `,"borrow_seconds":`...), wholeSeconds(l.borrow), 10)
	}
	if l.crashed {
		b = append(b, `,"crashed":true`...)
	}
	return operation{path: path, body: append(b, '}'), nonce: l.nonce}
}

// batchOf returns one request, a batch, for several.
func batchOf(calls []operation) call {
	size := 0
	for _, one := range calls {
		size += len(one.body) + len(one.key) + 64
	}
	b := append(make([]byte, 0, size), `{"operations":[`...)
	for i, one := range calls {
		if i > 0 {
			b = append(b, ',')
		}
		b = one.appendTo(b)
	}
	return call{method: http.MethodPost, path: pathBatch, body: append(b, `]}`...), write: true}
}

// appendTo appends the operation to a batch: its own body with two members more.
func (o operation) appendTo(b []byte) []byte {
	b = append(b, `{"op":"`...)
	b = append(append(b, path.Base(o.path)...), '"', ',')
	b = append(b, o.body[1:len(o.body)-1]...)
	if o.key != "" {
		b = appendText(append(b, `,"idempotency_key":`...), o.key)
	}
	return append(b, '}')
}

// appendText appends a JSON string.
func appendText(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			quoted, _ := json.Marshal(text) // of a string: never fails
			return append(b, quoted...)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}
