package manage

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

const (
	// doctorPatience is how long one file of one node may take.
	doctorPatience = 10 * time.Second
	doctorTime     = "20060102T150405Z"
	toStdout       = "-"
)

// doctorFiles is what the archive has of each node. The dump of goroutines is the short one, since
// the long one stops the node while it is written.
var doctorFiles = []struct{ name, path string }{
	{"node.json", "/v1/node"},
	{"cluster.json", "/v1/cluster"},
	{"readyz.json", readinessPath},
	{"history.json", "/v1/history"},
	{"traffic.json", "/v1/traffic"},
	{"refusals.json", "/v1/refusals"},
	{"outbox.json", "/v1/outbox"},
	{"metrics.txt", "/metrics"},
	{"log.jsonl", "/v1/log"},
	{"goroutines.txt", "/debug/pprof/goroutine?debug=1"},
}

func newClusterDoctorCommand() *cobra.Command {
	op := &operator{}
	var to string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Say what is wrong, and collect what support needs",
		Long: `Says what is wrong with a cluster, and writes an archive for support: of every node its
version, settings, groups, disk, clock, certificates' expiry, metrics, refusals,
goroutines and the end of its log.

The archive has no keys, tokens or passwords. It has names of tenants, and addresses of
nodes and clients.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster doctor
  cloudlicenses cluster doctor --to /tmp/cluster.tar.gz
  cloudlicenses cluster doctor --to - >cluster.tar.gz`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if to == toStdout {
				if screen, ok := out.(*os.File); ok && isatty.IsTerminal(screen.Fd()) {
					return cmdutil.Usagef("--to -: standard output is a terminal: redirect it to a file, and run 'kubectl exec' without -t and 'docker compose exec' with -T")
				}
				out = cmd.ErrOrStderr()
			}
			report, err := op.examine(cmd.Context(), time.Now().UTC(), to, cmd.OutOrStdout())
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(out, report)
			}
			text := report.text()
			if to != toStdout {
				text += "\nWritten: " + report.File + "\n"
			}
			_, err = io.WriteString(out, text)
			return err
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&to, "to", "", "archive to write, or - for standard output, which moves the report to standard error (default: cloudlicenses-TIME.tar.gz in this folder)")
	return cmd
}

// doctorReport is what the command found.
type doctorReport struct {
	File     string   `json:"file"`
	Findings []string `json:"findings"`
	Notes    []string `json:"notes,omitempty"`
	Missing  []string `json:"missing"` // from the archive
}

func (r *doctorReport) text() string {
	text := strings.Join(slices.Concat(r.Findings, r.Notes), "\n") + "\n"
	if len(r.Missing) > 0 {
		text += "\nNot in the archive:\n  " + strings.Join(r.Missing, "\n  ") + "\n"
	}
	return text
}

// examine asks all nodes and writes the archive.
func (o *operator) examine(ctx context.Context, now time.Time, to string, stdout io.Writer) (*doctorReport, error) {
	status, err := o.statusNow(ctx)
	if err != nil {
		return nil, err
	}
	status.askNodes(ctx, o)
	name := "cloudlicenses-" + now.Format(doctorTime)
	report := &doctorReport{File: cmp.Or(to, name+".tar.gz"), Findings: status.troubles(), Notes: status.allNotes(), Missing: []string{}}
	var mu sync.Mutex
	contents := map[string][]byte{}
	o.eachNode(ctx, status.Nodes, func(its *operator, node string) {
		for _, f := range doctorFiles {
			text, err := its.fetch(ctx, f.path)
			var refused *refusal
			away := err != nil && !errors.As(err, &refused)
			mu.Lock()
			switch {
			case err == nil:
				contents[node+"/"+f.name] = text
			case away:
				report.Missing = append(report.Missing, node+": "+err.Error())
			default:
				report.Missing = append(report.Missing, node+"/"+f.name+": "+err.Error())
			}
			mu.Unlock()
			if away {
				return
			}
		}
	})
	slices.Sort(report.Missing)
	contents["report.txt"] = []byte(report.text())
	if to == toStdout {
		return report, pack(stdout, name, now, contents)
	}
	file, err := os.OpenFile(report.File, os.O_CREATE|os.O_EXCL|os.O_WRONLY, files.ModeSecret)
	if err != nil {
		return nil, fmt.Errorf("--to: %w", err)
	}
	return report, errors.Join(pack(file, name, now, contents), file.Close())
}

// fetch returns what a node answers, unless that is a refusal.
func (o *operator) fetch(ctx context.Context, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, doctorPatience)
	defer cancel()
	if path == readinessPath { // its 503 is what support needs
		return fetchReadiness(ctx, o.Client)
	}
	return o.once().Fetch(ctx, path)
}

// pack writes files into a compressed archive, all within one folder.
func pack(w io.Writer, folder string, now time.Time, contents map[string][]byte) error {
	compressed := gzip.NewWriter(w)
	archive := tar.NewWriter(compressed)
	names := make([]string, 0, len(contents))
	for name := range contents {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		head := &tar.Header{Name: folder + "/" + name, Mode: int64(files.ModeSecret), Size: int64(len(contents[name])), ModTime: now}
		if err := archive.WriteHeader(head); err != nil {
			return err
		}
		if _, err := archive.Write(contents[name]); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
