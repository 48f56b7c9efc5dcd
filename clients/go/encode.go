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

// call returns a checkout as a request of its own.
func (r *CheckoutRequest) call() (call, error) {
	if r.Wait < 0 {
		return call{}, fmt.Errorf("%w: Wait is negative", ErrConfig)
	}
	key := strings.TrimSpace(r.IdempotencyKey) // as a header arrives; a batch would keep the space
	if key == "" {
		key = NewIdempotencyKey()
	}
	b := make([]byte, 0, 128)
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
	if r.Token {
		b = append(b, `,"token":true`...)
	}
	if len(r.Metadata) > 0 {
		metadata, err := json.Marshal(r.Metadata)
		if err != nil {
			return call{}, fmt.Errorf("metadata of a checkout: %w", err)
		}
		b = append(append(b, `,"metadata":`...), metadata...)
	}
	return call{method: http.MethodPost, path: pathCheckout, body: append(b, '}'), key: key, write: true}, nil
}

// wholeSeconds rounds up.
func wholeSeconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// leaseBody is the body of a heartbeat or a return.
type leaseBody struct {
	id          string
	token, idle bool          // in a heartbeat
	borrow      time.Duration // in a heartbeat that extends a borrowed seat
	crashed     bool          // in a return
}

// call returns a heartbeat or a return as a request of its own.
func (l leaseBody) call(path string) call {
	b := appendText(append(make([]byte, 0, 48), `{"lease_id":`...), l.id)
	if l.token {
		b = append(b, `,"token":true`...)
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
	return call{method: http.MethodPost, path: path, body: append(b, '}'), write: true}
}

// batchOf returns one request, a batch, for several.
func batchOf(calls []*call) call {
	size := 0
	for _, one := range calls {
		size += len(one.body) + len(one.key) + 64
	}
	b := append(make([]byte, 0, size), `{"operations":[`...)
	for i, one := range calls {
		if i > 0 {
			b = append(b, ',')
		}
		b = one.appendOperation(b)
	}
	return call{method: http.MethodPost, path: pathBatch, body: append(b, `]}`...), write: true}
}

// appendOperation appends the call as an operation of a batch: its own body with two members more.
func (c *call) appendOperation(b []byte) []byte {
	b = append(b, `{"op":"`...)
	b = append(append(b, path.Base(c.path)...), '"', ',')
	b = append(b, c.body[1:len(c.body)-1]...)
	if c.key != "" {
		b = appendText(append(b, `,"idempotency_key":`...), c.key)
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
