//go:build amd64 || arm64

package program

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// step is one of:
//
//	pid N, group N  sends signal N to run, or to the group of the session's leader
//	queue N         sends it to run with the value 7
//	each N          sends it to each process of the session
//	named N         sends it to each process that has run's command line, as pkill -f does
//	type TEXT       types at the terminal
//	resize, hangup  changes the terminal's size, or closes it
//	state S         waits until run is in state S of ps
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
		whole := [4]info{{Number: int32(n), Code: bySigqueue, Value: 7}}
		_, _, errno := unix.Syscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(s.pid), uintptr(n), uintptr(unsafe.Pointer(&whole)))
		require.Zero(s, errno)
	case "each", "named":
		commandLine := func(pid int) string {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
			return string(text)
		}
		_, name, _ := strings.Cut(commandLine(s.pid), "\x00")
		all := slices.DeleteFunc(s.processes(), func(pid int) bool { return verb == "named" && !strings.HasSuffix(commandLine(pid), name) })
		for _, pid := range all {
			require.NoError(s, unix.Kill(pid, number))
		}
	case "type":
		_, err := s.terminal.WriteString(rest)
		require.NoError(s, err)
	case "resize":
		require.NoError(s, unix.IoctlSetWinsize(int(s.terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: 100}))
	case "hangup":
		require.NoError(s, s.terminal.Close())
	case "state":
		require.Eventually(s, func() bool {
			stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.pid))
			return err == nil && string(stat[stateAt(stat)]) == rest
		}, time.Minute, 5*time.Millisecond, step)
	case "finish":
		s.signal(lastProbe)
		require.False(s, s.lines.Scan() && strings.Contains(s.lines.Text(), "= "), "%q after %q", s.lines.Text(), s.said)
	default:
		s.expect(strings.Split(step, " & ")...)
	}
}

// scripts has a script and its steps, by name.
type scripts map[string][2]string

func (all scripts) play(t *testing.T, terminal bool) {
	t.Parallel()
	for name, c := range all {
		for mode, command := range modes {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				s := startSession(t, command, c[0], terminal)
				for step := range strings.SplitSeq(c[1], "; ") {
					s.step(step)
				}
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
		"by name":                  {"exec run probe", "ready; named 15; got 15; finish"},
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
	all := scripts{
		"exit code":            {"run sh -c 'exit 3'; echo = $?", "3"},
		"a signal's exit code": {fmt.Sprintf(parent, "exit 130"), "123 run"},
		"in a pipe":            {"run yes | tail -n +2 | head -1; echo = ${PIPESTATUS[0]}", "141"},
		"continued by itself":  {`run sh -c 'echo $$ >own; kill -STOP $$; echo = on' & until grep -q ') T' /proc/$!/stat; do sleep 0.01; done; kill -CONT $(cat own); wait $!; echo = $?`, "on; 0"},
		"killed while stopped": {`run sh -c 'echo $$ >own; kill -STOP $$' & until grep -q ') T' /proc/$!/stat; do sleep 0.01; done; kill -KILL $(cat own); wait $!; echo = $?`, "137"},
	}
	for _, s := range []int{2, 3, 6, 9, 11, 13, 15, 24, 27, 34} {
		all[fmt.Sprint("signal ", s)] = [2]string{fmt.Sprintf(parent+"; run sh -c 'ulimit -c 0; %[1]s'; echo = $?", fmt.Sprint("kill -", s, " $$")), fmt.Sprint("125 run; ", 128+s)}
	}
	all.play(t, false)
}

func TestTerminal(t *testing.T) {
	const (
		keys    = "ready; pid 2; got 2; pid 3; got 3; type \x03; got 2; type \x1c; got 3; type \x1a; got 20; resize; got 28; finish"
		reads   = `sh -c 'echo = ready; read a; echo = $a; read a; echo = $a'`
		resumes = "; echo = $?; fg >/dev/null; echo = $?"
	)
	scripts{
		"keys":                      {"set -m; run probe; :", keys},
		"keys without input":        {"set -m; run probe </dev/null; :", keys},
		"keys in a group apart":     {"set -m; run apart probe; :", keys},
		"keys without a shell":      {"exec run probe", keys},
		"Ctrl-C ends a loop":        {`trap 'echo = over' EXIT; for i in 1 2; do run sh -c 'echo = ready; read a'; done`, "ready; type \x03; over"},
		"unless it is handled":      {`for i in 1 2; do run bash -c 'trap "exit 130" INT; echo = ready; for i in {1..600}; do read -t 0.1; done'; done`, "ready; type \x03; ready"},
		"Ctrl-Z and fg":             {"set -m; run " + reads + resumes, "ready; type a\n; a; type \x1a; 148; type b\n; b; 0"},
		"Ctrl-Z in a group apart":   {"set -m; run apart /bin/" + reads + resumes, "ready; type a\n; a; type \x1a; 148; type b\n; b; 0"},
		"SIGTSTP for run":           {"set -m; run " + reads + resumes, "ready; pid 20; 148; type a\nb\n; a; b; 0"},
		"a program stops itself":    {"set -m; run sh -c 'kill -STOP $$; exit 4'" + resumes, "147; 4"},
		"reading in the background": {"set -m; run " + reads + " & wait $!" + resumes, "ready; 149; type a\nb\n; a; b; 0"},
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
		_, open := l.next()
		require.False(t, open, c)
	}
}
