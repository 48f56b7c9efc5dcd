package manage

import (
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// operatorsRecord is an audit record in the output, without the members that only tenants' records have.
type operatorsRecord struct {
	Sequence int64   `json:"sequence"`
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
		Example: `  cloudlicenses cluster audit --from $(date -u +%Y-%m-01)
  cloudlicenses cluster audit --from $(date -u +%FT00:00:00Z) --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			records := []operatorsRecord{}
			for r, err := range op.OperatorsAudit(cmd.Context(), mgmt.OperatorsAuditParams{From: from, To: to}) {
				if err != nil {
					return err
				}
				records = append(records, operatorsRecord{r.Sequence, r.Timestamp, r.Actor, r.IPAddress, r.Action, r.User, r.Result})
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), records)
			}
			t := cmdutil.Table{Header: []string{"TIME", "OPERATOR", "ADDRESS", "ACTION", "RESULT", "CHANGED"}}
			for _, r := range records {
				t.Add(mgmt.Value(r.At), r.Operator, r.Address, r.Action, r.Result, r.Changed)
			}
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&from, "from", "", "only records since this time (RFC 3339) or day")
	cmd.Flags().StringVar(&to, "to", "", "only records up to this time (RFC 3339) or day")
	return cmd
}
