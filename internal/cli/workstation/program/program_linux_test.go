//go:build amd64 || arm64

package program

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// step is one of:
//
//	pid N, group N  sends signal N to run, or to the group of the session's leader
//	queue N         sends it to run with the value 7
//	each N          sends it to each process of the session
//	named N         sends it to each whose command line has the probe's, as pkill -f does
//	pidof N         sends it to each that has run's executable, but for the probe
//	parent N        sends it to the process behind, or else to run
//	type TEXT       types at the terminal
//	resize, hangup  changes the terminal's size, or closes it
//	state S         waits until run is in state S of ps
//	holder S        waits until the process behind, if there is one, is in state S
//	gone            requires that all processes close their output and end
//	finish          ends the probe, and requires that it has got nothing more
//
// Any other is the next line of output, or several with & between them.
func (s *session) step(step string) {
	verb, rest, _ := strings.Cut(step, " ")
	n, _ := strconv.Atoi(rest)
	switch number := syscall.Signal(n); verb {
	case "pid":
		s.signal(number)
	case "group":
		require.NoError(s, unix.Kill(-s.leader, number))
	case "queue":
		require.NoError(s, info{Number: int32(n), Code: bySigqueue, Value: 7}.sendTo(s.pid))
	case "each", "named", "pidof":
		self, _ := os.Executable()
		for _, pid := range s.processes() {
			executable, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
			before, _, named := strings.Cut(file(pid, "cmdline"), self+"\x00probe")
			if verb == "each" || pid == s.pid || verb == "named" && named || verb == "pidof" && executable == self && before != "" {
				require.NoError(s, unix.Kill(pid, number))
			}
		}
	case "parent":
		require.NoError(s, unix.Kill(cmp.Or(s.behind(), s.pid), number))
	case "type":
		_, err := s.terminal.WriteString(rest)
		require.NoError(s, err)
	case "resize":
		require.NoError(s, unix.IoctlSetWinsize(int(s.terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: 100}))
	case "hangup":
		require.NoError(s, s.terminal.Close())
	case "state":
		s.await(s.pid, rest)
	case "holder":
		if pid := s.behind(); pid != 0 {
			s.await(pid, rest)
		}
	case "finish":
		s.signal(lastProbe)
		fallthrough
	case "gone":
		for s.lines.Scan() {
			require.NotContains(s, s.lines.Text(), "= ", s.said)
		}
		require.NotErrorIs(s, s.lines.Err(), os.ErrDeadlineExceeded, s.said)
		for _, pid := range s.processes() {
			s.await(pid, "Z")
		}
	default:
		s.expect(strings.Split(step, " & ")...)
	}
}

func (s *session) steps(all string) {
	for step := range strings.SplitSeq(all, "; ") {
		s.step(step)
	}
}

// await waits until a process is in a state of ps. One that is gone counts as a zombie.
func (s *session) await(pid int, state string) {
	require.Eventually(s, func() bool {
		stat := cmp.Or(file(pid, "stat"), ") Z")
		return string(stat[stateAt([]byte(stat))]) == state
	}, time.Minute, 5*time.Millisecond, "state %s of %q", state, file(pid, "cmdline"))
}

// behind returns the process behind, or 0.
func (s *session) behind() int {
	for _, pid := range s.processes() {
		if strings.Contains(file(pid, "cmdline"), "in-front\x00--"+BehindFlag) {
			return pid
		}
	}
	return 0
}

// scripts has a script and its steps, by name.
type scripts map[string][2]string

func (all scripts) play(t *testing.T, terminal bool) {
	t.Parallel()
	for name, c := range all {
		for mode, command := range modes {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				startSession(t, command, c[0], terminal).steps(c[1])
			})
		}
	}
}

// everySignal returns the steps that send each signal that can be caught.
func everySignal(to string) (steps string) {
	for s := syscall.Signal(1); s < lastProbe; s++ {
		if s != unix.SIGKILL && s != unix.SIGSTOP {
			steps += fmt.Sprintf("%s %d; got %[2]d; ", to, int(s))
		}
	}
	return "ready; " + steps + "finish"
}

// TestSignals stops run while it signals each process, since a busy machine may delay that for longer than signalWindow.
func TestSignals(t *testing.T) {
	scripts{
		"to run":                   {"exec run probe", everySignal("pid")},
		"to the group":             {"exec run probe", everySignal("group")},
		"to one after the other":   {"exec run probe", "ready; group 15; got 15; pid 10; got 10; pid 15; got 15; group 15; got 15; finish"},
		"to each process":          {"exec run probe", "ready; pid 19; state T; each 15; each 35; pid 18; got 15 & got 35 & got 18; finish"},
		"by name":                  {"exec run probe", "ready; pid 19; state T; named 15; pid 18; got 15 & got 18; finish"},
		"by executable":            {"exec run probe", "ready; pid 19; state T; pidof 15; pid 18; got 15 & got 18; finish"},
		"to the parent":            {"exec run probe", "ready; parent 15; got 15; parent 35; got 35; finish"},
		"without a witness":        {"WITNESS=/none exec run probe", "ready; pid 15; got 15; pid 2; got 2; finish"},
		"real-time ones are kept":  {"exec run probe", "ready; pid 34; group 34; pid 34; pid 34; group 34; got 34; got 34; got 34; got 34; got 34; finish"},
		"with a value":             {"exec run probe", "ready; queue 40; got 40 with 7; finish"},
		"to its own group":         {"exec run probe shout", "ready; got 10; finish"},
		"in a group of its own":    {"exec run apart probe", "ready; group 15; got 15; pid 2; got 2; finish"},
		"out of a script's group":  {"trap : TERM; run apart probe; :", "ready; group 15; pid 2; got 2; finish"},
		"after the group's stop":   {"exec run probe", "ready; group 19; state T; pid 18; got 18; group 15; got 15; finish"},
		"under nohup":              {"exec nohup run probe inherited", "ignored 1, blocked 0; ready; pid 1; got 1; finish"},
		"in a script's background": {"run probe inherited & wait", "ignored 6, blocked 0; ready; pid 3; got 3; finish"},
		"blocked":                  {"exec env --block-signal=USR1 --ignore-signal=TSTP run probe inherited", "ignored 80000, blocked 200; ready; pid 10; got 10; finish"},
	}.play(t, false)
}

func TestEnds(t *testing.T) {
	// Only its parent can tell a death from an exit code, and xargs ends with 125 after one.
	const parent = `ulimit -c $(ulimit -Hc); xargs run sh -c 'ulimit -c 0; %s' </dev/null; echo = $? $(ls)`
	// A run that stopped too would stay stopped.
	const paused = `run sh -c 'echo $$ >own; kill -STOP $$; echo = on' & until grep -qs ') T' /proc/$(cat own)/stat; do sleep 0.01; done; sleep 0.3; `
	all := scripts{
		"exit code":            {"run sh -c 'exit 3'; echo = $?", "3"},
		"a signal's exit code": {fmt.Sprintf(parent, "exit 130"), "123 run"},
		"in a pipe":            {"run yes | tail -n +2 | head -1; echo = ${PIPESTATUS[0]}", "141"},
		"paused by its PID":    {paused + "kill -CONT $(cat own); wait $!; echo = $?", "on; 0"},
		"killed while stopped": {paused + "kill -KILL $(cat own); wait $!; echo = $?", "137"},
	}
	for _, s := range []int{2, 3, 6, 9, 11, 13, 15, 24, 27, 34} {
		all[fmt.Sprint("signal ", s)] = [2]string{fmt.Sprintf(parent+"; run sh -c 'ulimit -c 0; %[1]s'; echo = $?", fmt.Sprint("kill -", s, " $$")), fmt.Sprint("125 run; ", 128+s)}
	}
	all.play(t, false)
}

func TestLeftovers(t *testing.T) {
	const sleeps = "run sh -c 'env --default-signal sleep 600 >&- 2>&- & until grep -q sleep /proc/$!/comm; do :; done'; echo = $?"
	for name, c := range (scripts{
		"SIGHUP":                     {sleeps, "0; parent 1; gone"},
		"SIGINT":                     {sleeps, "0; parent 2; gone"},
		"SIGTERM":                    {sleeps, "0; parent 15; gone"},
		"what has ended the program": {"exec run sh -c 'probe & wait'", "ready; group 15; got 15; state Z; parent 64; gone"},
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			startSession(t, modes["two processes"], c[0], false).steps(c[1])
		})
	}
}

func TestTerminal(t *testing.T) {
	const (
		keys    = "ready; pid 2; got 2; pid 3; got 3; type \x03; got 2; type \x1c; got 3; type \x1a; got 20; resize; got 28; finish"
		reads   = `sh -c 'echo = ready; read a; echo = $a; read a; echo = $a'`
		resumes = "; echo = $?; fg >/dev/null; echo = $?"
	)
	scripts{
		"keys":                       {"set -m; run probe; :", keys},
		"keys without input":         {"set -m; run probe </dev/null; :", keys},
		"keys in a group apart":      {"set -m; run apart probe; :", keys},
		"keys without a witness":     {"set -m; WITNESS=/none run probe; :", keys},
		"keys without a shell":       {"exec run probe", keys},
		"Ctrl-C ends a loop":         {`trap 'echo = over' EXIT; for i in 1 2; do run sh -c 'echo = ready; read a'; done`, "ready; type \x03; over"},
		"unless it is handled":       {`for i in 1 2; do run bash -c 'trap "exit 130" INT; echo = ready; for i in {1..600}; do read -t 0.1; done'; done`, "ready; type \x03; ready"},
		"Ctrl-Z and fg":              {"set -m; run " + reads + resumes, "ready; type a\n; a; type \x1a; 148; type b\n; b; 0"},
		"Ctrl-Z in a group apart":    {"set -m; run apart /bin/" + reads + resumes, "ready; type a\n; a; type \x1a; 148; type b\n; b; 0"},
		"SIGTSTP for run":            {"set -m; run " + reads + resumes, "ready; pid 20; 148; type a\nb\n; a; b; 0"},
		"a program stops itself":     {"set -m; run sh -c 'kill -TSTP $$; exit 4'" + resumes, "148; 4"},
		"or its group":               {"set -m; run sh -c 'kill -TSTP 0; exit 4'" + resumes, "148; 4"},
		"after it has caught Ctrl-Z": {`set -m; run bash -c 'trap "kill -STOP $$; exit 4" TSTP; echo = ready; for i in {1..600}; do read -t 0.1; done'` + resumes, "ready; type \x1a; 147; 4"},
		"Ctrl-Z stops heartbeats":    {"set -m; run " + reads + "; echo = $?; read a", "ready; type \x1a; 148; holder T"},
		"SIGTSTP for run does not":   {"set -m; run " + reads + "; echo = $?; read a", "ready; pid 20; 148; holder S"},
		"reading in the background":  {"set -m; run " + reads + " & wait $!" + resumes, "ready; 149; type a\nb\n; a; b; 0"},
	}.play(t, true)
}

// TestHangup: the kernel tells only the session's leader, which is run.
func TestHangup(t *testing.T) {
	for mode, command := range modes {
		t.Run(mode, func(t *testing.T) {
			log := t.TempDir() + "/log"
			s := startSession(t, command, "exec run sh -c 'echo = started; exec probe >"+log+"'", true)
			logged := func(lines int) (text []byte) {
				require.Eventually(t, func() bool { text, _ = os.ReadFile(log); return bytes.Count(text, []byte("\n")) >= lines }, time.Minute, 5*time.Millisecond)
				return text
			}
			s.expect("started")
			logged(1)
			s.step("hangup")
			logged(3)
			s.step("pid 40")
			require.Regexp(t, "^= ready\n= got (1\n= got 18|18\n= got 1)\n= got 40\n$", string(logged(4)))
		})
	}
}

func TestSearch(t *testing.T) {
	const files = `mkdir plain folder folder/p broken good; echo 'echo = $1 ${0##*/}' | tee p plain/p >good/p; echo '#!/none' >broken/p; chmod +x p broken/p good/p; `
	all := scripts{}
	for command, want := range map[string]string{
		"PATH=. run p a": "a p; 0", "PATH=/none: run p a": "a p; 0", "PATH= run p a": "a p; 0", "run ./p a": "a p; 0",
		"PATH=plain:folder:p:broken:good run p a": "a p; 0", "unset PATH; run true": "0",
		"PATH=plain:/none run p": "126", "PATH=folder run p": "126", "run plain/p": "126", "run ./p/p": "126", "PATH=/none:p run p": "126",
		"PATH=/none run p": "127", "PATH=broken run p": "127", "run ./none": "127", "run ''": "127",
	} {
		all[command] = [2]string{files + command + "; echo = $?", want}
	}
	all.play(t, false)
}

func TestLedger(t *testing.T) {
	// Each event takes 40 ms: r is a signal of run, o one from another sender, w one of the witness, W one from timeout(1), and a dot none.
	for _, c := range []struct {
		signal syscall.Signal
		events string
		passed int
	}{
		{15, "r", 1}, {15, "rr", 2}, {15, "rw", 0}, {15, "wr", 0}, {15, "rrw", 0}, {15, "rwr", 1}, {15, "rWr", 0},
		{15, "row", 1}, {15, "r...w", 1}, {15, "w...r", 0}, {15, "wo", 0}, {15, "w...o", 1}, {34, "rrw", 1}, {34, "wwrr", 0}, {34, "rWr", 1},
	} {
		var l ledger
		passed, now, s := 0, time.Now(), info{Number: int32(c.signal)}
		for _, event := range c.events + strings.Repeat(".", 50) {
			if now = now.Add(40 * time.Millisecond); event == 'r' || event == 'o' {
				l.hold(info{Number: s.Number, Sender: event - 'r'}, now)
			} else if event != '.' {
				l.see(s, now, event == 'W')
			}
			passed += len(slices.DeleteFunc(l.settle(now), func(e entry) bool { return e.paired }))
		}
		require.Equal(t, c.passed, passed, c)
		require.Empty(t, l.entries(), c)
	}
}
