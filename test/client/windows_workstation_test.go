//go:build clients

package client

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestWorkstationUnderWine uses the workstations' program for Windows with a real cluster.
func TestWorkstationUnderWine(t *testing.T) {
	dir := t.TempDir()
	command := buildForWindows(t, filepath.Join(dir, "cloudlicenses.exe"), "../../cmd/cloudlicenses-workstation")
	tool := buildForWindows(t, filepath.Join(dir, "tool.exe"), "./testdata/tool")
	cluster := startServers(t, func(int) []string { return []string{"--insecure", "--election-timeout", "2s"} })
	vendorKey := cluster.vendorKey()
	renewing, behindAProxy := scenario{HeartbeatMillis: 300}, scenario{Company: true, TLS: true, Commit: 9}
	for name, c := range map[string]struct {
		scenario scenario
		play     func(*desktop)
	}{
		"a tool in its folder":  {scenario{}, (*desktop).runsATool},
		"a batch file":          {scenario{}, (*desktop).runsABatchFile},
		"a shortcut":            {scenario{}, (*desktop).startsFromExplorer},
		"a launcher":            {renewing, (*desktop).followsALauncher},
		"what needs no seat":    {scenario{}, (*desktop).leavesOthersAlone},
		"a lost lease":          {renewing, (*desktop).stopsAll},
		"a killed run":          {renewing, (*desktop).outlastsAKill},
		"commands and settings": {scenario{}, (*desktop).checksOut},
		"a borrowed seat":       {scenario{BorrowDays: 1}, (*desktop).borrows},
		"a company's proxy":     {behindAProxy, (*desktop).usesTheProxy},
		"the agent":             {behindAProxy, (*desktop).servesAsAgent},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlay(t, &c.scenario, cluster, "", "")
			p.vendorKey = vendorKey
			p.sell(&c.scenario)
			c.play(newDesktop(p, command, tool))
		})
	}
}

func (d *desktop) runsATool() {
	args := []string{"Zoë's door.dpa", `C:\a b\`, `"`, "", "--behind=1"}
	run := d.run(append([]string{"--", "tool.exe", "work", d.address()}, args...)...)
	tool := d.awaitTool()
	require.Equal(d.t, args, tool.Args)
	d.seats(1)
	tool.end(7)
	stdout, stderr := run.exits(7)
	require.Equal(d.t, "done", stdout)
	require.Empty(d.t, stderr)
	inUse, _ := seatsInUse(d.t, d.observer())
	require.Zero(d.t, inUse, "the seat is free when run ends")

	const accessViolation = 0xC0000005
	run = d.run("tool", "work", d.address())
	tool = d.awaitTool()
	tool.end(accessViolation)
	run.exits(accessViolation & 0xFF)
	d.saw(&sighting{Op: "return", With: object{"lease_id": tool.Lease}, AtLeast: 1, Body: object{"crashed": true}})

	_, stderr = d.run("--", "missing.exe").exits(127)
	require.Contains(d.t, stderr, "missing.exe")
	save(d.t, filepath.Join(d.folder, "broken.exe"), "MZ")
	_, stderr = d.run("--", "broken.exe").exits(126)
	require.Contains(d.t, stderr, "broken.exe")
	d.seats(0)
}

func (d *desktop) runsABatchFile() {
	save(d.t, filepath.Join(d.folder, "my build.bat"), "@tool.exe work %*\r\n@exit /b %errorlevel%\r\n")
	for _, name := range []string{"my build", "./my build.bat"} {
		run := d.run("--", name, d.address(), "two words", "R&D.prj")
		tool := d.awaitTool()
		require.Equal(d.t, []string{"two words", "R&D.prj"}, tool.Args)
		tool.end(5)
		run.exits(5)
	}
}

// startsFromExplorer: the library for command lines refuses by default to work for a parent of that name.
func (d *desktop) startsFromExplorer() {
	require.NoError(d.t, os.Link(filepath.Join(d.folder, "tool.exe"), filepath.Join(d.folder, "explorer.exe")))
	d.variables["WINEDLLOVERRIDES"] = "explorer.exe=n" // not Wine's own
	explorer := d.startProgram(`.\explorer.exe`, "parent", onDriveZ(d.command), "run", "--product", "cad", "--", "tool.exe", "work", d.address())
	d.awaitTool().end(0)
	explorer.exits(0)
}

func (d *desktop) followsALauncher() {
	_, stderr := d.run("--", "tool.exe", "launch", "work", d.address()).exits(3)
	require.Contains(d.t, stderr, "tool.exe has ended, and left running: tool.exe (")
	tool := d.awaitTool()
	d.keepsItsSeat(tool)
	tool.end(0)
	d.seats(0)
}

func (d *desktop) leavesOthersAlone() {
	for _, args := range [][]string{{"--return-at-exit", "--", "tool.exe", "launch"}, {"--", "tool.exe", "daemon"}} {
		_, stderr := d.run(append(args, "parent", `.\tool.exe`, "work", d.address())...).exits(3)
		require.Empty(d.t, stderr)
		d.seats(0)
		d.awaitTool()
	}
}

func (d *desktop) stopsAll() {
	run := d.run("--on-lost", "stop", "--", "tool.exe", "parent", `.\tool.exe`, "work", d.address())
	tool := d.awaitTool()
	d.endLease(&action{Release: tool.Lease})
	tool.awaitEnd()
	_, stderr := run.exits(1)
	require.Contains(d.t, stderr, tool.Lease+" is lost")

	d.run("--on-lost", "stop", "--", "tool.exe", "launch", "launch", "work", d.address()).exits(3)
	tool = d.awaitTool()
	d.endLease(&action{Release: tool.Lease})
	tool.awaitEnd()
}

func (d *desktop) outlastsAKill() {
	run := d.run("--", "tool.exe", "work", d.address())
	tool := d.awaitTool()
	run.kill()
	d.keepsItsSeat(tool)

	waiting := d.run("--wait", "10m", "--", "tool.exe", "work", d.address())
	d.waiting(1)
	waiting.kill()
	d.waiting(0)

	// Without the process that holds the lease the tool ends, and the next run gets its seat.
	d.windows.must("wine", "taskkill", "/f", "/pid", strconv.Itoa(tool.Parent))
	tool.awaitEnd()
	run = d.run("--", "tool.exe", "work", d.address())
	d.awaitTool().end(0)
	run.exits(0)
	d.seats(0)
}

func (d *desktop) checksOut() {
	d.variables = nil
	_, stderr := d.start("status").exits(2)
	require.Contains(d.t, stderr, "LICENSE_SERVER_URL")
	d.write(&writing{
		File: d.values["config_dir"] + `\cloudlicenses\license.json`, UTF16: true,
		Text: object{"license_server": object{"url": d.values["front"], "api_key": d.values["key"]}},
	})
	stdout, _ := d.start("checkout", "--product", "cad", "--user", "Zoë", "--output", "json").exits(0)
	var lease struct {
		ID string `json:"lease_id"`
	}
	require.NoError(d.t, json.Unmarshal([]byte(stdout), &lease))
	d.saw(&sighting{Op: "checkout", Headers: map[string]string{"X-Machine-Id": d.values["machine"]}})
	stdout, _ = d.start("leases").exits(0)
	require.Regexp(d.t, lease.ID+` .*Zoë`, stdout)
	stdout, _ = d.start("status").exits(0)
	require.Regexp(d.t, `cad +operator +active +1 +1 +0 `, stdout)
	d.start("status", "--product", "cad").exits(75)
	d.start("return", lease.ID).exits(0)
	d.seats(0)
}

func (d *desktop) borrows() {
	d.start("borrow", "--product", "cad", "--user", "alice", "--for", "2h").exits(0)
	require.DirExists(d.t, d.local(d.values["state_dir"]+`\cloudlicenses\borrowed`))
	d.proxies.add(fault{Do: "cut"})
	run := d.run("--", "tool.exe", "work", d.address())
	d.awaitTool().end(0)
	_, stderr := run.exits(0)
	require.Contains(d.t, stderr, "cad is borrowed for")
	d.proxies.heal("")
	d.seats(1)
	d.start("borrow", "return", "--product", "cad").exits(0)
	d.seats(0)
}

func (d *desktop) usesTheProxy() {
	checkout := []string{"checkout", "--product", "cad"}
	d.windows.set(windowsSettings{Proxy: d.values["company"]})
	_, stderr := d.start(checkout...).exits(69)
	require.Contains(d.t, stderr, "HTTPS_PROXY=http://USER:PASSWORD@"+d.values["company"])

	d.variables["HTTPS_PROXY"] = companyLogin + "@" + d.values["company"]
	_, stderr = d.start(checkout...).exits(69)
	require.Contains(d.t, stderr, "Company Inspection CA")
	d.variables["SSL_CERT_FILE"] = d.values["company.ca"]
	d.start(checkout...).exits(0)

	delete(d.variables, "HTTPS_PROXY")
	d.company.change(d.t, companyMood{Open: true})
	d.start(checkout...).exits(0)
	d.seats(2)
}

func (d *desktop) servesAsAgent() {
	d.company.change(d.t, companyMood{Open: true})
	d.windows.set(windowsSettings{Proxy: d.values["company"], Trust: d.values["company.ca"]})
	// A parent reads the exit code as Windows has it. The Linux process of a program that ends right after Ctrl-C may hang
	// in Wine 8, which then kills it.
	command := []string{onDriveZ(d.command), "agent", "--server", d.values["front"], "--listen", "127.0.0.1:0", "--ready-file", `C:\ready.json`}
	parent := d.startProgram(append([]string{"tool.exe", "parent"}, command...)...)
	var ready struct{ URLs []string }
	waitFor(d.t, startWithin, "the agent", func() bool {
		text, err := os.ReadFile(d.local(`C:\ready.json`))
		return err == nil && json.Unmarshal(text, &ready) == nil
	})
	d.variables["LICENSE_SERVER_URL"] = ready.URLs[0]
	run := d.run("--", "tool.exe", "work", d.address())
	tool := d.awaitTool()
	d.seats(1)
	tool.end(0)
	run.exits(0)
	d.seats(0)
	d.pressCtrlC(command)
	parent.exits(0)
}
