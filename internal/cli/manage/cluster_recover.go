package manage

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strconv"
	"time"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

func newClusterRecoverCommand() *cobra.Command {
	var dataDir, kek, confirm string
	var unsafe bool
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Create a new cluster from a surviving node",
		Long: `Use this when most nodes have lost their data, so that the cluster can never regain
a majority. Stop every node, including damaged ones, and run this on the machine of
the surviving node, as the node's user. It shows how recent the node's state is, and
changes nothing without --confirm. If several nodes survive, use the healthy one with
the most recent state.

With --confirm, the node becomes a new cluster with the same tenants, licenses,
leases, keys and tokens. Start it, and then the others with empty data folders:
they join it under their earlier names and settings. Nodes that still have data
of the earlier cluster are refused.`,
		Example: `  cloudlicenses cluster recover --data-dir /var/lib/cloudlicenses --kek-file /etc/cloudlicenses/kek.key`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// Opening the folder writes to it, even without --confirm.
			if _, err := os.Stat(dataDir); !errors.Is(err, os.ErrNotExist) {
				if err := needOwner(dataDir); err != nil {
					return err
				}
			}
			_, logKey, err := openFolder(dataDir, kek)
			if err != nil {
				return err
			}
			left, err := cluster.OpenStopped(dataDir, logKey, slog.New(slog.DiscardHandler))
			if err != nil {
				return fmt.Errorf("%w (this folder may be all that is left: copy it before you remove anything)", node.ExplainStart(dataDir, err))
			}
			if unsafe && confirm == "" {
				confirm = left.ClusterID
			}
			return errors.Join(recoverCluster(cmd.OutOrStdout(), left, confirm), left.Close())
		},
	}
	cmd.Flags().StringVar(&dataDir, "data-dir", "", "data folder of the node that is left")
	cmd.Flags().StringVar(&kek, "kek-file", "", "file with the key that protects the cluster's secrets (default: kek.key in the data folder)")
	cmd.Flags().StringVar(&confirm, "confirm", "", "the cluster's ID, to confirm the recovery")
	cmd.Flags().BoolVar(&unsafe, "unsafe", false, "recover without --confirm, whichever cluster the folder belongs to")
	return cmd
}

// recoverCluster shows what a node has and, once that is confirmed, makes a new cluster of it.
func recoverCluster(w io.Writer, left *cluster.StoppedNode, confirm string) error {
	if left.ClusterID == "" {
		return errors.New("this node has not joined its cluster yet: it has nothing to recover")
	}
	groups := cmdutil.Table{Header: []string{"GROUP", "LAST ENTRY", "LAST CHANGE"}}
	for _, g := range left.Groups {
		at := ""
		if !g.At.IsZero() {
			at = g.At.UTC().Format(time.RFC3339)
		}
		groups.Add(number(int64(g.ID)), strconv.FormatUint(g.Index, 10), at)
	}
	if _, err := fmt.Fprintf(w, "Node %s of cluster %s has:\n\n", left.NodeID, left.ClusterID); err != nil {
		return err
	}
	if err := groups.Print(w); err != nil {
		return err
	}
	if len(left.Missing) > 0 {
		return fmt.Errorf("it has nothing of group %v of the cluster, so no cluster can be made of it: recover from another node, or see 'cluster restore --help'", left.Missing)
	}
	for _, id := range left.Damaged {
		if _, err := fmt.Fprintf(w, "\nWarning: its replica of group %d is damaged, so no other node could copy it.\n"+
			"Recover from a healthy node or restore a backup, and keep every node's data folder until then.\n", id); err != nil {
			return err
		}
	}
	if confirm == "" {
		_, err := fmt.Fprintf(w, "\nStop every other node first: it could still grant seats.\n"+
			"What other nodes had beyond that is lost. Nothing has changed yet. To go on, add\n--confirm %s\n", left.ClusterID)
		return err
	}
	if confirm != left.ClusterID {
		return cmdutil.Usagef("--confirm %s is not the cluster's ID, %s", confirm, left.ClusterID)
	}
	id := uuid.NewV7()
	if err := left.Succeed(id.String()); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\nThe node is the new cluster %s now. Start it, and then the other nodes\n"+
		"with empty data folders. Keep their old folders until 'cluster status' says that all is well.\n\n%s", id, afterRestore)
	return err
}
