//go:build !linux

package benchcmd

import (
	"errors"

	"github.com/spf13/cobra"
)

// NewCommand returns `bench`.
func NewCommand() *cobra.Command {
	return &cobra.Command{
		Use:                "bench",
		Short:              "Measure the performance of a cluster (on Linux)",
		DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			return errors.New("bench runs on Linux: it reads the servers' resource usage from /proc")
		},
	}
}
