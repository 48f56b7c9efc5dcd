package manage

import (
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// logSpace is what the log of a new node takes.
const logSpace = 2 * raftlog.SegmentBytes

func newClusterRestoreCommand() *cobra.Command {
	var b backupSource
	folder := &cluster.RestoredFolder{}
	cmd := &cobra.Command{
		Use:   "restore LOCATION",
		Short: "Create a new cluster from a backup",
		Long: `Makes the data folder of a new cluster's first node from a backup, with the same
tenants, licenses, leases, keys and tokens. Run it on that node's machine, as the
node's user, and start the node. Then start the others, with empty data folders: they
join it and copy its state. The new cluster may have more or fewer nodes than the
earlier one.

That node has the data of all regions at first. Each group leaves it by itself once
the nodes of its region are back. If the backup has only one region, and the node
is started in another, the cluster moves to that one.

Stop the earlier cluster first: two clusters with the same tenants would grant the
same seats twice.
` + locationHelp,
		Example: `  cloudlicenses cluster restore /mnt/backups --kek-file kek.key --data-dir /var/lib/cloudlicenses --node-id n1 --nodes n1,n2,n3`,
		Args:    oneLocation,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case folder.Dir == "":
				return cmdutil.Usagef("--data-dir is missing: the folder to make")
			case folder.NodeID == "":
				return cmdutil.Usagef("--node-id is missing: the node that the folder is for")
			case !slices.Contains(folder.Nodes, folder.NodeID):
				return cmdutil.Usagef("--nodes must name the nodes of the new cluster, %s among them", folder.NodeID)
			case folder.Replicas < 1:
				return cmdutil.Usagef("--replicas must be positive")
			}
			if err := needOwner(folder.Dir); err != nil {
				return err
			}
			return b.restore(cmd, args[0], folder)
		},
	}
	b.addTo(cmd)
	cmd.Flags().StringVar(&folder.Dir, "data-dir", "", "data folder to make; it must be empty or missing (required)")
	cmd.Flags().StringVar(&folder.NodeID, "node-id", "", "ID of the node that the folder is for (required)")
	cmd.Flags().StringSliceVar(&folder.Nodes, "nodes", nil, "IDs of all nodes of the new cluster (required)")
	cmd.Flags().IntVar(&folder.Replicas, "replicas", 3, "replicas of each license group")
	cmd.Flags().BoolVar(&folder.AcrossRegions, "across-regions", false, "place groups on --nodes whatever their regions, for a cluster whose groups span regions")
	return cmd
}

// restore makes a data folder of the backup.
func (s *backupSource) restore(cmd *cobra.Command, location string, folder *cluster.RestoredFolder) error {
	began := time.Now()
	if err := s.open(cmd, location); err != nil {
		return err
	}
	if err := needSpace(folder.Dir, s.Size()+logSpace); err != nil {
		return err
	}
	if err := needSpace(folder.Dir, s.Size()+logSpace+core.MinFreeDisk); err != nil {
		warnf(cmd, "to take checkouts with the default --min-free-disk, %v", err)
	}
	id := uuid.NewV7()
	folder.ClusterID, folder.Succeeds = id.String(), s.Groups[0].ClusterID
	asOf := slices.MinFunc(s.Groups, func(a, b backup.Group) int { return a.At.Compare(b.At) }).At
	folder.AsOfMillis = asOf.UnixMilli()
	groups := make([]cluster.RestoredGroup, len(s.Groups))
	for i := range s.Groups {
		g := &s.Groups[i]
		groups[i] = cluster.RestoredGroup{
			ID: cluster.GroupID(g.ID), Index: g.Entry, Term: g.Term, Applied: g.Applied,
			Fill: func(dir string) error { return s.unpack(cmd.Context(), g, dir) },
		}
	}
	if err := cluster.Restore(folder, groups); err != nil {
		return fmt.Errorf("restore backup %s: %w", s.Name, err)
	}
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "Restored backup %s, %s in %s, as cluster %s. Start node %s, and then the others\nwith empty data folders.\n\n%s",
		s.Name, humanize.Bytes(uint64(s.Size())), time.Since(began).Round(100*time.Millisecond), id, folder.NodeID, aboutRestore(folder, began))
	return err
}

// afterRestore is what holds for a restore and a recovery alike.
const afterRestore = `All sessions end, and each account's owners get a mail. Keys and tokens that were revoked
in the lost period work again, and invoicing waits until its next number is confirmed:
see "After a restore" in the manual.
`

// aboutRestore says where the data is and what is lost.
func aboutRestore(f *cluster.RestoredFolder, now time.Time) string {
	asOf := time.UnixMilli(f.AsOfMillis)
	text := "The data of all regions is on " + f.NodeID + " now. "
	if f.AcrossRegions {
		text += "It will be copied to the other nodes whatever their region.\n"
	} else {
		text += "Each group moves to its region once the nodes there\nare back; until then 'cluster status' names it. A backup of one region moves to the\n--region that " + f.NodeID + " is started with.\n"
	}
	text += "\nWhat changed after " + asOf.UTC().Format(time.RFC3339) + " is lost.\n" + afterRestore
	if now.Before(asOf) {
		text += "\nThis machine's clock is behind the backup: set it before you start the node.\n"
	}
	return text
}
