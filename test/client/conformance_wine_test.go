//go:build clients

package client

import (
	"bytes"
	"crypto/sha1" //nolint:gosec // Windows names certificates by it
	"crypto/x509"
	"encoding/asn1"
	byteorder "encoding/binary"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func underWine(driver string) bool { return strings.HasPrefix(driver, "windows-") }

// scenariosOf returns what a driver plays. Under Wine that is everything for the clients with much code for Windows alone.
func scenariosOf(t *testing.T, driver string, all map[string]*scenario) map[string]*scenario {
	played := maps.Clone(all)
	maps.DeleteFunc(played, func(_ string, s *scenario) bool {
		return s.Packed && driver != "go" || s.Only != "" && driver != s.Only || s.Except.cover(driver) ||
			s.Case+s.Only == "" && (driver == "run" || driver == "agent")
	})
	if driver != "windows-go" && driver != "windows-cpp" {
		maps.DeleteFunc(played, func(_ string, s *scenario) bool { return s.Windows != underWine(driver) })
	}
	list := filepath.Join("../../clients", strings.TrimPrefix(driver, "windows-"), "not-under-wine.yaml")
	if _, err := os.Stat(list); err != nil || !underWine(driver) {
		return played
	}
	for name, reason := range readYAML(t, list) {
		require.NotNil(t, played[name], "%s names %q, which %s does not play", list, name, driver)
		require.NotEmpty(t, reason, "%s gives no reason for %q", list, name)
		fmt.Printf("Wine can't judge %s in %q: %s\n", driver, name, reason)
		delete(played, name)
	}
	return played
}

// fitForWine makes certificates until both numbers of one's P-256 signature have all 32 bytes. Wine 8 refuses the one in 128 that
// has a shorter number.
func fitForWine(t *testing.T, create func() ([]byte, error)) []byte {
	for {
		der, err := create()
		require.NoError(t, err)
		certificate, err := x509.ParseCertificate(der)
		require.NoError(t, err)
		var signature struct{ R, S *big.Int }
		_, err = asn1.Unmarshal(certificate.Signature, &signature)
		require.NoError(t, err)
		if min(signature.R.BitLen(), signature.S.BitLen()) > 31*8 {
			return der
		}
	}
}

// moveToWindows makes the applications of a scenario run under Wine.
func (p *play) moveToWindows() {
	w := startWindows(p.t)
	p.windows = w
	for _, name := range []string{"lease_dir", "ca_file", "client_cert", "client_key", "company.ca"} {
		if path, ok := p.values[name]; ok {
			p.values[name] = onDriveZ(path)
		}
	}
	maps.Copy(p.values, map[string]string{
		"machine_id": w.machineID, "machine": machineHeader(w.machineID),
		"config_dir": w.appData, "state_dir": w.localAppData, "cache_dir": w.localAppData + `\cloudlicenses\leases`,
	})
	require.NoError(p.t, os.MkdirAll(w.local(p.values["cache_dir"]), 0o700))
}

// local returns the test's path of a file that an application knows.
func (p *play) local(path string) string {
	if p.windows == nil {
		return path
	}
	return p.windows.local(path)
}

// windows is a machine under Wine, with a registry and user's folders of its own.
type windows struct {
	t         *testing.T
	prefix    string
	variables []string // select it

	machineID, appData, localAppData string
}

var machineGUID = regexp.MustCompile(`"MachineGuid"="(.+)"`)

func startWindows(t *testing.T) *windows {
	w := &windows{t: t, prefix: t.TempDir()}
	t.Cleanup(func() {
		_ = w.command("wineserver", "-k").Run() // it may have ended
		_ = w.command("wineserver", "-w").Run()
	})
	w.variables = []string{"WINEPREFIX=" + w.prefix}
	w.variables = strings.Split(strings.TrimSpace(w.must("../../.ci/wine", w.prefix)), "\n")

	registry, err := os.ReadFile(filepath.Join(w.prefix, "system.reg"))
	require.NoError(t, err)
	guid := machineGUID.FindSubmatch(registry)
	require.NotNil(t, guid, "MachineGuid")
	folders, _ := filepath.Glob(filepath.Join(w.prefix, "drive_c/users/*/AppData"))
	require.Len(t, folders, 1)
	appData := `C:\users\` + filepath.Base(filepath.Dir(folders[0])) + `\AppData`
	w.machineID, w.appData, w.localAppData = string(guid[1]), appData+`\Roaming`, appData+`\Local`
	return w
}

func (w *windows) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = append(plainEnvironment(), w.variables...)
	return cmd
}

// must runs a program to its end and returns what it prints.
func (w *windows) must(program string, args ...string) string {
	w.t.Helper()
	var stderr bytes.Buffer
	cmd := w.command(program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(w.t, err, "%s %v\n%s%s", program, args, out, &stderr)
	return string(out)
}

// onDriveZ returns the path by which Wine's programs reach a file of this machine.
func onDriveZ(path string) string { return "Z:" + strings.ReplaceAll(path, "/", `\`) }

// local returns this machine's path for one with a drive letter.
func (w *windows) local(path string) string {
	drive, rest, found := strings.Cut(strings.TrimPrefix(path, `\\?\`), ":")
	require.True(w.t, found, "%s has no drive letter", path)
	return filepath.Join(w.prefix, "dosdevices", strings.ToLower(drive)+":", strings.ReplaceAll(rest, `\`, "/"))
}

// windowsSettings are what a company's administrator sets.
type windowsSettings struct {
	Proxy, Bypass string // ProxyServer and ProxyOverride
	Trust         string // a CA's PEM file
}

func (w *windows) set(s windowsSettings) {
	const internet = `HKEY_CURRENT_USER\Software\Microsoft\Windows\CurrentVersion\Internet Settings`
	text := "REGEDIT4\n"
	if s.Proxy != "" {
		// Windows keeps the setting twice. WinHTTP reads the second: version, counter, flags, two texts, and what is for PAC files.
		connection := append(counted(counted(dwords(0x46, 0, 3), []byte(s.Proxy)), []byte(s.Bypass)), make([]byte, 36)...)
		text += fmt.Sprintf("[%s]\n\"ProxyEnable\"=dword:00000001\n\"ProxyServer\"=%q\n\"ProxyOverride\"=%q\n", internet, s.Proxy, s.Bypass)
		text += fmt.Sprintf("[%s\\Connections]\n\"DefaultConnectionSettings\"=%s\n", internet, registryBytes(connection))
	}
	if s.Trust != "" {
		file, err := os.ReadFile(w.local(s.Trust))
		require.NoError(w.t, err)
		ca, _ := pem.Decode(file)
		hash := sha1.Sum(ca.Bytes) //nolint:gosec // see the import
		// A list of properties: 3 is the hash, 32 the certificate.
		blob := append(counted(dwords(3, 1), hash[:]), counted(dwords(32, 1), ca.Bytes)...)
		text += fmt.Sprintf("[HKEY_LOCAL_MACHINE\\Software\\Microsoft\\SystemCertificates\\Root\\Certificates\\%X]\n\"Blob\"=%s\n", hash, registryBytes(blob))
	}
	save(w.t, w.local(`C:\settings.reg`), text)
	w.must("wine", "reg", "import", `C:\settings.reg`)
}

func dwords(numbers ...uint32) (all []byte) {
	for _, n := range numbers {
		all = byteorder.LittleEndian.AppendUint32(all, n)
	}
	return all
}

// counted appends data after its length.
func counted(to, data []byte) []byte {
	return append(byteorder.LittleEndian.AppendUint32(to, uint32(len(data))), data...) //nolint:gosec // it is short
}

func registryBytes(data []byte) string {
	return "hex:" + strings.ReplaceAll(fmt.Sprintf("% x", data), " ", ",")
}
