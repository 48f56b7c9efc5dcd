package main

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionOfARelease(t *testing.T) {
	v, c := version, commit
	t.Cleanup(func() { version, commit = v, c })
	version, commit = "v1.2.3", "abc"
	require.JSONEq(t, `{"version":"v1.2.3","commit":"abc","go":"`+runtime.Version()+`"}`, mustRun(t, "version", "-o", "json"))
	require.Equal(t, "cloudlicenses v1.2.3 (commit abc, "+runtime.Version()+")\n", mustRun(t, "version"))
	version, commit = "", "" // Go records neither in a test's binary
	require.Equal(t, "cloudlicenses devel (commit unknown, "+runtime.Version()+")\n", mustRun(t, "version"))
}
