package cmdutil

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// Version is a copy of the file VERSION. Commit is set by the Makefile (-ldflags -X); a plain
// `go build` uses what Go itself records. It is abbreviated to commitDigits, with +dirty appended
// if the sources had been modified.
var (
	Version = "1.2.0"
	Commit  string
)

const commitDigits = 12

// BuildCommit returns the commit of this binary.
func BuildCommit() string {
	info, ok := debug.ReadBuildInfo()
	if Commit != "" || !ok {
		return cmp.Or(Commit, "unknown")
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	c := settings["vcs.revision"]
	if c == "" { // `go install …@version`: a pseudo-version ends with the commit
		c = info.Main.Version[strings.LastIndexByte(info.Main.Version, '-')+1:]
		if _, err := hex.DecodeString(c); err != nil || len(c) != commitDigits {
			return "unknown"
		}
	}
	c = c[:min(len(c), commitDigits)]
	if settings["vcs.modified"] == "true" {
		c += "+dirty"
	}
	return c
}

// NodeVersion is what a node tells its cluster, such as 1.2.0+0123456789ab. The commit tells builds
// of one version apart during an upgrade.
func NodeVersion() string { return Version + "+" + strings.ReplaceAll(BuildCommit(), "+", ".") }

// VersionLine is the output of `version` and --version.
func VersionLine() string {
	return fmt.Sprintf("cloudlicenses %s (commit %s, %s)", Version, BuildCommit(), runtime.Version())
}

func newVersionCommand() *cobra.Command {
	var output OutputFormat
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print version, commit and Go version",
		Example: `  cloudlicenses version
  cloudlicenses version --output json`,
		Args: NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output == OutputJSON {
				return PrintJSON(cmd.OutOrStdout(), struct {
					Version string `json:"version"`
					Commit  string `json:"commit"`
					Go      string `json:"go"`
				}{Version, BuildCommit(), runtime.Version()})
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), VersionLine())
			return err
		},
	}
	output.AddTo(cmd.Flags())
	return cmd
}
