package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/child"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

// process is one server process with its data folder; it may be started again
// and again with the same arguments.
type process struct {
	child.Process
	id      string
	argv    []string // the command line, network namespace included
	env     []string
	dir     string // data folder
	logPath string
	http    string     // base URL, reached by clients
	admin   string     // base URL
	disk    *slow.Disk // nil: its syncs can't be delayed
	// place returns the flags that may differ from one start to the next: the
	// node's addresses and whom it is to join; nil: none.
	place func() []string
	// release is another release's binary; empty: there is none. Every other start runs
	// it in place of binary, or, in an upgrade, each one while older is set.
	binary, release string
	upgrades, older bool
	// surprise is told when the process ends without having been asked to.
	surprise func(n *process, err error)

	mu     sync.Mutex // held during a start
	starts int
}

var errRunning = errors.New("process is running")

// start runs the process. wrap, if any, precedes the command line (a tracer).
func (n *process) start(wrap ...string) error {
	return n.launch(append(slices.Clone(wrap), n.argv...))
}

// startWith runs the process with more flags, this time.
func (n *process) startWith(flags ...string) error {
	return n.launch(append(slices.Clone(n.argv), flags...))
}

func (n *process) launch(argv []string) error {
	if n.place != nil {
		argv = append(argv, n.place()...)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.Running() {
		return errRunning
	}
	n.starts++
	if n.release != "" && (n.older || !n.upgrades && n.starts%2 == 0) {
		argv = slices.Clone(argv)
		argv[slices.Index(argv, n.binary)] = n.release
	}
	start := func() error {
		return n.Start(argv, n.env, n.logPath, func(err error) {
			if n.surprise != nil {
				n.surprise(n, err)
			}
		})
	}
	if n.disk == nil || argv[0] == "strace" { // the disk's filter would take the syncs from strace's
		return start()
	}
	return n.disk.Start(start)
}

// lastTerm returns when a group's leader last opened a term, by the nodes'
// logs: from then on every live lease has a heartbeat's time.
func (r *rig) lastTerm() (last time.Time) {
	for _, n := range r.nodes {
		b, err := os.ReadFile(n.logPath)
		if err != nil {
			continue
		}
		for line := range bytes.Lines(b) {
			var entry struct {
				Time    time.Time `json:"time"`
				Message string    `json:"msg"`
			}
			if bytes.Contains(line, []byte("leads group")) && json.Unmarshal(line, &entry) == nil && entry.Time.After(last) {
				last = entry.Time
			}
		}
	}
	return last
}

// logTail returns the last lines of the process's log, without the requests that
// a node in trouble refuses by the thousand.
func (n *process) logTail(lines int) string {
	b, err := os.ReadFile(n.logPath)
	if err != nil {
		return err.Error()
	}
	all := slices.DeleteFunc(strings.Split(strings.TrimRight(string(b), "\n"), "\n"), func(line string) bool {
		return strings.Contains(line, `"msg":"request failed or slow"`)
	})
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// complained reports whether the process, in its present or latest life, has
// logged a text.
func (n *process) complained(text string) bool {
	return n.loggedSince(n.LogOffset(), text)
}

// loggedSince reports whether the process's log has a text after its first bytes.
func (n *process) loggedSince(from int64, text string) bool {
	log, err := os.Open(n.logPath)
	if err != nil {
		return false
	}
	defer func() { _ = log.Close() }()
	b, err := io.ReadAll(io.NewSectionReader(log, from, math.MaxInt64-from))
	return err == nil && bytes.Contains(b, []byte(text))
}

// await polls until a condition holds.
func await(ctx context.Context, what string, within time.Duration, holds func() error) error {
	return child.Await(ctx, what, 50*time.Millisecond, within, holds)
}
