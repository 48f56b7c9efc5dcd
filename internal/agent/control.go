package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ListenUnix listens on a socket that those may use whom mode lets write. It replaces one that a crash has
// left, but no other file.
func ListenUnix(path string, mode fs.FileMode) (net.Listener, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSocket != 0 {
		conn, err := net.DialTimeout("unix", path, time.Second)
		if err == nil {
			return nil, errors.Join(fmt.Errorf("another program listens on %s", path), conn.Close())
		}
		if !errors.Is(err, fs.ErrPermission) {
			_ = os.Remove(path) // otherwise listening fails
		}
	}
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, mode); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

// Control gives commands to the site's agent that runs with a folder, by a socket in it.
type Control struct{ Dir string }

func (c Control) socket() string { return filepath.Join(c.Dir, "control.sock") }

type settleCommand struct {
	ProductID string `json:"product_id"`
	Force     bool   `json:"force"`
}

// Listen returns the agent's end of the socket.
func (c Control) Listen(s *Site) (*http.Server, net.Listener, error) {
	listener, err := ListenUnix(c.socket(), 0o600)
	if err != nil {
		return nil, nil, err
	}
	return &http.Server{ReadHeaderTimeout: core.HeaderTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer onPanic(s.log, func() { http.Error(w, internalDetail, http.StatusInternalServerError) })
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, core.MaxBodyBytes))
		if err == nil {
			body, err = s.obey(r.URL.Path, body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		_, _ = w.Write(body) // each command can be repeated
	})}, listener, nil
}

func (s *Site) obey(command string, body []byte) ([]byte, error) {
	var wish Wish
	var settle settleCommand
	switch {
	case command == "/request" && json.Unmarshal(body, &wish) == nil:
		return s.request(wish)
	case command == "/settle" && json.Unmarshal(body, &settle) == nil:
		return s.settle(settle.ProductID, settle.Force)
	case command == "/load":
		held, err := s.load(body)
		return encode(held), err
	}
	return nil, errors.New("the agent that runs is of another release: restart it")
}

func (c Control) send(ctx context.Context, command string, body []byte) ([]byte, error) {
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", c.socket())
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://agent"+command, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("no agent answers for %s; is 'cloudlicenses agent --offline' running with it? %w", c.Dir, err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		return nil, errors.New(strings.TrimSpace(string(text)))
	}
	return text, err
}

// Request returns the signed file that asks for a wish.
func (c Control) Request(ctx context.Context, wish Wish) ([]byte, error) {
	return c.send(ctx, "/request", encode(wish))
}

// Load loads an allotment file, and returns the allotments that its product has then.
func (c Control) Load(ctx context.Context, file []byte) (held []*Allotment, err error) {
	text, err := c.send(ctx, "/load", file)
	if err == nil {
		err = json.Unmarshal(text, &held)
	}
	return held, err
}

// Settle gives the seats of a product up for good, and returns the signed file that says so. With force it
// releases those that are in use.
func (c Control) Settle(ctx context.Context, product string, force bool) ([]byte, error) {
	return c.send(ctx, "/settle", encode(settleCommand{product, force}))
}
