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
}
