//go:build clients

package client

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// runs makes a driver check out by `cloudlicenses run`, and reads the lease's life from what that prints. The Go client does the rest.
type runs struct {
	*driver
	command []string
	opened  object
	states  map[int]object // by checkout; driver.mu guards them
	inputs  []io.WriteCloser
	started []*exec.Cmd
}

// take reports whether a command is one for `run`, and starts it.
func (r *runs) take(id int, op string, members object) bool {
	switch op {
	case "open":
		r.opened = members
		delete(members, "lease_dir") // the command has no such option
	case "checkout":
		r.checkOut(id, members)
	case "state":
		r.mu.Lock()
		defer r.mu.Unlock()
		r.answers[id] = &said{OK: maps.Clone(r.states[members["lease"].(int)])}
	}
	return op == "checkout" || op == "state"
}

// runsScript ends as its input says.
const runsScript = `echo "started with $CLOUDLICENSES_LEASE_ID" >&2; read -r by
case $by in error) ulimit -c 0; kill -ABRT $$ ;; interrupt) kill -INT $$ ;; status) exit 3 ;; esac`

var runFlags = map[string]string{
	"product_id": "--product=%v", "vendor_id": "--vendor=%v", "user": "--user=%v", "count": "--count=%v",
	"version": "--app-version=%v", "ttl_seconds": "--ttl=%vs", "timeout_ms": "--timeout=%vms", "wait_ms": "--wait=%vms",
}

func (r *runs) checkOut(id int, members object) {
	all, args := maps.Clone(r.opened), slices.Clone(r.command)
	maps.Copy(all, members)
	for name, flag := range runFlags {
		if all[name] != nil {
			args = append(args, fmt.Sprintf(flag, all[name]))
		}
	}
	further, _ := all["with"].([]any)
	for _, item := range further {
		args = append(args, fmt.Sprint("--product=", item.(object)["product_id"]))
	}
	stops := all["grace_ms"] == nil
	if stops {
		args = append(args, "--on-lost=stop")
	}
	program := "sh"
	if all["unstartable"] == true {
		program = filepath.Join(r.t.TempDir(), "text")
		require.NoError(r.t, os.WriteFile(program, []byte("#!/no/such/interpreter\n"), 0o700))
	}
	cmd := exec.Command(args[0], append(args[1:], "--return-at-exit", program, "-c", runsScript)...)
	cmd.Env = append(r.cmd.Environ(), fmt.Sprint("LICENSE_SERVER_URL=", all["server_url"]), fmt.Sprint("LICENSE_API_KEY=", all["api_key"]))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: r.cmd.Process.Pid} // it sleeps with the driver
	in, err := cmd.StdinPipe()
	require.NoError(r.t, err)
	stderr, err := cmd.StderrPipe()
	require.NoError(r.t, err)
	require.NoError(r.t, cmd.Start())
	r.inputs, r.started = append(r.inputs, in), append(r.started, cmd)
	r.t.Cleanup(r.killAll)
	go r.follow(id, stops, stderr)
}

var (
	printedCode = regexp.MustCompile(`\((\w+), HTTP `)
	printedEnd  = regexp.MustCompile(`ends at (\S+); its grace period lasts until (\S+)`)
)

func (r *runs) follow(id int, stops bool, stderr io.Reader) {
	state, last := object{"lost": false, "borrowed": false, "borrowed_skipped": "", "refusal": ""}, ""
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		line := strings.TrimPrefix(lines.Text(), "cloudlicenses: ")
		has, failure := func(text string) bool { return strings.Contains(line, text) }, printedError(line)
		last += line
		r.mu.Lock()
		switch r.states[id] = state; {
		case has("started with "):
			state["id"] = strings.TrimPrefix(line, "started with ")
			r.answers[id] = &said{OK: maps.Clone(state)}
		case has(" is borrowed for "):
			state["borrowed"] = true
		case strings.HasPrefix(line, "the borrowed seat of "):
			state["borrowed_skipped"] = line
		case has(" is not extended"):
			state["refusal"] = failure["code"]
		case printedEnd.MatchString(line):
			times := printedEnd.FindStringSubmatch(line)
			state["license_ends_at"], state["grace_ends_at"] = times[1], times[2]
		case state["lost"] == true:
		case has(" is lost: ") && (stops || state["refusal"] != "" || has("lease_released")), has("runs without a license") && failure["kind"] == "refused":
			state["lost"] = true // an outage or an expiry is not final for a program that goes on
			r.losses[id] = []*said{{Error: failure, at: time.Now()}}
		}
		r.mu.Unlock()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers[id] = cmp.Or(r.answers[id], &said{Error: printedError(fmt.Sprint(last, state["borrowed_skipped"]))})
}

func printedError(text string) object {
	failure := object{"kind": "unfinished", "message": text}
	if code := printedCode.FindStringSubmatch(text); code != nil {
		failure["kind"], failure["code"], failure["type"] = "refused", code[1], code[1]
	}
	for kind, err := range map[string]error{"lapsed": licenseclient.ErrLeaseLapsed, "not_borrowed": licenseclient.ErrNotBorrowed} {
		if strings.Contains(text, err.Error()) {
			failure["kind"] = kind
		}
	}
	return failure
}

// end ends the programs.
func (r *runs) end(by string) {
	for _, in := range r.inputs {
		_, _ = fmt.Fprintln(in, by)
		_ = in.Close()
	}
}

func (r *runs) killAll() {
	for _, cmd := range r.started {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	}
}
