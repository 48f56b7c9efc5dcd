package server

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

// TestManualHasEveryKeyAndMetric checks the manual against the server's settings and the metrics in the sources.
func TestManualHasEveryKeyAndMetric(t *testing.T) {
	pages, err := filepath.Glob("../../../docs/operators/*.md")
	require.NoError(t, err)
	manual := clitest.ReadText(t, "../../../docs/reference/server-configuration.md")
	for _, page := range pages {
		manual += clitest.ReadText(t, page)
	}
	flags := pflag.NewFlagSet("server", pflag.ContinueOnError)
	addServerFlags(flags, new(serverConfig))
	flags.VisitAll(func(f *pflag.Flag) {
		named := regexp.MustCompile(`--` + f.Name + `[^a-z-]|\b` + strings.ReplaceAll(f.Name, "-", "_") + "[:`]")
		require.True(t, f.Hidden || named.MatchString(manual), "the manual lacks --%s", f.Name)
	})
	table := clitest.ReadText(t, "../../../docs/reference/metrics.md")
	metric, found := regexp.MustCompile(`"(cloudlicenses_[a-z_]+)"`), 0
	for _, folder := range []string{"api", "cluster", "cmd", "internal", "shard"} {
		require.NoError(t, filepath.WalkDir("../../../"+folder, func(path string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				for _, m := range metric.FindAllStringSubmatch(clitest.ReadText(t, path), -1) {
					found++
					require.Regexp(t, "`"+m[1]+"[{`]", table, path)
				}
			}
			return err
		}))
	}
	require.Greater(t, found, 20)
}
