package server

import (
	"errors"

	"github.com/spf13/cobra"
)

// needsNodeSystem refuses to run a node: a node syncs folders, and removes and links files that
// are open, which Windows doesn't allow.
func needsNodeSystem(cmd *cobra.Command, _ []string) error {
	return errors.New(cmd.CommandPath() + " runs on Linux and macOS; on Windows, use it in WSL or a container")
}
