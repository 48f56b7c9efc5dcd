package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/internal/spelling"
)

// Execute runs one command line and returns the process's exit code.
func Execute(ctx context.Context, root *cobra.Command, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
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
		return ExitOK
	}
	if exit, ok := errors.AsType[ExitError](err); ok {
		return exit.Code
	}
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: %v\n", err)
	if _, ok := errors.AsType[UsageError](err); ok {
		if cmd.Name() == "help" {
			cmd = cmd.Root() // which lists the commands
		}
		_, _ = fmt.Fprintf(stderr, "See '%s --help'.\n", cmd.CommandPath())
		return ExitUsage
	}
	if coded, ok := errors.AsType[CodedError](err); ok {
		return coded.Code
	}
	return ExitFailed
}

// Audience is the commands that a program's help lists under one title.
type Audience struct {
	Title    string
	Commands []*cobra.Command
}

// NewRoot returns the command tree of a program.
func NewRoot(long string, audiences ...Audience) *cobra.Command {
	root := NewGroup("cloudlicenses", "Check out software licenses from a fault-tolerant cluster", long, newVersionCommand())
	root.SilenceErrors = true
	root.SilenceUsage = true
	root.Version = VersionLine()
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return UsageError{Err: explainFlagError(cmd, err)}
	})
	for _, a := range audiences {
		root.AddGroup(&cobra.Group{ID: a.Title, Title: a.Title + ":"})
		for _, cmd := range a.Commands {
			cmd.GroupID = a.Title
			root.AddCommand(cmd)
		}
	}
	ApplyFlagRules(root)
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
		return Usagef("%s", UnknownCommand(found, left[0]))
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
			unknown = Usagef("%s", UnknownCommand(cmd, words[0]))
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
	if near := spelling.Nearest(word, names); near != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, near)
	}
	return err
}
