package licenseclient

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// envCrash makes the test binary a program that takes a seat, says so, and never returns it.
const envCrash = "LICENSECLIENT_TEST_CRASH"

func TestMain(m *testing.M) {
	if server := os.Getenv(envCrash); server != "" {
		holdSeat(server)
	}
	os.Exit(m.Run())
}

func holdSeat(server string) {
	c, err := New(Options{ServerURL: server, APIKey: testKey, Hostname: "dev-ws-042", LeaseDir: os.Getenv("LEASE_DIR")})
	if err != nil {
		panic(err)
	}
	lease, err := c.Checkout(context.Background(), ask("alice"))
	if err != nil {
		panic(err)
	}
	lease.KeepAlive(context.Background())
	os.Stdout.WriteString(lease.ID + "\n")
	select {}
}

// crashing starts such a program and waits until it has its seat.
func crashing(t *testing.T, s *testServer, dir string) (program *exec.Cmd, lease string) {
	t.Helper()
	program = exec.Command(os.Args[0])
	program.Env = append(os.Environ(), envCrash+"="+s.url(0), "LEASE_DIR="+dir)
	program.Stderr = os.Stderr
	out, err := program.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Process.Kill(); _ = program.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return program, strings.TrimSpace(line)
}

// returns lists the bodies of all returns, and of all batches.
func (s *testServer) returns() (bodies []string) {
	for _, r := range s.seen() {
		if r.Path == pathReturn || strings.HasSuffix(r.Path, "/batch") {
			bodies = append(bodies, r.Body)
		}
	}
	return bodies
}

// TestCrashedLeaseIsEnded checks that whoever starts next on a machine ends what a dead process left,
// and leaves alone what a living one holds.
func TestCrashedLeaseIsEnded(t *testing.T) {
	s, dir := newTestServer(t, 1), t.TempDir()
	here := func(o *Options) { o.LeaseDir = dir }
	program, left := crashing(t, s, dir)
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Fatal(files, err)
	} else if long := time.Now().Add(-2 * leftMemory); os.Chtimes(dir+"/"+files[0].Name(), long, long) != nil { // it ran for long
		t.Fatal("can't set the time of a file")
	}
	_, lives := crashing(t, s, dir)
	if err := program.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = program.Wait()

	lease := mustCheckout(t, s.client(here), ask("alice"))
	if got := s.returns(); len(got) != 1 || got[0] != `{"operations":[{"op":"return","lease_id":"`+left+`","crashed":true}]}` {
		t.Fatalf("returned %q, want %s as crashed, and not %s", got, left, lives)
	}
	// A second start finds nothing more, and a returned lease leaves no file.
	lease.KeepAlive(t.Context())
	if err := lease.Return(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustCheckout(t, s.client(here), ask("alice"))
	if got := s.returns(); len(got) != 2 {
		t.Errorf("returned %q", got)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("%v, %v: want the file of the living process alone", files, err)
	}
}

// TestCrashElsewhere: leases of another machine, key or server are not ours to end. Files about them are
// cleared away in the end, and those of others never.
func TestCrashElsewhere(t *testing.T) {
	s, dir := newTestServer(t, 1), t.TempDir()
	program, _ := crashing(t, s, dir)
	_ = program.Process.Kill()
	_ = program.Wait()
	elsewhere := func(o *Options) { o.LeaseDir, o.Hostname = dir, "dev-ws-043" }
	mustCheckout(t, s.client(elsewhere), ask("alice"))
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 1 || len(s.returns()) > 0 {
		t.Fatalf("%v, %v, returned %q", files, err, s.returns())
	}
	if err := os.WriteFile(dir+"/customers.db", []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	long := time.Now().Add(-2 * leftMemory)
	for _, name := range []string{files[0].Name(), "customers.db"} {
		if err := os.Chtimes(dir+"/"+name, long, long); err != nil {
			t.Fatal(err)
		}
	}
	mustCheckout(t, s.client(elsewhere), ask("alice"))
	if files, err = os.ReadDir(dir); err != nil || len(files) != 1 || files[0].Name() != "customers.db" || len(s.returns()) > 0 {
		t.Errorf("%v, %v, returned %q", files, err, s.returns())
	}
}

func notedIDs(text string) (ids []string) {
	for _, note := range noted(text) {
		ids = append(ids, note.id)
	}
	return ids
}

// TestNotes reads what a process wrote about its leases.
func TestNotes(t *testing.T) {
	n := newLeaseNotes(&Options{APIKey: testKey, LeaseDir: t.TempDir()}, "http://a")
	for _, id := range []string{"lease-1", "lease-2", "lease-3"} {
		n.add(id, "")
	}
	n.remove("lease-2")
	n.remove("lease-4")
	text, err := os.ReadFile(n.path)
	if err != nil {
		t.Fatal(err)
	}
	if live := notedIDs(string(text)); !slices.Equal(live, []string{"lease-1", "lease-3"}) {
		t.Errorf("%q: %v", text, live)
	}
	for i := range 10_000 { // it stays small
		n.add(fmt.Sprint("lease-", 4+i), "")
		n.remove(fmt.Sprint("lease-", 4+i))
	}
	if text, err = os.ReadFile(n.path); err != nil || len(text) > longNotes || !slices.Equal(notedIDs(string(text)), []string{"lease-1", "lease-3"}) {
		t.Errorf("%d bytes, %v: %v", len(text), err, notedIDs(string(text)))
	}
	n.remove("lease-1")
	if text, err = os.ReadFile(n.path); err != nil || !slices.Equal(notedIDs(string(text)), []string{"lease-3"}) {
		t.Errorf("%v: %v", err, notedIDs(string(text)))
	}
	n.remove("lease-3")
	if _, err := os.Stat(n.path); !os.IsNotExist(err) {
		t.Error("an empty file stays")
	}
	if live := notedIDs("+e\n+a\n+d\n+x\n-x\n+c\n+b\n"); !slices.Equal(live, []string{"e", "a", "d", "c", "b"}) {
		t.Errorf("%v: the oldest comes first", live)
	}
}

// TestCrashWhileTheServerIsAway: leases that could not be ended are ended by whoever starts next.
func TestCrashWhileTheServerIsAway(t *testing.T) {
	s, dir := newTestServer(t, 1), t.TempDir()
	here := func(o *Options) { o.LeaseDir = dir }
	program, left := crashing(t, s, dir)
	_ = program.Process.Kill()
	_ = program.Wait()
	s.setFault(func(testRequest, bool) testFault { return cut })
	hurried, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := s.client(here).Checkout(hurried, ask("alice")); err == nil {
		t.Error("no error without a server")
	}
	s.setFault(nil)
	// A request that the hurried client has given up may arrive only now, so the next client marks its own.
	mustCheckout(t, s.client(here, func(o *Options) { o.Fingerprint = "next" }), ask("alice"))
	var got []string
	for _, r := range s.seen() {
		if r.Header.Get("X-App-Fingerprint") == "next" && strings.HasSuffix(r.Path, "/batch") {
			got = append(got, r.Body)
		}
	}
	if len(got) != 1 || !strings.Contains(got[0], left) {
		t.Errorf("returned %q", got)
	}
}

// TestNoNotes: without a folder, leases are kept alive all the same.
func TestNoNotes(t *testing.T) {
	for name, dir := range map[string]string{"none wanted": os.DevNull, "a file": os.Args[0], "in a file": os.Args[0] + "/leases"} {
		s := newTestServer(t, 1)
		lease := mustCheckout(t, s.client(func(o *Options) { o.LeaseDir = dir }), ask("alice"))
		lease.KeepAlive(t.Context())
		if err := lease.Return(t.Context()); err != nil || lease.client.notes.file != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The start of one ID may be all of another, whose program lives.
func TestALineCutShortIsIgnored(t *testing.T) {
	if ids := notedIDs("+lease-11\n+lease-1"); len(ids) != 1 || ids[0] != "lease-11" {
		t.Errorf("noted: %q", ids)
	}
}

func TestNotesOfOneLeaseAfterAnother(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.notes.dir += "/leases"
		s.notes.add("z", "")
		wantPrivate(t, s.notes.dir)
		s.notes.remove("z")
		for _, id := range []string{"e", "d", "c", "b", "a", "e"} {
			s.notes.add(id, "")
		}
		s.notes.add(strings.Repeat("x", longNotes), "") // the file is written anew
		s.notes.remove(strings.Repeat("x", longNotes))
		wantEqual(t, s.noted(), "e d c b a")
	})
}

func wantPrivate(t *testing.T, dir string) {
	t.Helper()
	if info, err := os.Stat(dir); err != nil || (info.Mode().Perm() != 0o700 && runtime.GOOS != "windows") {
		t.Fatalf("%v, %v", info, err)
	}
}

func TestAllThatWasLeftIsLookedAt(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		var many strings.Builder
		for i := range 1001 {
			fmt.Fprintf(&many, "+lease-%d\n", i)
		}
		const month = 30 * 24 * time.Hour
		stay := map[string]time.Duration{"-notes.txt": month, "-young.leases": month - time.Second, s.notes.prefix + "1.leases": 0}
		goes := map[string]time.Duration{"old.leases": month, s.notes.prefix + "2.leases": 0, s.notes.prefix + "3.leases": 0}
		for _, ages := range []map[string]time.Duration{stay, goes} {
			for name, age := range ages {
				path, at := s.notes.dir+"/"+name, time.Now().Add(-age)
				wantError(t, errors.Join(os.WriteFile(path, []byte(many.String()), 0o600), os.Chtimes(path, at, at)), nil)
			}
		}
		living, err := lockExisting(s.notes.dir + "/" + s.notes.prefix + "1.leases")
		wantError(t, err, nil)
		defer living.Close()
		s.script(refused(400, ErrMalformedRequest))
		s.endLeft(t.Context())
		var sizes []int
		for _, r := range s.requests() {
			sizes = append(sizes, strings.Count(r.line, `"crashed":true`))
		}
		wantEqual(t, sizes, []int{1000, 1, 1000, 1})
		left, err := os.ReadDir(s.notes.dir)
		wantEqual(t, []any{len(left), err}, []any{len(stay), nil})
		for _, entry := range left {
			_, stays := stay[entry.Name()]
			wantEqual(t, stays, true)
		}
	})
}

// A refusal is final, so that the file is not tried at every start.
func TestLeftLeasesThatTheServerRefusesToEnd(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		for answer, done := range map[*cue]bool{
			new(refused(400, ErrMalformedRequest)):                true,
			new(results(`{"status":410,"code":"lease_expired"}`)): true,
			&unnamed:                                 false,
			{status: 503, body: "a balancer's page"}: false,
			new(results(`{"status":503,"code":"no_leader","retryable":true}`)): false,
		} {
			s.script(*answer)
			ctx, cancel := context.WithTimeout(t.Context(), leftLimit)
			wantEqual(t, s.returnCrashed(ctx, []leaseNote{{id: "lease-9"}}), done)
			cancel()
		}
	})
}
