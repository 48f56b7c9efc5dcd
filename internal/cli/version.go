package cli

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func newVersionCommand() *cobra.Command {
	var output cmdutil.OutputFormat
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print version, commit and Go version",
		Example: `  cloudlicenses version
  cloudlicenses version --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output == cmdutil.OutputJSON {
				v, c := cmdutil.BuildVersion()
				return cmdutil.PrintJSON(cmd.OutOrStdout(), struct {
					Version string `json:"version"`
					Commit  string `json:"commit"`
					Go      string `json:"go"`
				}{v, c, runtime.Version()})
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), cmdutil.VersionLine())
			return err
		},
	}
	output.AddTo(cmd.Flags())
	return cmd
}
