//go:build clients

package client

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// answerWithin bounds whatever a scenario waits for.
const answerWithin = 45 * time.Second

// firstAnswerWithin also covers the start of a driver's runtime, such as a JVM under Wine.
const firstAnswerWithin = 4 * time.Minute

// driver is a running application, which uses a client library as it is told to
// (clients/conformance/README.md).
type driver struct {
	t      *testing.T
	cmd    *exec.Cmd
	in     io.WriteCloser
	stderr bytes.Buffer // read only once ended is closed
	ended  chan struct{}
	err    error
	runs   *runs // nil: the program checks out

	mu      sync.Mutex
	sent    int
	answers map[int]*said
	losses  map[int][]*said
}

// said is a line that a driver wrote.
type said struct {
	ID, Lost  int
	OK, Error object
	at        time.Time
}

func startDriver(t *testing.T, environment []string, command ...string) *driver {
	t.Helper()
	d := &driver{t: t, cmd: exec.Command(command[0], command[1:]...), ended: make(chan struct{}), answers: map[int]*said{}, losses: map[int][]*said{}}
	d.cmd.Dir, d.cmd.Env, d.cmd.Stderr = t.TempDir(), environment, &d.stderr
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := d.cmd.StdoutPipe()
	if err == nil {
		d.in, err = d.cmd.StdinPipe()
	}
	if err == nil {
		err = d.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	go d.listen(out)
	t.Cleanup(func() {
		d.kill()
		if d.stderr.Len() > 0 {
			t.Errorf("a library keeps off its host's standard error, but:\n%s", &d.stderr)
		}
		for lease, losses := range d.losses {
			if len(losses) > 0 {
				t.Errorf("the lease of command %d was reported lost: %v", lease, losses[0].Error)
			}
		}
	})
	return d
}

func (d *driver) listen(out io.Reader) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		line := &said{at: time.Now()}
		if err := json.Unmarshal(lines.Bytes(), line); err != nil {
			d.t.Errorf("the driver wrote %q: %v", lines.Bytes(), err)
		}
		d.mu.Lock()
		if line.Lost != 0 {
			d.losses[line.Lost] = append(d.losses[line.Lost], line)
		} else {
			d.answers[line.ID] = line
		}
		d.mu.Unlock()
	}
	d.err = d.cmd.Wait()
	close(d.ended)
}

// send starts a command and returns its id.
func (d *driver) send(op string, members object) int {
	d.t.Helper()
	if d.sent++; d.runs != nil && d.runs.take(d.sent, op, members) {
		return d.sent
	}
	command := object{"id": d.sent, "op": op}
	maps.Copy(command, members)
	if _, err := d.in.Write(append(jsonOf(command), '\n')); err != nil {
		d.t.Fatal(err)
	}
	return d.sent
}

func (d *driver) answer(id int) *said {
	d.t.Helper()
	return d.await("an answer", func() *said { return d.answers[id] })
}

// loss waits for the report that a lease is lost. A report that no step takes fails the scenario.
func (d *driver) loss(lease int) *said {
	d.t.Helper()
	return d.await("the loss of a lease", func() (first *said) {
		if all := d.losses[lease]; len(all) > 0 {
			first, d.losses[lease] = all[0], all[1:]
		}
		return first
	})
}

func (d *driver) await(what string, find func() *said) (found *said) {
	d.t.Helper()
	within := answerWithin
	d.mu.Lock()
	if len(d.answers) == 0 {
		within = firstAnswerWithin
	}
	d.mu.Unlock()
	waitFor(d.t, within, what, func() bool {
		ended := d.hasEnded()
		d.mu.Lock()
		defer d.mu.Unlock()
		if found = find(); found == nil && ended {
			d.t.Fatalf("the driver ended without %s: %v", what, d.err)
		}
		return found != nil
	})
	return found
}

func (d *driver) hasEnded() bool {
	select {
	case <-d.ended:
		return true
	default:
		return false
	}
}

// end lets the application end, in its ordinary way unless by names another.
func (d *driver) end(by string) {
	d.t.Helper()
	if d.runs != nil {
		d.runs.end(by)
		by = ""
	}
	if by == "" {
		_ = d.in.Close()
	} else {
		d.send("end", object{"by": by})
	}
	waitFor(d.t, answerWithin, "the driver's end", d.hasEnded)
	if by == "" {
		require.NoError(d.t, d.err)
		return
	}
	require.Error(d.t, d.err, "the library hides how its application has ended")
	d.t.Log(&d.stderr)
	d.stderr.Reset() // a language reports an uncaught error there
}

func (d *driver) kill() {
	if d.runs != nil {
		d.runs.killAll()
	}
	_ = d.cmd.Process.Kill() // it may have ended
	<-d.ended
}

// sleep stops the application, which is the nearest that a test gets to a machine's sleep.
func (d *driver) sleep(length time.Duration) {
	require.NoError(d.t, syscall.Kill(-d.cmd.Process.Pid, syscall.SIGSTOP))
	time.Sleep(length)
	require.NoError(d.t, syscall.Kill(-d.cmd.Process.Pid, syscall.SIGCONT))
}
