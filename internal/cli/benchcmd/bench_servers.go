//go:build linux

package benchcmd

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// newEchoServerCommand returns the command that `bench --echo` starts.
func newEchoServerCommand() *cobra.Command {
	var addr string
	var wait time.Duration
	cmd := &cobra.Command{
		Use:    "echo-server",
		Short:  "Run a node's HTTP server with nothing behind it",
		Hidden: true,
		Long: `Grants every checkout and accepts every return, using the HTTP server, decoder and
encoder of a node. Runs until it is stopped.`,
		Example: `  cloudlicenses bench echo-server --http 127.0.0.1:9000`,
		Args:    cmdutil.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return bench.ServeEcho(cmd.Context(), addr, wait) },
	}
	cmd.Flags().StringVar(&addr, "http", "127.0.0.1:0", "listen address")
	cmd.Flags().DurationVar(&wait, "wait", 0, "how long to wait before each reply")
	return cmd
}

// newFloorServerCommand returns the command that `bench --floor` starts three times.
func newFloorServerCommand() *cobra.Command {
	var addr, path string
	var followers []string
	cmd := &cobra.Command{
		Use:    "floor-server",
		Short:  "Run a node of the simplest replicated server",
		Hidden: true,
		Long: `With --follower, grants every checkout and accepts every return once the request is on
its own disk and on a follower's. Otherwise, runs as such a follower. Runs until it is
stopped.`,
		Example: `  cloudlicenses bench floor-server --http 127.0.0.1:9001 --log follower.log &
  cloudlicenses bench floor-server --http 127.0.0.1:9000 --log leader.log --follower 127.0.0.1:9001`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return bench.ServeFloor(cmd.Context(), addr, path, followers)
		},
	}
	cmd.Flags().StringVar(&addr, "http", "127.0.0.1:0", "listen address")
	cmd.Flags().StringVar(&path, "log", "floor.log", "file for the log; it is overwritten")
	cmd.Flags().StringSliceVar(&followers, "follower", nil, "address of a follower that is running")
	return cmd
}

// newTLSServerCommand returns the command that `bench --scenario connections` starts.
func newTLSServerCommand() *cobra.Command {
	var addr, dir string
	cmd := &cobra.Command{
		Use:     "tls-server",
		Short:   "Run a TLS server with nothing behind it",
		Hidden:  true,
		Long:    "Sends back what it receives, with a node's certificate. Runs until it is stopped.",
		Example: `  cloudlicenses bench tls-server --http 127.0.0.1:9000 --cert-dir certs/n1`,
		Args:    cmdutil.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return bench.ServeBareTLS(cmd.Context(), addr, dir) },
	}
	cmd.Flags().StringVar(&addr, "http", "127.0.0.1:0", "listen address")
	cmd.Flags().StringVar(&dir, "cert-dir", "", "a node's folder from 'cert create-node'")
	return cmd
}

// newThrottleCommand returns the command that limits the nodes' processor time in the scenarios of overload.
func newThrottleCommand() *cobra.Command {
	var cores float64
	var pids []int
	cmd := &cobra.Command{
		Use:     "throttle",
		Short:   "Limit the processor time of the nodes that bench has started",
		Hidden:  true,
		Long:    "Stops each process whenever it has used more than its share. Runs until it is stopped.",
		Example: `  cloudlicenses bench throttle --cores 0.1 --pid 4711`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cores <= 0 || len(pids) == 0 || slices.Min(pids) < 1 {
				return cmdutil.Usagef("want --cores above 0, and the --pid of each node")
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			bench.Throttle(ctx, cores, pids)
			return nil
		},
	}
	cmd.Flags().Float64Var(&cores, "cores", 0, "share of a core for each")
	cmd.Flags().IntSliceVar(&pids, "pid", nil, "process of a node")
	return cmd
}

// newBystanderCommand returns the command that times checkouts in the scenarios of overload.
func newBystanderCommand() *cobra.Command {
	var url, caFile string
	cmd := &cobra.Command{
		Use:     "bystander",
		Short:   "Time checkouts over one connection",
		Hidden:  true,
		Long:    "Checks out a seat of p-0000 and returns it, with the key in LICENSE_API_KEY. Runs until it is stopped.",
		Example: `  cloudlicenses bench bystander --url https://bench.localhost:9000 --ca-file certs/ca.crt`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return bench.StandBy(ctx, url, os.Getenv("LICENSE_API_KEY"), caFile, cmd.OutOrStdout())
		},
	}
	cmd.Flags().StringVar(&url, "url", "", "the tenant's URL")
	cmd.Flags().StringVar(&caFile, "ca-file", "", "ca.crt from 'cert create-ca'")
	return cmd
}
