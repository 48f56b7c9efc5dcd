//go:build clients

package client

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// desktop is a Windows machine under Wine, with a tenant. Its commands start in the folder of tool.exe (testdata/tool).
type desktop struct {
	*play
	command   string // cloudlicenses.exe
	folder    string
	variables map[string]string
	listener  *net.TCPListener // for tools
}

func buildForWindows(t *testing.T, program, source string) string {
	build := exec.Command("go", "build", "-ldflags=-s", "-o", program, source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=windows", "GOARCH=amd64")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

func newDesktop(p *play, command, tool string) *desktop {
	p.moveToWindows()
	d := &desktop{
		play: p, command: command, folder: p.local(`C:\Zoë's tools (x86)`),
		variables: map[string]string{"LICENSE_SERVER_URL": p.values["front"], "LICENSE_API_KEY": p.values["key"]},
	}
	require.NoError(p.t, os.Mkdir(d.folder, 0o700))
	require.NoError(p.t, os.Link(tool, filepath.Join(d.folder, "tool.exe")))
	var err error
	d.listener, err = net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(p.t, err)
	p.t.Cleanup(func() { d.listener.Close() })
	return d
}

// wineProcess is a running program of a desktop. Its output goes to files, which others may keep open.
type wineProcess struct {
	*exec.Cmd
	t              *testing.T
	stdout, stderr string
	ended          chan struct{}
}

func (d *desktop) startProgram(args ...string) *wineProcess {
	dir := d.t.TempDir()
	p := &wineProcess{Cmd: exec.Command("wine", args...), t: d.t, stdout: filepath.Join(dir, "out"), stderr: filepath.Join(dir, "err"), ended: make(chan struct{})}
	stdout, err := os.Create(p.stdout)
	require.NoError(d.t, err)
	defer stdout.Close()
	stderr, err := os.Create(p.stderr)
	require.NoError(d.t, err)
	defer stderr.Close()
	p.Dir, p.Env, p.Stdout, p.Stderr = d.folder, d.environment(d.variables), stdout, stderr
	require.NoError(d.t, p.Start())
	go func() {
		_ = p.Wait() // see exits
		close(p.ended)
	}()
	d.t.Cleanup(func() {
		if p.kill(); d.t.Failed() {
			d.t.Logf("%v\n%s", args, p.read(p.stderr))
		}
	})
	return p
}

func (d *desktop) start(args ...string) *wineProcess {
	return d.startProgram(append([]string{d.command}, args...)...)
}

// run starts `run` for the product cad.
func (d *desktop) run(args ...string) *wineProcess {
	return d.start(append([]string{"run", "--product", "cad", "--user", "alice"}, args...)...)
}

func (p *wineProcess) read(file string) string {
	text, err := os.ReadFile(file)
	require.NoError(p.t, err)
	return string(text)
}

// exits waits for the end, and returns what was printed. Wine passes on a code's lowest byte.
func (p *wineProcess) exits(code int) (stdout, stderr string) {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(answerWithin):
		p.t.Fatalf("%v does not end", p.Args)
	}
	require.Equal(p.t, code, p.ProcessState.ExitCode(), p.Args)
	return p.read(p.stdout), p.read(p.stderr)
}

func (p *wineProcess) kill() {
	_ = p.Process.Kill() // it may have ended
	<-p.ended
}

// pressCtrlC interrupts the one process with this command line.
func (d *desktop) pressCtrlC(command []string) {
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(d.t, err)
	files = slices.DeleteFunc(files, func(file string) bool {
		line, _ := os.ReadFile(file) // the process may have ended
		return !strings.HasPrefix(string(line), strings.Join(command, "\x00"))
	})
	require.Len(d.t, files, 1)
	pid, err := strconv.Atoi(filepath.Base(filepath.Dir(files[0])))
	require.NoError(d.t, err)
	require.NoError(d.t, syscall.Kill(pid, syscall.SIGINT))
}

// workingTool is a `tool work` that has called in.
type workingTool struct {
	Lease  string
	Args   []string
	Parent int

	t    *testing.T
	conn net.Conn
}

func (d *desktop) address() string { return d.listener.Addr().String() }

func (d *desktop) awaitTool() *workingTool {
	d.t.Helper()
	require.NoError(d.t, d.listener.SetDeadline(time.Now().Add(answerWithin)))
	conn, err := d.listener.Accept()
	require.NoError(d.t, err, "no tool has started")
	d.t.Cleanup(func() { conn.Close() })
	require.NoError(d.t, conn.SetDeadline(time.Now().Add(2*answerWithin)))
	line, err := bufio.NewReader(conn).ReadBytes('\n')
	require.NoError(d.t, err)
	tool := &workingTool{t: d.t, conn: conn}
	require.NoError(d.t, json.Unmarshal(line, tool))
	return tool
}

func (w *workingTool) end(code uint32) {
	_, err := fmt.Fprintln(w.conn, code)
	require.NoError(w.t, err)
}

func (w *workingTool) awaitEnd() {
	w.t.Helper()
	_, err := w.conn.Read(make([]byte, 1))
	require.Error(w.t, err)
	require.NotErrorIs(w.t, err, os.ErrDeadlineExceeded, "the tool goes on")
}

// keepsItsSeat checks that a lease is renewed from now on, and that the next `run` does not get its seat, the only one.
func (d *desktop) keepsItsSeat(tool *workingTool) {
	d.t.Helper()
	d.run("--", "tool.exe", "work", d.address()).exits(75)
	heartbeats := func() (n int) {
		for _, o := range d.proxies.operations() {
			if o.op == "heartbeat" && o.body["lease_id"] == tool.Lease {
				n++
			}
		}
		return n
	}
	before := heartbeats()
	waitFor(d.t, answerWithin, "heartbeats", func() bool { return heartbeats() >= before+2 })
	d.seats(1)
}
