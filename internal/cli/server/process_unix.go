//go:build unix

package server

import (
	"github.com/spf13/cobra"
)

// needsNodeSystem refuses to run a node on a system that nodes don't support.
func needsNodeSystem(*cobra.Command, []string) error { return nil }
