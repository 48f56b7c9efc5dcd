package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// script has the replies to "METHOD path", with or without the query. They are given in turn, and
// the last for ever. A reply may begin with its status, and $URL in it is the server's own.
type script map[string][]string

// scripted is a server that plays a script, and accepts what the script doesn't name unless it is a GET.
type scripted struct {
	url     string
	replies script
	began   time.Time

	mu      sync.Mutex
	turns   map[string]int
	moments []string               // of all requests, since the script began
	changes []string               // the requests other than GET, with their bodies
	headers map[string]http.Header // of the last request, by "METHOD path"
}

func newScripted(replies script) *scripted {
	return &scripted{replies: replies, began: time.Now(), turns: map[string]int{}, headers: map[string]http.Header{}}
}

func (s *scripted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	key, reply := r.Method+" "+r.URL.Path, "404 not in the script"
	s.headers[key] = r.Header
	s.moments = append(s.moments, time.Since(s.began).String())
	if r.Method != http.MethodGet {
		s.changes, reply = append(s.changes, strings.TrimSpace(key+" "+string(body))), "{}"
	}
	if whole := key + "?" + r.URL.RawQuery; s.replies[whole] != nil {
		key = whole
	}
	if all := s.replies[key]; all != nil {
		reply = all[min(s.turns[key], len(all)-1)]
		s.turns[key]++
	}
	w.Header().Set("Connection", "close") // one that is idle would stop the clock of synctest
	first, rest, _ := strings.Cut(reply, " ")
	if status, err := strconv.Atoi(first); err == nil {
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		reply = rest
	}
	_, _ = io.WriteString(w, strings.ReplaceAll(reply, "$URL", "http://"+r.Host))
}

func play(t *testing.T, replies script) *scripted {
	s := newScripted(replies)
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

// inMemory is a transport that calls a handler, for tests under synctest.
type inMemory struct{ http.Handler }

func (m inMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	m.ServeHTTP(w, r)
	return w.Result(), nil
}

// askedAt returns when the requests came, such as "0s 1s 3s".
func (s *scripted) askedAt() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.moments, " ")
}

// playLicenses plays a script at the address that the commands of workstations use.
func playLicenses(t *testing.T, replies script) *scripted {
	s := play(t, replies)
	t.Setenv(licenseclient.EnvServerURL, s.url)
	t.Setenv(licenseclient.EnvAPIKey, "clsk_acme_x")
	return s
}

// playAdmin plays a script at the admin address that commands use.
func playAdmin(t *testing.T, replies script) *scripted {
	s := play(t, replies)
	t.Setenv(adminURLEnv, s.url)
	t.Setenv(adminTokenEnv, "secret")
	return s
}

func (s *scripted) changed() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes
}

func (s *scripted) header(request, name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.headers[request].Get(name)
}

var columnGap = regexp.MustCompile(`(\S)  +`)

// columns puts a bar in place of the padding of tables.
func columns(text string) string { return columnGap.ReplaceAllString(text, "$1|") }

// said runs a command line, and returns its exit code, its output and its errors as one text.
func said(t *testing.T, line string) string {
	t.Helper()
	code, out, errs := runCommand(t, strings.Fields(line)...)
	return fmt.Sprint(code, " ", columns(out), errs)
}

// misused requires that a command line is a usage error with the given words.
func misused(t *testing.T, line, want string) {
	t.Helper()
	code, _, errs := runCommand(t, strings.Fields(line)...)
	require.Contains(t, errs, want, line)
	require.Equal(t, exitUsage, code, line)
}

// processExitCode returns the code with which an error ends the process.
func processExitCode(err error) int {
	var coded codedError
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, new(usageError)):
		return exitUsage
	case errors.As(err, &coded):
		return coded.code
	}
	return exitFailed
}

func fileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	writeText(t, path, text)
	return path
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func requireMode(t *testing.T, want os.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, want, info.Mode().Perm(), path)
	}
}
