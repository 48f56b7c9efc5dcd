package licenseclient

import (
	"context"
	"errors"
	"iter"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"
)

const leaderNode = "n2.localhost"

var ledElsewhere = receipt.with("X-Leader", "http://"+leaderNode)

func (s *stage) returnFirst() error { return errorOf(s.Return(s.t.Context(), "lease-1")) }

func TestCheckoutOnTheWire(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.script(cue{status: 201, body: `{"lease_id":"lease-7","license_id":"lic-1","product_id":"cam","user":"ann","type":"overage","count":4,"overage_count":3,` +
			`"shared_count":2,"issued_at":"2026-12-01T08:00:00Z","expires_at":"2026-12-01T08:05:00Z","heartbeat_seconds":99.5,"token":"signed"}`})
		lease := mustCheckout(t, s.Client, CheckoutRequest{
			ProductID: "cad", User: "ann", VendorID: "vector", Count: 4, Version: "2.1", TTL: 299*time.Second + 1, AllowOverage: true, Project: "p7",
			Fallbacks: []string{"cam", "lic-2"}, Token: true, Metadata: map[string]any{"job": 7}, IdempotencyKey: "mine",
		})
		asked := s.heard(`checkout {"product_id":"cad","user":"ann","vendor_id":"vector","count":4,"version":"2.1","ttl_seconds":300,"allow_overage":true,` +
			`"project":"p7","fallbacks":["cam","lic-2"],"token":true,"metadata":{"job":7}}`)
		header := http.Header{
			"Authorization": {"Bearer " + testKey}, "Accept": {"application/json"}, "User-Agent": {"cloudlicenses-go/" + Version}, "X-Lib-Version": {"9.1"},
			"X-Hostname": {"ws-1"}, "X-App-Fingerprint": {"sha256:abc"}, "X-App-Binary": {"sha256:def"}, "Content-Type": {"application/json"}, "Idempotency-Key": {"mine"},
			"X-Machine-Id": {machineHeader()},
		}
		wantEqual(t, asked[0].header, header)
		issued := time.Date(2026, time.December, 1, 8, 0, 0, 0, time.UTC)
		wantEqual(t,
			[]any{lease.ID, lease.LicenseID, lease.ProductID, lease.User, lease.Type, lease.Count, lease.OverageCount, lease.SharedCount, lease.IssuedAt, lease.ExpiresAt(), lease.HeartbeatInterval, lease.Token()},
			[]any{"lease-7", "lic-1", "cam", "ann", Overage, 4, 3, 2, issued, issued.Add(5 * time.Minute), 99500 * time.Millisecond, "signed"})

		s.options.Hostname, s.options.Fingerprint, s.options.BinaryHash = "", "", ""
		s.script(cue{status: 200, body: `{"license_id":"a/b"}`})
		wantError(t, errorOf(s.License(t.Context(), "a/b")), nil)
		for _, name := range []string{"X-Hostname", "X-App-Fingerprint", "X-App-Binary", "Content-Type", "Idempotency-Key"} {
			header.Del(name)
		}
		wantEqual(t, s.heard("a%2Fb?consistency=linearizable")[0].header, header)
	}, func(o *Options) { o.Hostname, o.BinaryHash, o.LibVersion = "ws-1", "sha256:def", "9.1" })
}

func TestRefusalIsToldWhole(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.script(cue{status: 409, body: `{"title":"T","detail":"D","code":"license_unavailable","subcode":"seat_limit_reached","cause":"c","request_id":"r1","layer":"key",` +
			`"license_id":"lic-1","errors":[{"parameter":"limit","detail":"a"},{"header":"X-Hostname","detail":"b"}]}`}.with("Retry-After", "3"))
		err := s.returnFirst()
		wantEqual[error](t, err, &Error{
			Status: 409, Code: ErrSeatLimitReached, Cause: "c", Title: "T", Detail: "D", RequestID: "r1", Layer: "key", LicenseID: "lic-1", RetryAfter: 3 * time.Second,
			Fields: []FieldError{{Parameter: "limit", Detail: "a"}, {Header: "X-Hostname", Detail: "b"}},
		})
		wantEqual(t, err.Error(), "license server: D; limit: a; X-Hostname: b (seat_limit_reached, HTTP 409, request r1)")
		for status, title := range map[int]string{199: "", 300: "Multiple Choices"} {
			s.script(cue{status: status, body: `{"title":"no code"}`})
			wantEqual[error](t, errorOf(s.License(t.Context(), "lic-1")), &Error{Status: status, Title: title, Detail: `{"title":"no code"}`})
		}
		s.script(cue{status: 299, body: receipt.body})
		wantError(t, s.returnFirst(), nil)
	})
}

func TestPausesBetweenAttempts(t *testing.T) {
	const ms = time.Millisecond
	onStage(t, "double up to two seconds, for half a minute", func(t *testing.T, s *stage) {
		err := s.returnFirst()
		wantError(t, err, context.DeadlineExceeded)
		wantError(t, err, away.unsent)
		wantEqual(t, s.elapsed(), 30*time.Second)
		asked := s.requests()
		for i, most := range []int{50, 100, 200, 400, 800, 1600, 2000, 2000, 2000} {
			wantBetween(t, asked[i+1].at-asked[i].at, time.Duration(most)*ms/2, time.Duration(most)*ms)
		}
		unfinished, _ := errors.AsType[*UnfinishedError](err)
		wantEqual(t, *unfinished, UnfinishedError{Attempts: len(asked), Err: unfinished.Err})
	})
	for name, refusal := range map[string]cue{"the server": refused(503, ErrOverloaded), "a gateway": {status: 503, body: "busy"}} {
		onStage(t, "are as long as "+name+" asks", func(t *testing.T, s *stage) {
			s.script(refusal.with("Retry-After", "29"), receipt)
			wantError(t, s.returnFirst(), nil)
			wantBetween(t, s.elapsed(), 29025*ms, 29050*ms)
			s.script(refusal.with("Retry-After", "30"), receipt)
			before := s.elapsed()
			if refusal, _ := errors.AsType[*Error](s.returnFirst()); refusal == nil || s.elapsed() != before {
				t.Errorf("%v after %s: there was no time to wait", refusal, s.elapsed()-before)
			}
		})
	}
	onStage(t, "go on for as long as the caller's deadline", func(t *testing.T, s *stage) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		wantError(t, errorOf(s.Return(ctx, "lease-1")), context.DeadlineExceeded)
		wantEqual(t, s.elapsed(), time.Minute)
	})
	onStage(t, "follow an attempt of seven seconds", func(t *testing.T, s *stage) {
		s.script(silent, receipt)
		wantError(t, s.returnFirst(), nil)
		wantBetween(t, s.elapsed(), 7025*ms, 7050*ms)
	})
}

func TestOnlyWritesHaveUnknownOutcomes(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		for _, c := range []struct {
			first   cue
			unknown bool
		}{{broken, true}, {cue{status: 502}, true}, {refused(503, ErrOutcomeUnknown), true}, {refused(503, ErrNoLeader), false}, {away, false}} {
			s.script(c.first, away)
			wantEqual(t, errors.Is(s.returnFirst(), ErrOutcomeUnknown), c.unknown)
		}
		s.script(broken)
		wantEqual(t, errors.Is(errorOf(s.License(t.Context(), "lic-1")), ErrOutcomeUnknown), false)
	}, func(o *Options) { o.Timeout = 100 * time.Millisecond })
}

func TestLongestReply(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		text := receipt.body.(string)
		text += strings.Repeat(" ", 16<<20+1-len(text))
		for body, want := range map[string]error{text[:16<<20]: nil, text: ErrReply} {
			s.script(cue{status: 200, body: body})
			wantError(t, errorOf(s.do(t.Context(), call{method: http.MethodGet, once: true}, nil)), want)
		}
	})
}

func TestWhenTheLeaderIsAsked(t *testing.T) {
	home := testHost
	for name, c := range map[string]struct {
		answer cue
		nodes  []string // of this call, and of the next one after another hint
		pause  bool
	}{
		"it answers":        {receipt, []string{leaderNode, leaderNode, leaderNode}, false},
		"it refuses":        {refused(404, ErrLeaseNotFound), []string{leaderNode, leaderNode, leaderNode}, false},
		"it leads no more":  {refused(503, ErrNoLeader), []string{leaderNode, home, leaderNode, leaderNode}, true},
		"it is away":        {away, []string{leaderNode, home, home, home}, false},
		"it is misdirected": {refused(421, ErrMisdirectedRequest), []string{leaderNode, home, home, home}, false},
		"it is another's":   {refused(404, ErrTenantNotFound), []string{leaderNode, home, home, home}, false},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.script(ledElsewhere, c.answer, ledElsewhere)
			for range 4 {
				_ = s.returnFirst()
			}
			var nodes []string
			for _, r := range s.requests()[1:] {
				nodes = append(nodes, r.node)
			}
			wantEqual(t, nodes, c.nodes)
			wantEqual(t, s.elapsed() > 0, c.pause)
		})
	}
	onStage(t, "for a second, and again after half a minute", func(t *testing.T, s *stage) {
		s.script(ledElsewhere, silent, ledElsewhere)
		_, _ = s.returnFirst(), s.returnFirst()
		wantEqual(t, s.elapsed(), time.Second)
		for _, step := range []time.Duration{30*time.Second - 1, 1} {
			time.Sleep(step)
			wantError(t, s.returnFirst(), nil)
			wantEqual(t, s.routes.pick(true).hinted, step == 1)
		}
		wantEqual(t, s.routes.pick(false).hinted, false)
	})
	onStage(t, "though a caller gave up on it", func(t *testing.T, s *stage) {
		s.script(ledElsewhere, silent)
		wantError(t, s.returnFirst(), nil)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Millisecond, cancel)
		wantError(t, errorOf(s.Return(ctx, "lease-1")), context.Canceled)
		wantEqual(t, s.routes.pick(true).hinted, true)
	})
	onStage(t, "if a license server names it, and no proxy", func(t *testing.T, s *stage) {
		for _, c := range []cue{{status: 404, body: "no"}, refused(404, ErrLeaseNotFound)} {
			s.script(c.with("X-Leader", "http://"+leaderNode))
			wantEqual(t, errors.Is(s.returnFirst(), ErrLeaseNotFound), s.routes.pick(true).hinted)
		}
	})
}

func TestWhichHintsAreTaken(t *testing.T) {
	for _, c := range []struct {
		home, hint string
		taken      bool
	}{
		{"https://a.test", "https://n2.test:8443/", true},
		{"https://a.test", "https://127.0.0.1", true}, // it has to show the tenant's certificate
		{"https://a.test", "http://n2.test", false},
		{"https://a.test", "https://", false},
		{"https://a.test", "https://me@n2.test", false},
		{"https://a.test", "https://n2.test/api", false},
		{"https://a.test", "https://n2.test?a", false},
		{"https://a.test", "https://[::]:80", false},
		{"https://a.test", "https://[", false},
		{"http://a.test", "http://n2.test", true},
		{"http://a.test", "http://192.0.2.1", true},
		{"http://a.test", "http://[::ffff:127.0.0.1]", false},
		{"http://a.test", "http://n2.localhost", false},
		{"http://127.0.0.1", "http://n2.localhost", true},
	} {
		home, err := url.Parse(c.home)
		wantError(t, err, nil)
		r := router{homes: []*url.URL{home}, follow: true}
		r.learn(http.Header{"X-Leader": {c.hint}}, time.Now())
		if to := r.pick(true); to.hinted != c.taken || (c.taken && to.base.String() != strings.TrimSuffix(c.hint, "/")) {
			t.Errorf("%+v: %+v", c, to)
		}
	}
}

// What becomes of an attempt at a former leader says nothing of the present one.
func TestNewerHintStays(t *testing.T) {
	r := router{homes: []*url.URL{{Scheme: "https", Host: "a.test"}}, follow: true, avoid: map[string]time.Time{}}
	r.learn(http.Header{"X-Leader": {"https://n1.test"}}, time.Now())
	former := r.pick(true)
	r.learn(http.Header{"X-Leader": {"https://n2.test"}}, time.Now())
	present := r.pick(true)
	r.unsettled(former)
	r.failed(former, time.Now())
	r.learn(http.Header{"X-Leader": {"https://n2.test"}}, time.Now())
	wantEqual(t, r.pick(true).base.Host, "n2.test")
	r.failed(present, time.Now())
	wantEqual(t, r.pick(true).hinted, false)
}

func TestHowRecentAReadMustBe(t *testing.T) {
	found := cue{status: 200, body: `{"license_id":"lic-1"}`}
	at := func(c cue, index string) cue { return c.with("X-Applied-Index", index) }
	read := func(s *stage, cues ...cue) (asked []string) {
		s.requests()
		s.script(cues...)
		wantError(s.t, errorOf(s.License(s.t.Context(), "lic-1")), nil)
		for _, r := range s.requests() {
			asked = append(asked, strings.TrimPrefix(r.line, "lic-1")+r.header.Get("X-Min-Index"))
		}
		return asked
	}
	const leader, anyReplica = "?consistency=linearizable", ""
	onStage(t, "after a broken connection", func(t *testing.T, s *stage) {
		wantEqual(t, read(s, broken, found), []string{leader, leader})
	})
	onStage(t, "the first one", func(t *testing.T, s *stage) {
		wantEqual(t, read(s, refused(503, ErrNoLeader), at(found, "g1:3")), []string{leader, anyReplica})
		wantEqual(t, s.elapsed(), 0)
		wantEqual(t, read(s, refused(503, ErrNoLeader), refused(503, ErrNoLeader), refused(503, ErrNotCaughtUp), found), []string{leader, anyReplica, anyReplica, anyReplica})
		wantBetween(t, s.elapsed(), 150*time.Millisecond, 300*time.Millisecond)
		wantEqual(t, read(s, at(found, "g1:5")), []string{leader})
		wantEqual(t, read(s, found), []string{"g1:5"})
		wantEqual(t, read(s, refused(503, ErrNoLeader), refused(503, ErrNotCaughtUp), found), []string{"g1:5", "g1:5", leader})
	})
	onStage(t, "after a read that a write has overtaken", func(t *testing.T, s *stage) {
		s.script(at(found, "g1:1").after(time.Second), at(receipt, "g1:2"))
		go func() { _, _ = s.License(t.Context(), "lic-1") }()
		s.requests()
		wantError(t, s.returnFirst(), nil)
		time.Sleep(2 * time.Second)
		wantEqual(t, read(s, found), []string{"g1:2"})
	})
	onStage(t, "after a write", func(t *testing.T, s *stage) {
		for _, c := range []struct {
			cues []cue
			want string
		}{
			{[]cue{at(receipt, "g1:1")}, "g1:1"},
			{[]cue{at(refused(410, ErrLeaseExpired), "g1:2")}, "g1:2"},
			{[]cue{at(refused(503, ErrNoLeader), "g1:0"), ledElsewhere}, "g1:2"},
			{[]cue{at(refused(404, ErrTenantNotFound), "g9:9"), receipt}, "g1:2"}, // at the leader's address
		} {
			s.script(c.cues...)
			_ = s.returnFirst()
			wantEqual(t, s.requests()[0].header.Get("X-Min-Index"), "")
			wantEqual(t, read(s, found), []string{c.want})
		}
	})
}

func firstOf[T any](t *testing.T, all iter.Seq2[T, error]) (T, error) {
	t.Helper()
	for item, err := range all {
		return item, err
	}
	t.Fatal("the list is empty")
	panic("not reached")
}

func TestPagesOfAList(t *testing.T) {
	const consistent = "&consistency=linearizable"
	pageOf := func(next any) cue {
		return cue{status: 200, body: object{"items": []object{{"user": "ann"}, {"user": "bob"}}, "next_cursor": next}}
	}
	for name, last := range map[string]any{"no cursor": nil, "an empty one": "", "the same one again": "c1"} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.script(pageOf("c1"), pageOf(last))
			users := ""
			for lease, err := range s.Leases(t.Context(), LeaseFilter{LicenseID: "lic-1", User: "a b"}) {
				wantError(t, err, nil)
				users += lease.User
			}
			wantEqual(t, users, "annbobannbob")
			s.heard("leases?license_id=lic-1&limit=100&user=a+b"+consistent, "leases?cursor=c1&license_id=lic-1&limit=100&user=a+b"+consistent)
		})
	}
	onStage(t, "as far as they are wanted", func(t *testing.T, s *stage) {
		s.script(pageOf("c1"), pageOf("c1"), pageOf("c1"), refused(403, ErrMissingScope))
		wantError(t, errorOf(firstOf(t, s.Queue(t.Context(), ""))), nil)
		wantError(t, errorOf(firstOf(t, s.Queue(t.Context(), "lic-1"))), nil)
		wantError(t, errorOf(firstOf(t, s.Leases(t.Context(), LeaseFilter{}))), nil)
		s.heard("queue?limit=100"+consistent, "queue?license_id=lic-1&limit=100"+consistent, "leases?limit=100"+consistent)
		wantError(t, errorOf(firstOf(t, s.Licenses(t.Context()))), ErrMissingScope)
		s.script(cue{status: 200, body: "{}"})
		wantError(t, errorOf(firstOf(t, s.Licenses(t.Context()))), ErrReply)
		wantError(t, errorOf(s.License(t.Context(), "lic-1")), ErrReply)
	}, func(o *Options) { o.Timeout = time.Second })
}

func TestResultsOfABatch(t *testing.T) {
	const lease = `"lease_id":"lease-1","expires_at":"2026-12-01T08:05:00Z"`
	until := time.Date(2026, time.December, 1, 8, 5, 0, 0, time.UTC)
	onStage(t, "each of its own kind", func(t *testing.T, s *stage) {
		s.script(results(
			`{"status":201,"replayed":true,`+lease+`,"issued_at":"2026-12-01T08:00:00Z","heartbeat_seconds":100}`,
			`{"status":200,`+lease+`,"token":"a\/b"}`,
			`{"status":299,"lease_id":"lease-1","license_id":"lic-1","type":"commit","returned_at":"2026-12-01T08:05:00Z","reason":"returned"}`,
			`{"status":429,"code":"rate_limited","retry_after_seconds":3}`, `{"status":200}`, `[]`,
		).after(time.Second))
		got, err := s.Batch(t.Context(), []Operation{
			CheckoutOp(CheckoutRequest{ProductID: "cad", User: "ann", IdempotencyKey: "mine"}), HeartbeatOp("lease-1", true), ReturnOp("lease-1"),
			HeartbeatOp("lease-2", false), ReturnOp("lease-3"), ReturnOp("lease-4"),
		})
		wantError(t, err, nil)
		s.heard(`batch {"operations":[{"op":"checkout","product_id":"cad","user":"ann","idempotency_key":"mine"},{"op":"heartbeat","lease_id":"lease-1","token":true},` +
			`{"op":"return","lease_id":"lease-1"},{"op":"heartbeat","lease_id":"lease-2"},{"op":"return","lease_id":"lease-3"},{"op":"return","lease_id":"lease-4"}]}`)
		wantEqual(t, []any{got[0].Status, got[0].Lease.Replayed, got[0].Lease.lapses().Sub(s.began)}, []any{201, true, 5 * time.Minute})
		wantEqual(t, got[1:4], []Result{
			{Status: 200, Beat: &Beat{LeaseID: "lease-1", ExpiresAt: until, Token: "a/b"}},
			{Status: 299, Receipt: &Receipt{LeaseID: "lease-1", LicenseID: "lic-1", Type: Commit, ReturnedAt: until, Reason: "returned"}},
			{Status: 429, Err: &Error{Status: 429, Code: ErrRateLimited, RetryAfter: 3 * time.Second}},
		})
		wantError(t, got[4].Err, ErrReply)
		wantError(t, got[5].Err, ErrReply)
		wantError(t, errorOf(s.Batch(t.Context(), []Operation{{}})), ErrConfig)
	})
	onStage(t, "the undecided ones keep their places", func(t *testing.T, s *stage) {
		status := func(n string) string { return `{"status":` + n + `,` + lease + `}` }
		s.script(results(status("500"), status("503"), status("503"), status("503")), results(status("300"), status("503"), status("199")), results(status("200")))
		got, err := s.Batch(t.Context(), []Operation{HeartbeatOp("a", false), HeartbeatOp("b", false), HeartbeatOp("c", false), HeartbeatOp("d", false)})
		wantError(t, err, nil)
		for i, want := range []int{500, 300, 200, 199} {
			wantEqual(t, []any{got[i].Status, got[i].Err == nil}, []any{want, want == 200})
		}
		wantEqual(t, s.requests()[2].line, `batch {"operations":[{"op":"heartbeat","lease_id":"c"}]}`)
		s.script(results(status("200"), status("200")))
		wantError(t, errorOf(s.Batch(t.Context(), []Operation{HeartbeatOp("a", false)})), ErrReply)
	})
	onStage(t, "the undecided ones are asked for ever more rarely", func(t *testing.T, s *stage) {
		s.script(results(`{"status":503,"code":"no_leader"}`))
		got, err := s.Batch(t.Context(), []Operation{ReturnOp("lease-1")})
		wantError(t, err, nil)
		wantError(t, got[0].Err, ErrNoLeader)
		wantBetween(t, s.elapsed(), 28*time.Second, 30*time.Second-1)
		asked := s.requests()
		for i, most := range []int{50, 100, 200, 400, 800, 1600, 2000, 2000} {
			wantBetween(t, asked[i+1].at-asked[i].at, time.Duration(most)*time.Millisecond/2, time.Duration(most)*time.Millisecond)
		}
	})
}

// Whichever call is a process's first, it ends what an earlier process left.
func TestEveryFirstCallEndsWhatWasLeft(t *testing.T) {
	for name, first := range map[string]func(context.Context, *stage) error{
		"a checkout": func(ctx context.Context, s *stage) error { return errorOf(s.Checkout(ctx, annsCAD)) },
		"a batch":    func(ctx context.Context, s *stage) error { return errorOf(s.Batch(ctx, []Operation{ReturnOp("a")})) },
		"borrowing":  func(ctx context.Context, s *stage) error { return errorOf(s.Borrow(ctx, annsCAD, time.Hour)) },
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			wantError(t, os.WriteFile(s.notes.dir+"/"+s.notes.prefix+"1.leases", []byte("+lease-9\n"), 0o600), nil)
			s.script(silent, refused(401, ErrKeyRevoked))
			wantError(t, first(t.Context(), s), ErrKeyRevoked)
			wantEqual(t, s.requests()[0].line, `batch {"operations":[{"op":"return","lease_id":"lease-9","crashed":true}]}`)
			wantEqual(t, s.elapsed(), 2*time.Second)
		})
	}
}
