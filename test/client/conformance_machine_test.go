//go:build clients

package client

import (
	byteorder "encoding/binary"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
)

// plainEnvironment has no settings of ours or for proxies.
func plainEnvironment() (all []string) {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(strings.ToUpper(variable), "=")
		if !strings.HasSuffix(name, "_PROXY") && !strings.HasPrefix(name, "LICENSE_") && !strings.HasPrefix(name, "SSL_CERT_") {
			all = append(all, variable)
		}
	}
	return all
}

// environment is that of an application: folders of the scenario's own, and the variables of its step.
func (p *play) environment(more map[string]string) []string {
	all := plainEnvironment()
	if p.windows != nil {
		all = append(all, p.windows.variables...)
	} else {
		for _, kind := range []string{"cache", "config", "state"} {
			all = append(all, "XDG_"+strings.ToUpper(kind)+"_HOME="+p.values[kind+"_dir"])
		}
	}
	for name, value := range more {
		all = append(all, name+"="+value)
	}
	return all
}

// writing is a file that a step writes.
type writing struct {
	File  string
	Text  any  // JSON unless it is a string
	UTF16 bool // with a byte-order mark, as Windows PowerShell writes
}

func (p *play) write(w *writing) {
	text, plain := w.Text.(string)
	if !plain {
		text = string(jsonOf(w.Text))
	}
	if w.UTF16 {
		wide, err := byteorder.Append(nil, byteorder.LittleEndian, utf16.Encode([]rune("\ufeff"+text)))
		require.NoError(p.t, err)
		text = string(wide)
	}
	require.NoError(p.t, os.MkdirAll(filepath.Dir(p.local(w.File)), 0o700))
	require.NoError(p.t, os.WriteFile(p.local(w.File), []byte(text), 0o600))
}

// startAgent puts an agent behind the proxy "front". A relay asks through "other", and a site has allotments of 1 and 2 seats.
func (p *play) startAgent(kind string) {
	server, files := p.values["other"], p.t.TempDir()
	if kind != "relay" {
		file := func(name string) string { return filepath.Join(files, name) }
		_, _, keys := p.request(0, http.MethodGet, p.values["host"], "", "/.well-known/jwks.json", nil)
		save(p.t, file("jwks"), string(jsonOf(keys)))
		_, site := startAgent(p.t, "--offline", "--no-watch", "--server", p.values["n1"], "--data-dir", file("site"), "--jwks", file("jwks"))
		office := []string{"LICENSE_SERVER_URL=" + p.values["n1"], "LICENSE_API_KEY=" + p.values["key"]}
		for _, seats := range []string{"1", "3"} {
			run(p.t, nil, "agent", "request", "--data-dir", file("site"), "--product", "cad", "--seats", seats, "--days", "1", "--out", file("request"+seats))
			run(p.t, office, "agent", "submit", file("request"+seats), "--out", file("allotment"+seats))
			run(p.t, nil, "agent", "load", "--data-dir", file("site"), file("allotment"+seats))
		}
		if p.proxies.route("other", site); kind == "site" {
			p.proxies.route("front", site)
			return
		}
	}
	_, relay := startAgent(p.t, "--no-watch", "--server", server)
	p.proxies.route("front", relay)
}
