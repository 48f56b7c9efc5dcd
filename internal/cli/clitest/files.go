package clitest

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// ReadText returns the content of a file.
func ReadText(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(b)
}

// SavedOnWindows returns a function for each way in which Windows' programs save a text.
func SavedOnWindows(t *testing.T) (ways []func(text string) string) {
	for _, saved := range []encoding.Encoding{
		unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		ways = append(ways, func(text string) string {
			text, err := saved.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
			require.NoError(t, err)
			return text
		})
	}
	return ways
}

// ServingAs returns the configuration of a server with the certificate of a node of NewCerts.
func ServingAs(t *testing.T, dir, id string) *tls.Config {
	pair, err := pki.ReadKeyPair(filepath.Join(dir, id, pki.NodeCertFile), filepath.Join(dir, id, pki.NodeKeyFile))
	require.NoError(t, err)
	return &tls.Config{Certificates: []tls.Certificate{pair}}
}

// NewCerts makes a CA with two nodes and a client, and returns its folder.
func NewCerts(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "certs")
	MustRun(t, "cert", "create-ca", "--cert-dir", dir)
	for _, id := range []string{"n1", "n2"} {
		MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", id, "--host", id+".example.com,10.0.0.1")
	}
	MustRun(t, "cert", "create-client", "--cert-dir", dir, "--name", "ws-042.example.com")
	return dir
}

// FileWith returns the path of a new file with the text.
func FileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	WriteText(t, path, text)
	return path
}

// WriteText writes a file that only its owner can read.
func WriteText(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

// RequireMode requires that files have the given permissions.
func RequireMode(t *testing.T, want os.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, want, info.Mode().Perm(), path)
	}
}
