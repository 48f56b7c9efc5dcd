package manage

import (
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// newRotateDataKeyCommand returns the command for the accounts of a "tenant" or "vendor".
func newRotateDataKeyCommand(kind, example string) *cobra.Command {
	op := &operator{}
	var all bool
	cmd := &cobra.Command{
		Use:   "rotate-data-key [ID ...]",
		Short: "Replace the key that encrypts a " + kind + "'s data",
		Long: `Replaces the key that encrypts what nodes store for a ` + kind + `. New data is encrypted with
the new key at once. The rest follows in the background on each node, which then deletes
the old key. Meanwhile nothing is interrupted.
` + operatorEnvironment,
		Example: "  cloudlicenses " + kind + " rotate-data-key " + example + "\n  cloudlicenses " + kind + " rotate-data-key --all",
		RunE: func(cmd *cobra.Command, ids []string) error {
			if all == (len(ids) > 0) {
				return cmdutil.Usagef("name one or more %ss, or all of them by --all", kind)
			}
			if err := op.connect(); err != nil {
				return err
			}
			path := "/v1/" + kind + "s"
			if all {
				accounts, err := listAll[struct{ ID string }](cmd.Context(), op, path)
				if err != nil {
					return err
				}
				for _, a := range accounts {
					ids = append(ids, a.ID)
				}
			}
			for _, id := range ids {
				if err := op.call(cmd.Context(), http.MethodPost, path+"/"+url.PathEscape(id)+"/data-keys", nil, nil); err != nil {
					return fmt.Errorf("%s: %w", id, err)
				}
				if op.output == cmdutil.OutputJSON {
					continue
				}
				if _, err := fmt.Fprintln(cmd.OutOrStdout(), id, "has a new data key."); err != nil {
					return err
				}
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), ids)
			}
			return nil
		},
	}
	op.addTo(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "replace the keys of all "+kind+"s")
	return cmd
}
