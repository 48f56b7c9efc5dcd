package main

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "90s": 90 * time.Second, "30d": 720 * time.Hour, "010d": 240 * time.Hour, "1.5d": 36 * time.Hour, "-1d12h30m": -2190 * time.Minute,
	} {
		got, err := parseDuration(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "30", "1e3", "d", ".d", "1d2", "1d1d", "1d-1h", "1ds", "1w", "30 d", "213504d", "106751d24h"} {
		_, err := parseDuration(text)
		require.ErrorIs(t, err, errDuration, text)
	}
}

func TestEveryFlagHasTheSameSyntax(t *testing.T) {
	for _, cmd := range everyCommand() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			name := cmd.CommandPath() + " --" + f.Name
			switch kind := f.Value.Type(); {
			case kind == "duration" || kind == "time":
				require.NoError(t, f.Value.Set("1d12h"), name)
				require.Equal(t, "36h0m0s", f.Value.String(), name)
				require.Error(t, f.Value.Set("30"), name)
				require.Equal(t, f.Name == "clock-offset", f.Value.Set("-1h") == nil, name)
			case strings.Contains(kind, "int"):
				require.NoError(t, f.Value.Set("010"), name)
				require.Equal(t, "10", strings.Trim(f.Value.String(), "[]"), name)
			}
		})
	}
}

func TestRepeatedFlags(t *testing.T) {
	const want = `already set to "a"`
	for _, command := range []string{"run", "checkout", "borrow", "borrow extend", "borrow return", "agent request", "agent settle"} {
		misused(t, command+" --product a --product b", want)
	}
	for command, names := range subjectFlags {
		for _, name := range names {
			misused(t, command+" --"+name+" a --"+name+" b", want)
		}
	}
	misused(t, "checkout --product a --product a --user a --user b --count 1 --count 0", "--count 0: want 1 or more")
}
