//go:build unix

package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExplainPermission(t *testing.T) {
	cfg := &serverConfig{DataDir: t.TempDir()}
	denied := func(path string) error { return &fs.PathError{Op: "open", Path: path, Err: syscall.EACCES} }
	full := &fs.PathError{Op: "write", Path: cfg.DataDir + "/log.key", Err: syscall.ENOSPC}
	for _, err := range []error{
		denied(cfg.DataDir),
		fmt.Errorf("open group 1: %w", denied(cfg.DataDir+"/groups/1")),
		errors.Join(full, &os.LinkError{Op: "rename", New: cfg.DataDir + "/node.json", Err: syscall.EPERM}),
	} {
		require.ErrorIs(t, cfg.explainPermission(err), err)
		require.ErrorContains(t, cfg.explainPermission(err), "\n  chown -R ")
	}
	for _, err := range []error{nil, full, denied(cfg.DataDir + "-keys/kek.key"), os.NewSyscallError("bind", syscall.EACCES)} {
		require.Equal(t, err, cfg.explainPermission(err))
	}
}
