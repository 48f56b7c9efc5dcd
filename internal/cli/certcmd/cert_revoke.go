package certcmd

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

func newRevokeNodeCommand() *cobra.Command {
	var dir, nodeID string
	cmd := &cobra.Command{
		Use:   "revoke-node",
		Short: "Revoke a node's certificates",
		Long: `Adds every certificate that the cluster's CA has issued for a node to its revocation
list, ca.crl in --cert-dir. Copy the list beside ca.crt on all other nodes: they close
the connections of these certificates and refuse new ones.

To replace the node under the same ID, create a new certificate afterwards.`,
		Example: `  cloudlicenses cert revoke-node --cert-dir certs --node-id n3`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmdutil.ValidNodeID(nodeID) {
				return cmdutil.Usagef("--node-id %q: want the ID of the node", nodeID)
			}
			ca, err := pki.LoadCA(dir)
			if err != nil {
				return err
			}
			if err := pki.NoteNode(dir, filepath.Join(dir, nodeID, pki.NodeCertFile), nodeID); err != nil {
				return err
			}
			serials, err := pki.IssuedTo(filepath.Join(dir, pki.NodesFile), nodeID)
			if err == nil && len(serials) == 0 {
				err = fmt.Errorf("the CA in %s has issued no certificate for node %q", dir, nodeID)
			}
			if err != nil {
				return err
			}
			revoked, err := ca.Revoke(filepath.Join(dir, pki.CRLFile), serials, time.Now())
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), `%s revokes the certificates of %s (%d), %d in all.
Next: copy it to the --cert-dir of every other node, which reads it within 30 seconds, or at once on SIGHUP
`, filepath.Join(dir, pki.CRLFile), nodeID, len(serials), revoked)
			return err
		},
	}
	addCertDir(cmd, &dir)
	cmd.Flags().StringVar(&nodeID, "node-id", "", "ID of the node whose certificates to revoke (required)")
	return cmd
}
