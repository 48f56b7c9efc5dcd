package node

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestLogTail: a node keeps the last 256 KiB of its log, in whole lines and bounded memory.
func TestLogTail(t *testing.T) {
	var tail LogTail
	var all, early []byte
	for i := range 2000 {
		line := fmt.Appendf(nil, "%0999d\n", i)
		n, err := tail.Write(line)
		require.NoError(t, err)
		require.Equal(t, len(line), n)
		require.LessOrEqual(t, len(tail.text), 512<<10)
		if all = append(all, line...); i == 0 {
			early = tail.lines()
		} else if i%50 == 0 {
			require.True(t, bytes.Equal(all[max(0, len(all)-262*len(line)):], tail.lines()), i)
		}
	}
	require.Equal(t, all[:1000], early, "what was returned is a copy")
}

func TestLogLevels(t *testing.T) {
	for name, want := range map[string]string{"debug": "DIWE", "info": "IWE", "warn": "WE", "error": "E"} {
		level, err := cmdutil.ParseLogLevel(name)
		require.NoError(t, err)
		var out strings.Builder
		logger, tail := OpenLog(&out, level)
		logger.Debug("D")
		logger.Info("I")
		logger.Warn("W")
		logger.Error("E")
		require.Equal(t, want, regexp.MustCompile(`.*"msg":"(.)"}\n`).ReplaceAllString(out.String(), "$1"))
		require.Equal(t, out.String(), string(tail.lines()))
	}
}
