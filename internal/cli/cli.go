// Package cli is the command line: it joins the commands of the packages below it, and turns errors into exit codes.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/agentcmd"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/benchcmd"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/certcmd"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/manage"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/server"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation"
)

// Execute runs one command line and returns the process's exit code.
func Execute(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := newRootCommand()
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)

	unknown := helpOfKnownCommands(root)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		err = unknown()
	}
	if err == nil {
		return cmdutil.ExitOK
	}
	var exit cmdutil.ExitError
	if errors.As(err, &exit) {
		return exit.Code
	}
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: %v\n", err)
	var usage cmdutil.UsageError
	if errors.As(err, &usage) {
		if cmd.Name() == "help" {
			cmd = cmd.Root() // which lists the commands
		}
		_, _ = fmt.Fprintf(stderr, "See '%s --help'.\n", cmd.CommandPath())
		return cmdutil.ExitUsage
	}
	var coded cmdutil.CodedError
	if errors.As(err, &coded) {
		return coded.Code
	}
	return cmdutil.ExitFailed
}

// newRootCommand returns the whole command tree. Each call creates a new one, so that tests
// share no state.
func newRootCommand() *cobra.Command {
	root := cmdutil.NewGroup("cloudlicenses",
		"Check out software licenses from a fault-tolerant cluster",
		`cloudlicenses runs the nodes of a cluster, administers the cluster, and checks out
licenses on workstations.

  cloudlicenses dev                      run a three-node cluster on this machine
  cloudlicenses server                   run one node of a cluster
  cloudlicenses run --product P -- CMD   run a program while holding a license`)
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.Version = cmdutil.VersionLine()
	root.SetVersionTemplate("{{.Version}}\n")
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return cmdutil.UsageError{Err: explainFlagError(cmd, err)}
	})
	root.AddCommand(
		server.NewDevCommand(), server.NewCommand(), manage.NewClusterCommand(), certcmd.NewCommand(),
		manage.NewImportCommand(),
		manage.NewVendorCommand(), manage.NewTenantCommand(), manage.NewPlanCommand(), manage.NewBillingCommand(), manage.NewAuditCommand(), manage.NewSQLSyncCommand(),
		workstation.NewCheckoutCommand(), workstation.NewReturnCommand(), workstation.NewLeasesCommand(), workstation.NewRunCommand(), workstation.NewBorrowCommand(),
		agentcmd.NewCommand(),
		benchcmd.NewCommand(), manage.NewDebugCommand(), newVersionCommand(),
	)
	cmdutil.ApplyFlagRules(root)
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Args = knownCommand
	return root
}

// knownCommand returns a usage error unless args name a command. For unknown ones cobra would
// print the help of the last command that it recognized.
func knownCommand(cmd *cobra.Command, args []string) error {
	found, left, err := cmd.Root().Find(args)
	if err == nil && len(left) > 0 {
		return cmdutil.Usagef("%s", cmdutil.UnknownCommand(found, left[0]))
	}
	return err
}

// helpOfKnownCommands keeps cobra from answering --help after an unknown command with the help
// of the enclosing group. The returned function returns the error for the unknown command, if
// any, after the command line has been run.
func helpOfKnownCommands(root *cobra.Command) func() error {
	var unknown error
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 {
			unknown = cmdutil.Usagef("%s", cmdutil.UnknownCommand(cmd, words[0]))
			return
		}
		help(cmd, args)
	})
	return func() error { return unknown }
}

// explainFlagError adds a suggestion to the error for an unknown flag.
func explainFlagError(cmd *cobra.Command, err error) error {
	_, word, found := strings.Cut(err.Error(), "unknown flag: --")
	if !found {
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if near := cmdutil.Nearest(word, names); near != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, near)
	}
	return err
}
