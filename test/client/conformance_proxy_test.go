//go:build clients

package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

type object = map[string]any

// fault is what a proxy does instead of passing a request on and its reply back.
type fault struct {
	At    string // the proxy; empty: front
	Op    string // only requests with such an operation, or "batch"; empty: all
	Times int    // 0: until it is healed
	Until string // the step that reaches this name heals it
	After bool   // the cluster executes the request first
	// Do is one of
	//
	//	cut      close the connection
	//	hang     say nothing
	//	half     send half of the cluster's reply, and close the connection
	//	stall    send half of the cluster's reply, and nothing more
	//	hold     pass the request on once the fault is healed
	//	slow     pass the request on after slowLine
	//	reply    answer with Status, Headers and Body
	//	refuse   answer with Status and the problem in Body, for each operation of a batch
	//	endless  answer with a body that does not end
	//	hint     add Headers to the cluster's reply
	//	tamper   set the members in Request of each operation, and those in Body of its reply; null removes one
	//	repeat   answer with the cluster's first reply to such an operation
	//
	// With tamper, Forge signs the reply's token anew, and Key replaces the Idempotency-Key. In MessagePack,
	// Forge signs the batch anew, and Results picks the results that are passed on.
	Do      string
	Status  int
	Headers map[string]string
	Body    any
	Request object
	Forge   *forgery
	Key     string
	Results []int

	healed chan struct{}
	used   int
}

// slowLine is longer than a busy machine takes to start several calls, so that they meet a request in flight.
const slowLine = 500 * time.Millisecond

// delay keeps a request for as long as a fault says, and returns what is left of the fault.
func (f *fault) delay() *fault {
	switch f.Do {
	case "hold":
		<-f.healed
	case "slow":
		time.Sleep(slowLine)
	default:
		return f
	}
	return &fault{}
}

// operation is a call that a proxy saw, by itself or in a batch.
type operation struct {
	at, op, key string
	request     int // its request's number
	batch       bool
	header      http.Header
	body, reply object // reply: the cluster's
	nonce       string // of its batch
	packedReply []byte // to the whole batch, of which it is the first
	arrived     time.Time
	passed      bool // to the cluster and back, unharmed
}

// proxies stand between one scenario's applications and the cluster.
type proxies struct {
	t        *testing.T
	upstream string // a node's address
	scenario *scenario
	lines    lines

	mu       sync.Mutex
	faults   []*fault
	seen     []*operation
	requests int
	expired  []string          // leases that were returned as crashed, and are said to have expired
	agents   map[string]string // by proxy: the URL that it asks in place of the cluster
	// Once an API key is rotated, the cluster gets it for its successor, and the proxies refuse it.
	rotated, successor string
}

func (p *proxies) route(proxy, agent string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.agents[proxy] = agent
}

func (p *proxies) rotate(key, successor string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rotated, p.successor = "Bearer "+key, "Bearer "+successor
}

// listen starts a proxy and returns its port.
func (p *proxies) listen(name string, secure *tls.Config) string {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(name, w, r) }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	p.lines.watch(server)
	if server.TLS, server.EnableHTTP2 = secure, p.scenario.HTTP2; secure != nil {
		if server.EnableHTTP2 {
			secure.NextProtos = []string{"h2", "http/1.1"}
		}
		server.StartTLS()
	} else {
		server.Start()
	}
	p.t.Cleanup(func() {
		p.heal("")
		server.CloseClientConnections()
		server.Close()
	})
	return strconv.Itoa(server.Listener.Addr().(*net.TCPAddr).Port)
}

func (p *proxies) add(f fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f.healed = make(chan struct{})
	p.faults = append(p.faults, &f)
}

// heal ends the faults that last until a name is reached, or without a name all.
func (p *proxies) heal(reached string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = slices.DeleteFunc(p.faults, func(f *fault) bool {
		ends := reached == "" || f.Until == reached
		if ends {
			close(f.healed)
		}
		return ends
	})
}

// disguise keeps the cluster from refusing to replace the leases that are only said to have expired.
func (p *proxies) disguise(text string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, id := range p.expired {
		text = strings.ReplaceAll(text, "replaces:"+id+":", "succeeds:"+id+":")
	}
	return text
}

func orFront(proxy string) string {
	if proxy == "" {
		return "front"
	}
	return proxy
}

// record notes a request's operations, and finds the fault that it meets, if any.
func (p *proxies) record(at string, r *http.Request, body []byte) ([]*operation, *fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests++
	one := operation{
		at: at, op: path.Base(r.URL.Path), key: r.Header.Get("Idempotency-Key"),
		request: p.requests, header: r.Header.Clone(), arrived: time.Now(),
	}
	if r.Method == http.MethodDelete {
		one.op = "leave"
	}
	one.header.Set("Host", r.Host)
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		one.header.Set("Client-Certificate", r.TLS.PeerCertificates[0].Subject.CommonName)
	}
	operations := []*operation{&one}
	var batch batchBody
	if one.op != "batch" {
		_ = json.Unmarshal(body, &one.body) // a GET has none
	} else if batch.decode(r.Header, body) == nil {
		operations = nil
		for _, members := range batch.Operations {
			part := one
			part.op, _ = members["op"].(string)
			part.key, _ = members["idempotency_key"].(string)
			part.batch, part.body, part.nonce = true, members, batch.Nonce
			operations = append(operations, &part)
		}
	}
	if operations[0].body["product_id"] == warmUpProduct {
		return operations, &fault{Do: "refuse", Status: http.StatusNotFound, Body: object{"code": "product_not_found"}}
	}
	p.seen = append(p.seen, operations...)
	switch key := r.Header.Get("Authorization"); {
	case p.rotated == "":
	case key == p.successor:
		r.Header.Set("Authorization", p.rotated)
	case key == p.rotated:
		return operations, &fault{Do: "reply", Status: http.StatusUnauthorized, Body: object{"status": 401, "code": "key_expired", "retryable": false}}
	}
	for _, f := range p.faults {
		meant := f.Op == "" || f.Op == one.op || slices.ContainsFunc(operations, func(o *operation) bool { return o.op == f.Op })
		if orFront(f.At) == at && meant && (f.Times == 0 || f.used < f.Times) {
			f.used++
			return operations, f
		}
	}
	return operations, nil
}

func (p *proxies) serve(at string, w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	operations, f := p.record(at, r, body)
	if f == nil {
		f = &fault{}
	}
	f = f.delay()
	unharmed := f.Do == "" || f.Do == "hint"
	var status int
	var reply []byte
	if f.Do == "tamper" && (f.Request != nil || f.Key != "") {
		body = f.tamper(r, operations)
	}
	if unharmed || f.After || f.Do == "half" || f.Do == "stall" || f.Do == "tamper" {
		status, reply = p.forward(w.Header(), r, body, operations, f)
	}
	if f.Do == "repeat" {
		status, reply = p.firstReply(f.Op)
	}
	if f.Do == "reply" || f.Do == "refuse" {
		clear(w.Header())
		status, reply = f.reply(operations)
	}
	for name, value := range f.Headers {
		w.Header().Set(name, value)
	}
	p.mu.Lock()
	for _, o := range operations {
		o.passed = unharmed
	}
	p.mu.Unlock()
	f.send(r.Context(), w, status, reply)
}

// forward asks the cluster. Its leader hints are dropped: they would lead around the proxies.
func (p *proxies) forward(header http.Header, r *http.Request, body []byte, operations []*operation, f *fault) (int, []byte) {
	p.mu.Lock()
	upstream := cmp.Or(p.agents[operations[0].at], "http://"+p.upstream)
	p.mu.Unlock()
	request, err := http.NewRequestWithContext(context.WithoutCancel(r.Context()), r.Method, upstream+r.URL.RequestURI(), strings.NewReader(p.disguise(string(body))))
	if err != nil {
		panic(err)
	}
	request.Host, request.Header = strings.Replace(r.Host, companyDomain, "localhost", 1), r.Header.Clone()
	request.Header.Del("Accept-Encoding")
	if key := r.Header.Get("Idempotency-Key"); key != "" {
		request.Header.Set("Idempotency-Key", p.disguise(key))
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNoContent {
		return response.StatusCode, nil
	}
	maps.Copy(header, response.Header)
	if header.Del("X-Leader"); !p.scenario.Packed {
		header.Del("Accept-Post")
	}
	if isPacked(header) {
		return response.StatusCode, p.passPacked(response.Body, operations, f)
	}
	var reply object
	if err := json.NewDecoder(response.Body).Decode(&reply); err != nil {
		panic(http.ErrAbortHandler)
	}
	results, batch := reply["results"].([]any)
	if !batch {
		results = []any{reply}
	}
	for i, result := range results {
		if p.alter(operations[i], result.(object)); f.Do == "tamper" && f.means(operations[i]) {
			f.tamperWithReply(result.(object))
		}
	}
	return response.StatusCode, jsonOf(reply)
}

func (f *fault) means(o *operation) bool { return f.Op == "" || f.Op == o.op }

// tamper changes a request, and returns its body.
func (f *fault) tamper(r *http.Request, operations []*operation) []byte {
	var bodies []object
	for _, o := range operations {
		body := maps.Clone(o.body)
		if bodies = append(bodies, body); !f.means(o) || body == nil {
			continue
		}
		if overlay(body, f.Request); f.Key != "" && o.batch {
			body["idempotency_key"] = f.Key
		} else if f.Key != "" {
			r.Header.Set("Idempotency-Key", f.Key)
		}
	}
	switch {
	case isPacked(r.Header):
		return packedOf(batchBody{operations[0].nonce, bodies})
	case operations[0].batch:
		return jsonOf(object{"operations": bodies})
	case bodies[0] == nil:
		return nil
	}
	return jsonOf(bodies[0])
}

func (f *fault) tamperWithReply(result object) {
	if token, signed := result["token"].(string); signed && f.Forge != nil {
		result["token"] = f.Forge.sign(token, "")
	}
	members, _ := f.Body.(object)
	overlay(result, members)
}

func (p *proxies) firstReply(op string) (int, []byte) {
	for _, o := range p.operations() {
		if o.op == op && o.packedReply != nil {
			return http.StatusOK, o.packedReply
		}
		if o.op == op && o.reply != nil {
			return map[string]int{"checkout": http.StatusCreated, "heartbeat": http.StatusOK}[op], jsonOf(o.reply)
		}
	}
	panic("no reply to repeat")
}

// alter makes a lease as short as the scenario needs it: a real one lasts a minute at least.
func (p *proxies) alter(o *operation, result object) {
	p.mu.Lock()
	defer p.mu.Unlock()
	o.reply = maps.Clone(result)
	issued, granted := result["issued_at"].(string)
	if granted && p.scenario.HeartbeatMillis > 0 {
		result["heartbeat_seconds"] = float64(p.scenario.HeartbeatMillis) / 1000
	}
	if result["lease_id"] != nil && result["expires_at"] != nil && p.scenario.TTLMillis > 0 {
		from := time.Now()
		if granted {
			from, _ = time.Parse(time.RFC3339, issued)
		}
		result["expires_at"] = from.Add(millis(p.scenario.TTLMillis)).UTC().Format("2006-01-02T15:04:05.000Z")
	}
}

// reply makes up an answer.
func (f *fault) reply(operations []*operation) (int, []byte) {
	if text, ok := f.Body.(string); ok {
		return f.Status, []byte(text)
	}
	if f.Do == "reply" {
		return f.Status, jsonOf(f.Body)
	}
	problem := object{"status": f.Status, "title": "Refused", "detail": "the proxy says so", "request_id": "req-of-proxy", "retryable": false}
	maps.Copy(problem, f.Body.(object))
	if operations[0].batch {
		return http.StatusOK, jsonOf(object{"results": slices.Repeat([]object{problem}, len(operations))})
	}
	return f.Status, jsonOf(problem)
}

// send writes a reply, or fails to.
func (f *fault) send(ctx context.Context, w http.ResponseWriter, status int, reply []byte) {
	w.Header().Set("Content-Length", strconv.Itoa(len(reply)))
	switch f.Do {
	case "", "hint", "reply", "refuse", "tamper", "repeat":
		w.WriteHeader(status)
		_, _ = w.Write(reply)
		return
	case "endless":
		w.Header().Del("Content-Length")
		spaces := bytes.Repeat([]byte(" "), 64<<10)
		for range 1024 { // four times what a client may read
			if _, err := w.Write(spaces); err != nil {
				return
			}
		}
	case "half", "stall":
		w.WriteHeader(status)
		_, _ = w.Write(reply[:len(reply)/2])
		_ = http.NewResponseController(w).Flush()
	case "cut", "hang":
	default:
		panic("no such fault: " + f.Do)
	}
	if f.Do != "cut" && f.Do != "half" {
		select {
		case <-ctx.Done():
		case <-f.healed:
		}
	}
	panic(http.ErrAbortHandler)
}

func jsonOf(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

func millis(n int) time.Duration { return time.Duration(n) * time.Millisecond }
