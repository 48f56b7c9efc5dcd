package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	pathLicenses = "/api/v1/licenses"
	pathLeases   = "/api/v1/leases"
	pathQueue    = "/api/v1/queue"
	pathJWKS     = "/.well-known/jwks.json"

	headerIdempotency = "Idempotency-Key"
	headerReplayed    = "Idempotency-Replayed"
	headerRetryAfter  = "Retry-After"
	headerRequestID   = "X-Request-Id"
	headerApplied     = "X-Applied-Index"
	headerLibVersion  = "X-Lib-Version"
	// headerWatch names the process whose end returns a checkout's seats.
	headerWatch = "X-Watch-Pid"
	// headerAgentKey asks for tokens that certify an agent's key.
	headerAgentKey = "X-Agent-Key"
	headerMachine  = "X-Machine-Id"
	// headerAlone marks a reply that a relay gave without the server.
	headerAlone = "X-Agent-Alone"
)

// The kinds of operations, as in their paths and in a batch's "op".
const (
	opCheckout  = "checkout"
	opHeartbeat = "heartbeat"
	opReturn    = "return"
)

// object is a JSON object whose members stay as they were sent, so that those of a newer client or
// server pass through. Its getters return the zero value for what is missing or of another type.
type object map[string]json.RawMessage

// encode returns the JSON of a value that always has one.
func encode(v any) json.RawMessage {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // metadata is limited by its size as sent
	if err := encoder.Encode(v); err != nil {
		panic("encode: " + err.Error())
	}
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'})
}

func objectOf(members map[string]any) object {
	o := make(object, len(members))
	for name, value := range members {
		o[name] = encode(value)
	}
	return o
}

func member[T any](o object, name string) (value T) {
	if json.Unmarshal(o[name], &value) != nil {
		var none T
		return none
	}
	return value
}

func (o object) text(name string) string      { return member[string](o, name) }
func (o object) flag(name string) bool        { return member[bool](o, name) }
func (o object) moment(name string) time.Time { return member[time.Time](o, name) }

// has treats null as left out, as the server does.
func (o object) has(name string) bool { return o[name] != nil && string(o[name]) != "null" }

// number returns a whole number, which may be written as 60.0; otherwise if it is left out, and -1 for
// anything else.
func (o object) number(name string, otherwise int64) int64 {
	if !o.has(name) {
		return otherwise
	}
	n, err := strconv.ParseFloat(string(o[name]), 64)
	if err != nil || n < 0 || n > 1e9 || n != float64(int64(n)) {
		return -1
	}
	return int64(n)
}

// with returns a copy that has a member set.
func (o object) with(name string, value any) object {
	c := make(object, len(o)+1)
	maps.Copy(c, o)
	c[name] = encode(value)
	return c
}

// without returns a copy that lacks some members.
func (o object) without(names ...string) object {
	c := maps.Clone(o)
	for _, name := range names {
		delete(c, name)
	}
	return c
}

// only returns a copy with just some members; nil if it has none of them.
func (o object) only(names ...string) (c object) {
	for _, name := range names {
		if o.has(name) {
			c = c.with(name, o[name])
		}
	}
	return c
}

// withEach returns a copy of a grant or a heartbeat in which each lease is changed, a job's further ones too.
func (o object) withEach(change func(object) object) object {
	further := member[[]object](o, "with")
	for i, one := range further {
		further[i] = change(one)
	}
	if o = change(o); len(further) > 0 {
		return o.with("with", further)
	}
	return o
}

// leases returns the leases of a grant or a heartbeat: itself, and a job's further ones.
func (o object) leases() []object { return append([]object{o}, member[[]object](o, "with")...) }

// stamp returns a time as the API shows it.
func stamp(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// caller is what the head of a request says about who asks. A batch has one for all its operations.
type caller struct {
	key, hostname, fingerprint, binary, libVersion, machine string
}

func callerOf(h http.Header) caller {
	who := caller{
		hostname: h.Get("X-Hostname"), fingerprint: h.Get("X-App-Fingerprint"),
		binary: h.Get("X-App-Binary"), libVersion: h.Get(headerLibVersion), machine: h.Get(headerMachine),
	}
	if scheme, key, _ := strings.Cut(h.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		who.key = strings.TrimSpace(key)
	}
	return who
}

func (who caller) header() http.Header {
	h := http.Header{}
	if who.key != "" {
		h.Set("Authorization", "Bearer "+who.key)
	}
	for name, value := range map[string]string{
		"X-Hostname": who.hostname, "X-App-Fingerprint": who.fingerprint, "X-App-Binary": who.binary, headerLibVersion: who.libVersion,
		headerMachine: who.machine,
	} {
		if value != "" {
			h.Set(name, value)
		}
	}
	return h
}

// operation is a checkout, a heartbeat or a return.
type operation struct {
	kind    string
	key     string // its Idempotency-Key; may be empty
	fields  object
	batched bool // it came in a batch, where a checkout gets its ticket at once
}

func (op *operation) wait() time.Duration {
	return time.Duration(max(0, op.fields.number("wait_seconds", 0))) * time.Second
}

// verified reports whether the application verifies the reply by its vendor's root key.
func (op *operation) verified() bool { return op.fields.has("nonce") }

// further returns the further products of a job.
func (op *operation) further() []object { return member[[]object](op.fields, "with") }

func (op *operation) wantsToken() bool { return op.verified() || op.fields.flag("token") }

// ttl returns the TTL that a checkout asks for, and whether it may.
func (op *operation) ttl() (time.Duration, bool) {
	ttl := time.Duration(op.fields.number("ttl_seconds", seconds(core.DefaultTTL))) * time.Second
	return ttl, ttl >= core.MinTTL && ttl <= core.MaxTTL
}

// item returns the operation as a batch has it.
func (op *operation) item() json.RawMessage {
	item := op.fields.with("op", op.kind)
	if op.key != "" {
		item["idempotency_key"] = encode(op.key)
	}
	return encode(item)
}

// reply is an answer, in the form that a call has by itself. Replies are shared: change a copy.
type reply struct {
	status int
	body   object      // nil: none
	header http.Header // may be nil
	sentAt time.Time   // when its request left for the server
}

func (r reply) ok() bool { return r.status >= 200 && r.status <= 299 }
func (r reply) code() core.Code {
	return core.Code(cmp.Or(r.body.text("subcode"), r.body.text("code")))
}
func (r reply) replayed() bool { return r.header.Get(headerReplayed) == "true" }

// outage reports whether the server has decided nothing that is known.
func (r reply) outage() bool { return r.status >= http.StatusInternalServerError }

// expired reports whether the server has let the lease expire, perhaps so long ago that it has forgotten it.
func (r reply) expired() bool {
	return r.code() == core.LeaseExpired || r.code() == core.LeaseNotFound
}

func (r reply) withHeader(name, value string) reply {
	if r.header = r.header.Clone(); r.header == nil {
		r.header = http.Header{}
	}
	r.header.Set(name, value)
	return r
}

// about returns a successful reply as one about the lease with this id.
func (r reply) about(id string) reply {
	if r.ok() {
		r.body = r.body.with("lease_id", id)
	}
	return r
}

// refuse returns a refusal of the agent's own (RFC 9457).
func refuse(status int, code core.Code, detail string) reply {
	code, subcode := code.Public()
	members := map[string]any{
		"title": http.StatusText(status), "status": status, "code": code, "detail": detail,
		"retryable": status == http.StatusServiceUnavailable,
	}
	if subcode != "" {
		members["subcode"] = subcode
	}
	r := reply{status: status, body: objectOf(members)}
	if status == http.StatusServiceUnavailable {
		return r.withHeader(headerRetryAfter, "1")
	}
	return r
}

func malformed(detail string) reply {
	return refuse(http.StatusBadRequest, core.MalformedRequest, detail)
}

// invalid refuses one value. where is "pointer", "header" or "parameter".
func invalid(where, name, detail string) reply {
	r := refuse(http.StatusUnprocessableEntity, core.InvalidField, strings.TrimPrefix(name, "/")+": "+detail)
	r.body["errors"] = encode([]map[string]string{{where: name, "detail": detail}})
	return r
}

// movePointers rewrites the pointers of a refusal's errors.
func movePointers(body object, move func(string) string) {
	wrong := member[[]object](body, "errors")
	for _, e := range wrong {
		if e.has("pointer") {
			e["pointer"] = encode(move(e.text("pointer")))
		}
	}
	if wrong != nil {
		body["errors"] = encode(wrong)
	}
}

func operationPointer(i int) string { return "/operations/" + strconv.Itoa(i) }

// asResult returns a reply as the i-th result of a batch.
func (r reply) asResult(i int) object {
	if r.status == http.StatusAccepted {
		return objectOf(map[string]any{"status": r.status, "ticket": r.body})
	}
	result := r.body.with("status", r.status)
	if r.replayed() {
		result["replayed"] = encode(true)
	}
	if !r.ok() {
		result = result.without("type", "request_id")
		movePointers(result, func(p string) string { return operationPointer(i) + p })
		if after, err := strconv.Atoi(r.header.Get(headerRetryAfter)); err == nil {
			result["retry_after_seconds"] = encode(after)
		}
	}
	return result
}

// fromResult is the reverse of asResult; batch is the reply that the result is part of.
func fromResult(result object, i int, batch reply) reply {
	r := reply{status: int(result.number("status", 0)), header: batch.header, sentAt: batch.sentAt}
	switch {
	case r.status < 200 || r.status > 599:
		return unanswered(true, "its batch has a result without a status")
	case r.status == http.StatusAccepted:
		r.body = member[object](result, "ticket")
	case r.ok():
		if r.body = result.without("status", "replayed"); result.flag("replayed") {
			r = r.withHeader(headerReplayed, "true")
		}
	default:
		r.body = result.without("retry_after_seconds")
		movePointers(r.body, func(p string) string { return strings.TrimPrefix(p, operationPointer(i)) })
		if after := result.number("retry_after_seconds", 0); after > 0 {
			r = r.withHeader(headerRetryAfter, strconv.FormatInt(after, 10))
		}
	}
	return r
}

// unanswered is the refusal of a call that the server has not answered. sent says whether it may have
// got there.
func unanswered(sent bool, cause string) reply {
	if sent {
		return refuse(http.StatusServiceUnavailable, core.OutcomeUnknown,
			"the agent got no answer from the server ("+cause+"): retry with the same Idempotency-Key")
	}
	return refuse(http.StatusServiceUnavailable, core.NoLeader, "the agent can't reach the server ("+cause+"); nothing was done")
}
