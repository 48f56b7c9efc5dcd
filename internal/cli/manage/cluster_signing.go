package manage

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func newClusterRotateSigningKeyCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "rotate-signing-key",
		Short: "Replace the key that signs lease tokens",
		Long: `Replaces the key that signs lease tokens, license packages and heads of audit
logs. The new key is published at once, and signs two hours later, when every
client knows it. Whatever earlier keys have signed stays valid.

If a new key waits already, nothing changes.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster rotate-signing-key --admin http://10.0.0.1:8081`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			key, err := op.RotateSigningKey(cmd.Context())
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), key)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "The key %s is published, and signs from %s.\n", key.Kid, toSecond(key.SignsFrom))
			return err
		},
	}
	op.addTo(cmd)
	return cmd
}
