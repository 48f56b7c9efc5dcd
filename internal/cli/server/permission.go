package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// explainPermission adds the remedy to an error that denies access to something in the data folder.
func (c *serverConfig) explainPermission(err error) error {
	dir, absErr := filepath.Abs(c.DataDir)
	if absErr != nil || !deniedIn(dir, err) {
		return err
	}
	me, _ := cmdutil.UserName(os.Geteuid())
	return fmt.Errorf("%w\nThe node runs as user %s, who must own everything in its data folder. A command that another user ran may have left files there. Run this as root, and start the node again:\n  %s",
		err, me, cmdutil.GiveFolderLine(dir, me))
}

// deniedIn reports whether err, or any error that it joins, denies access to dir or a path below it.
func deniedIn(dir string, err error) bool {
	var path string
	switch e := err.(type) { //nolint:errorlint // errors.As finds only the first of joined errors
	case *fs.PathError:
		path = e.Path
	case *os.LinkError:
		path = e.New
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), func(err error) bool { return deniedIn(dir, err) })
	case interface{ Unwrap() error }:
		return deniedIn(dir, e.Unwrap())
	default:
		return false
	}
	path, _ = filepath.Abs(path)
	below, relErr := filepath.Rel(dir, path)
	return errors.Is(err, fs.ErrPermission) && relErr == nil && filepath.IsLocal(below)
}
