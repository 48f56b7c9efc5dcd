package manage

import (
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// operatorsRecord is a record of the operators' audit log.
type operatorsRecord struct {
	Sequence uint64  `json:"sequence"`
	At       *string `json:"timestamp"`
	Operator string  `json:"actor"`
	Address  string  `json:"ip_address"`
	Action   string  `json:"action"`
	Changed  string  `json:"user"`
	Result   string  `json:"result"`
}

func newClusterAuditCommand() *cobra.Command {
	op := &operator{}
	var from, to string
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "Show what operators have changed",
		Long: `Shows the operators' audit log, oldest first: who changed what, from which address.
Operators are named by their tokens (see 'cluster token').

If a change was refused, or its outcome is unknown, a part of it may have been made. To
verify the log's hash chain: audit verify --operators
` + operatorEnvironment,
		Example: `  cloudlicenses cluster audit --from 2026-12-01
  cloudlicenses cluster audit --from 2026-12-24T08:00:00Z --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			records, err := listAll[operatorsRecord](cmd.Context(), op, "/v1/audit?"+url.Values{"from": {from}, "to": {to}}.Encode())
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), records)
			}
			t := cmdutil.Table{Header: []string{"TIME", "OPERATOR", "ADDRESS", "ACTION", "RESULT", "CHANGED"}}
			for _, r := range records {
				at := ""
				if r.At != nil {
					at = *r.At
				}
				t.Add(at, r.Operator, r.Address, r.Action, r.Result, r.Changed)
			}
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&from, "from", "", "only records since this time (RFC 3339) or day")
	cmd.Flags().StringVar(&to, "to", "", "only records up to this time (RFC 3339) or day")
	return cmd
}
