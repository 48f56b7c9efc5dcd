//go:build clients

package client

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// action is a step of a scenario. clients/conformance/README.md describes each.
type action struct {
	Except exceptions
	App    string // the application that acts; empty: the only one
	// What an application starts with: more variables, and the Go client in place of the one under test.
	Env  map[string]string
	InGo bool `json:"in_go"`

	// A command for the driver.
	Open, Checkout, State, Return, Verify object
	ReturnID                              object `json:"return_id"`
	Fork, Idle, Borrow, Borrowed, Extend  object
	ReturnBorrowed                        object `json:"return_borrowed"`
	Cancel                                object
	As                                    string
	Times                                 int
	Later, Eventually                     bool
	// Or one of these.
	Await, Lost     string
	End, Kill, Heal bool
	By              string // how the application ends; empty: in its ordinary way
	Silence, Forget bool
	AtMost          *lineLimits `json:"at_most"`
	Name            []string
	Fault           *fault
	Saw             *sighting
	Seats, Waiting  *int
	Dequeue         bool
	KillLeader      bool `json:"kill_leader"`
	Holder          string
	Release, Expire string
	Crash, Reach    string
	SleepMillis     int `json:"sleep_ms"`
	Sign            *struct{ Header, Claims object }
	KillNode        int      `json:"kill_node"`
	StartNode       int      `json:"start_node"`
	EachCode        []object `json:"each_code"`
	Write           *writing
	Remove          string
	RotateKey       bool `json:"rotate_key"`
	Company         *companyMood
	Windows         *windowsSettings
	Attributes      object

	OK, Error object
	// SilentMillis bounds the time from the last answered request to a loss.
	SilentMillis []int `json:"silent_ms"`
	// WithinMillis bounds how long an answer takes, far below what retries would.
	WithinMillis int `json:"within_ms"`
	// Alone says that the token of a state is one that a machine's agent has signed.
	Alone bool
	// FingerprintOf is the version in ${fingerprint}, for an application that opens without lib_version.
	FingerprintOf string `json:"fingerprint_of"`
	// RemainingSeconds bounds that member of an answer.
	RemainingSeconds []float64 `json:"remaining_seconds"`
}

// calls are the commands that one step sent.
type calls struct {
	driver *driver
	ids    []int
	began  time.Time
}

// sighting is what the proxies must have seen, of one kind of operation.
type sighting struct {
	At, Op       string
	Key          string // only those with such an idempotency key
	With         object // only those with these members
	Reply        object // only those that the cluster has answered with these
	Count        *int
	AtLeast      int `json:"at_least"`
	Keys         int // different idempotency keys
	MostRequests int `json:"most_requests"`
	Batch        *bool
	Headers      map[string]string // of each
	Body         object            // of each
	SpanMillis   int               `json:"span_ms"` // from the first to the last, at least
}

var variable = regexp.MustCompile(`\$\{([a-z0-9_.]+)\}`)

func (p *play) steps(steps []object) {
	for _, raw := range steps {
		text := variable.ReplaceAllStringFunc(string(jsonOf(raw)), func(name string) string {
			value, ok := p.values[name[2:len(name)-1]]
			if !ok || raw["each_code"] != nil {
				return name
			}
			quoted := jsonOf(value)
			return string(quoted[1 : len(quoted)-1])
		})
		p.t.Log(text)
		parsed, _ := parseJSON([]byte(text))
		var a action
		convert(p.t, parsed, &a)
		if !a.Except.cover(p.driver) {
			p.act(&a)
		}
	}
}

func (p *play) act(a *action) {
	for op, members := range map[string]object{
		"open": a.Open, "checkout": a.Checkout, "state": a.State, "return": a.Return, "return_id": a.ReturnID, "verify": a.Verify,
		"fork": a.Fork, "idle": a.Idle, "borrow": a.Borrow, "borrowed": a.Borrowed, "extend": a.Extend, "return_borrowed": a.ReturnBorrowed,
		"cancel": a.Cancel,
	} {
		if members != nil {
			p.command(a, op, members)
			return
		}
	}
	if p.changeSurroundings(a) {
		return
	}
	switch {
	case a.Await != "":
		p.expect(a, p.calls[a.Await], a.Await)
	case a.Lost != "":
		p.lost(a)
	case a.End:
		p.apps[a.App].end(a.By)
	case a.Kill:
		p.apps[a.App].kill()
	case a.Heal, a.Reach != "":
		p.proxies.heal(a.Reach)
	case a.Fault != nil:
		p.proxies.add(*a.Fault)
	case a.Saw != nil:
		p.saw(a.Saw)
	case a.Seats != nil:
		p.seats(*a.Seats)
	case a.Waiting != nil:
		p.waiting(*a.Waiting)
	case a.Dequeue:
		p.dequeue()
	case a.KillLeader:
		p.killLeader()
	case a.Holder != "":
		p.holder(a.Holder)
	case a.Release != "", a.Crash != "", a.Expire != "":
		p.endLease(a)
	case a.AtMost != nil:
		p.atMost(a.AtMost)
	case a.Sign != nil:
		p.values[a.As] = p.sign(a.Sign.Header, a.Sign.Claims)
	case a.KillNode != 0:
		p.cluster.processes[a.KillNode-1].kill()
	case a.StartNode != 0:
		p.cluster.start(a.StartNode - 1)
		p.cluster.processes[a.StartNode-1].await()
	case a.EachCode != nil:
		schemas := readYAML(p.t, "../../api/openapi.yaml")["components"].(object)["schemas"].(object)
		for _, code := range append(schemas["Code"].(object)["x-extensible-enum"].([]any), schemas["Subcode"].(object)["x-extensible-enum"].([]any)...) {
			p.values["code"] = code.(string)
			p.steps(a.EachCode)
		}
	default:
		p.t.Fatal("this step does nothing")
	}
}

// changeSurroundings performs a step about the machine, the network, files, the key, the license, the company's proxy or Windows' settings, and reports whether it was one.
func (p *play) changeSurroundings(a *action) bool {
	switch {
	case a.Write != nil:
		p.write(a.Write)
	case a.Remove != "":
		require.DirExists(p.t, p.local(a.Remove))
		require.NoError(p.t, os.RemoveAll(p.local(a.Remove)))
	case a.SleepMillis > 0:
		p.apps[a.App].sleep(millis(a.SleepMillis))
	case a.Silence, a.Forget:
		p.proxies.countAnew(a.Silence)
	case a.Name != nil:
		p.resolveTo(a.Name)
	case a.RotateKey:
		p.proxies.rotate(p.values["key"], p.values["next_key"])
	case a.Attributes != nil:
		p.amend(object{"attributes": a.Attributes})
	case a.Company != nil:
		p.company.change(p.t, *a.Company)
	case a.Windows != nil:
		p.windows.set(*a.Windows)
	default:
		return false
	}
	return true
}

func (p *play) startApplication(a *action) *driver {
	program := p.program
	if a.InGo && p.windows != nil {
		program = driverOf(p.t, "windows-go")
	} else if a.InGo {
		program = driverOf(p.t, "go")
	}
	d := startDriver(p.t, p.environment(a.Env), p.onMachine(program)...)
	if p.driver == "run" {
		d.runs = &runs{driver: d, command: p.onMachine(binary, "run"), states: map[int]object{}}
	} else if p.driver == "agent" && p.values["agent"] == "" {
		command := []string{"env"}
		for name, value := range a.Env {
			command = append(command, name+"="+value)
		}
		_, agent := startAgentBy(p.t, p.onMachine(append(command, binary)...), "--server", p.values["front"])
		p.values["agent"] = strings.Replace(agent, "127.0.0.1", p.values["host"], 1)
	}
	return d
}

func (p *play) command(a *action, op string, members object) {
	if p.apps[a.App] == nil {
		p.apps[a.App] = p.startApplication(a)
	}
	if op == "open" {
		defaults := object{"server_url": cmp.Or(p.values["agent"], p.values["front"]), "api_key": p.values["key"], "lease_dir": p.values["lease_dir"], "product_id": "cad"}
		if members["from_env"] == true {
			overlay(defaults, object{"server_url": nil, "api_key": nil})
		}
		overlay(defaults, members)
		members = defaults
	}
	send := func() *calls {
		c := &calls{driver: p.apps[a.App]}
		if name, ok := members["lease"].(string); ok {
			for _, lease := range p.calls[name].ids {
				named := maps.Clone(members)
				named["lease"] = lease
				c.ids = append(c.ids, c.driver.send(op, named))
			}
			return c
		}
		for range max(a.Times, 1) {
			c.ids = append(c.ids, c.driver.send(op, members))
		}
		return c
	}
	if a.Eventually {
		waitFor(p.t, answerWithin, "that state", func() bool {
			c := send()
			state := c.driver.answer(c.ids[0]).OK
			return len(lacks(a.OK, state)) == 0 && (!a.Alone || signedAlone(fmt.Sprint(state["token"])))
		})
		return
	}
	began := time.Now()
	c := send()
	c.began = began
	p.calls[a.As] = c
	if !a.Later {
		p.expect(a, c, a.As)
	}
	if took := time.Since(began); a.WithinMillis > 0 && took > millis(a.WithinMillis) {
		p.t.Fatalf("the answer took %s", took)
	}
	if op == "open" && a.Error == nil {
		if version, _ := members["lib_version"].(string); version != "" || a.FingerprintOf != "" {
			p.fingerprint(c.driver.answer(c.ids[0]).OK["application"].(string), cmp.Or(version, a.FingerprintOf))
		}
		p.warmUp(c.driver, members)
	}
}

// warmUpProduct is refused by the proxies themselves, which keep no record of it.
const warmUpProduct = "warm-up"

// warmUp runs a library's code once, where leases or timeouts are short. A first call loads classes, libraries and
// certificates, which on a busy machine takes longer than such a lease lives.
func (p *play) warmUp(d *driver, open object) {
	short := func(option string) bool {
		limit, set := open[option].(float64)
		return set && limit <= 5000
	}
	if p.proxies.scenario.TTLMillis == 0 && !short("timeout_ms") && !short("attempt_timeout_ms") {
		return
	}
	d.answer(d.send("checkout", object{"user": "nobody", "product_id": warmUpProduct}))
	if open["root_key"] != nil {
		d.answer(d.send("verify", object{"token": p.sign(nil, nil), "issuer": "https://acme.example", "keys": object{"k1": p.values["public_key"]}}))
	}
}

// expect waits for the answers to some calls, and keeps the last one's texts as ${name.member}.
func (p *play) expect(a *action, c *calls, name string) {
	for _, id := range c.ids {
		got := c.driver.answer(id)
		if (a.Error == nil) != (got.Error == nil) {
			p.t.Fatalf("got %s", jsonOf(got))
		}
		want, members := a.OK, got.OK
		if a.Error != nil {
			want, members = a.Error, got.Error
		}
		p.compare(want, members)
		if left, _ := members["remaining_seconds"].(float64); a.RemainingSeconds != nil && (left < a.RemainingSeconds[0] || left > a.RemainingSeconds[1]) {
			p.t.Fatalf("%v seconds remain", left)
		}
		for member, value := range members {
			p.values[name+"."+member] = fmt.Sprint(value)
		}
	}
}

// decoration is what languages put around a code to name its type.
var decoration = regexp.MustCompile(`^(err|cloudlicenses)|(error|exception)$`)

func (p *play) compare(want, got object) {
	if code, ok := want["code"].(string); ok && got["kind"] == "refused" && code != "" && code != "of_a_later_release" {
		name, _ := got["type"].(string)
		if decoration.ReplaceAllString(strings.ToLower(strings.ReplaceAll(name, "_", "")), "") != strings.ReplaceAll(code, "_", "") {
			p.t.Fatalf("the error's type is %q", name)
		}
	}
	if wrong := lacks(want, got); len(wrong) > 0 {
		p.t.Fatalf("%s\nin %s", strings.Join(wrong, "\n"), jsonOf(got))
	}
	for _, secret := range []string{p.values["key"], "p@ss", "p%40ss", "0utdated"} {
		if strings.Contains(strings.ToLower(fmt.Sprint(got["message"])), strings.ToLower(secret)) {
			p.t.Fatalf("the message shows a key or a password: %s", got["message"])
		}
	}
}

// lacks is differences, but got may have more members.
func lacks(want, got object) (all []string) {
	for name, value := range want {
		all = append(all, differences(name, value, got[name])...)
	}
	return all
}

func (p *play) lost(a *action) {
	c := p.calls[a.Lost]
	loss := c.driver.loss(c.ids[0])
	p.compare(a.Error, loss.Error)
	if a.SilentMillis == nil {
		return
	}
	// A library counts from when it began the last request whose reply it got. That is one of the last two that passed,
	// since a fault can overtake a reply, and each began after the one before it had arrived.
	arrivals := []time.Time{c.began, c.began, c.began}
	for _, o := range p.proxies.operations() {
		if o.passed && o.arrived.After(arrivals[len(arrivals)-1]) {
			arrivals = append(arrivals, o.arrived)
		}
	}
	earliest, latest := arrivals[len(arrivals)-3], arrivals[len(arrivals)-1]
	if most, least := loss.at.Sub(earliest), loss.at.Sub(latest); most < millis(a.SilentMillis[0]) || least > millis(a.SilentMillis[1]) {
		p.t.Fatalf("lost %s to %s after the last request that was answered", least, most)
	}
}

// operations returns what the proxies have seen so far.
func (p *proxies) operations() (all []operation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, o := range p.seen {
		all = append(all, *o)
	}
	return all
}

func (p *play) saw(want *sighting) {
	var seen []operation
	least := max(want.AtLeast, *cmp.Or(want.Count, new(0)))
	waitFor(p.t, answerWithin, "such requests", func() bool {
		seen = nil
		for _, o := range p.proxies.operations() {
			if o.at == orFront(want.At) && (want.Key == "" || likeText(want.Key, o.key)) && (want.Op == "" || o.op == want.Op) && len(lacks(want.With, o.body))+len(lacks(want.Reply, o.reply)) == 0 {
				seen = append(seen, o)
			}
		}
		if len(seen) == 0 {
			return want.Count != nil && *want.Count == 0
		}
		return len(seen) >= least && seen[len(seen)-1].arrived.Sub(seen[0].arrived) >= millis(want.SpanMillis)
	})
	keys, requests := map[string]bool{}, map[int]bool{}
	for _, o := range seen {
		keys[o.key], requests[o.request] = true, true
		wrong := lacks(want.Body, o.body)
		for name, value := range want.Headers {
			wrong = append(wrong, differences(name, value, o.header.Get(name))...)
		}
		if want.Batch != nil && *want.Batch != o.batch {
			wrong = append(wrong, fmt.Sprint("in a batch: ", o.batch))
		}
		if len(wrong) > 0 {
			p.t.Fatal(strings.Join(wrong, "\n"))
		}
	}
	if (want.Count != nil && len(seen) != *want.Count) || (want.Keys > 0 && (len(keys) != want.Keys || keys[""])) ||
		(want.MostRequests > 0 && len(requests) > want.MostRequests) {
		p.t.Fatalf("saw %d operations with %d keys in %d requests", len(seen), len(keys), len(requests))
	}
}

// observer asks the cluster itself, with the applications' key.
func (p *play) observer() *licenseclient.Client {
	return connect(p.t, licenseclient.Options{
		ServerURL: "http://" + p.values["host"] + ":" + p.values[fmt.Sprintf("n%d.port", p.living+1)], APIKey: p.values["key"], LeaseDir: os.DevNull,
	})
}

func (p *play) seats(want int) {
	last := -1
	waitFor(p.t, answerWithin, "so many seats in use", func() bool {
		observer := p.observer() // a new one asks the leader
		defer observer.Close()
		if inUse, _ := seatsInUse(p.t, observer); inUse != last {
			last = inUse
			p.t.Log("in use:", inUse)
		}
		return last == want
	})
}

// holder checks the host name that the cluster has for the oldest lease.
func (p *play) holder(want string) {
	for lease, err := range p.observer().Leases(p.t.Context(), licenseclient.LeaseFilter{}) {
		if err != nil || lease.Hostname != want {
			p.t.Fatalf("held by %q: %v", lease.Hostname, err)
		}
		return
	}
	p.t.Fatal("no lease")
}

// endLease ends a lease behind its application's back.
func (p *play) endLease(a *action) {
	if a.Expire != "" {
		p.proxies.mu.Lock()
		p.proxies.expired = append(p.proxies.expired, a.Expire)
		p.proxies.mu.Unlock()
	}
	body := object{"lease_id": a.Release + a.Crash + a.Expire, "crashed": a.Release == ""}
	status, _, reply := p.request(p.living, http.MethodPost, p.values["host"], p.values["key"], "licenses/return", body)
	require.Equal(p.t, http.StatusOK, status, reply)
}

// sign makes a token with the key of ${public_key}. The claims iat and exp are seconds from now.
func (p *play) sign(header, claims object) string {
	h := object{"alg": "EdDSA", "kid": "k1"}
	c := object{"jti": "lease-7", "sub": "alice", "iss": "https://acme.example", "iat": 0.0, "exp": 600.0, "lic": "lic-1", "prd": "cad", "typ": "commit", "cnt": 1}
	maps.Copy(h, header)
	maps.Copy(c, claims)
	for _, name := range []string{"iat", "exp"} {
		if seconds, ok := c[name].(float64); ok {
			c[name] = time.Now().Unix() + int64(seconds)
		} else {
			delete(c, name)
		}
	}
	return jws(keyNamed("k1"), h, c)
}

// fingerprint sets ${fingerprint} and ${binary} to what an application's file must give.
func (p *play) fingerprint(application, libVersion string) {
	content, err := os.ReadFile(p.local(application))
	if err != nil {
		p.t.Fatal(err)
	}
	binary, all := sha256.Sum256(content), sha256.New()
	for _, part := range []string{string(binary[:]), application, p.values["machine_id"], libVersion} {
		fmt.Fprintf(all, "%d:%s", len(part), part)
	}
	p.values["binary"], p.values["fingerprint"] = fmt.Sprintf("sha256:%x", binary), fmt.Sprintf("sha256:%x", all.Sum(nil))
}
