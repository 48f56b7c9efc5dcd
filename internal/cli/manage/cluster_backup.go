package manage

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

const locationHelp = `
LOCATION is a folder or s3://BUCKET/PREFIX. For S3 or a compatible service, set
AWS_REGION, and AWS_ENDPOINT_URL unless it is Amazon's. Credentials come from
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile, or the workload's role.`

func newClusterBackupCommand() *cobra.Command {
	op := &operator{}
	var admins []string
	var to string
	var keep int
	var full bool
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up a running cluster",
		Long: `Copies the state of all groups of a running cluster to a folder or to S3. Files
that the latest backup there has are copied again only if they are damaged, or
with --full.

Everything is encrypted with the key of --kek-file, which is not part of the
backup: keep it elsewhere, since a backup is worth nothing without it.

Name every node with --admin, so that a backup works while one is down.
A token of the scope backup is enough ('cluster token create').
` + locationHelp + "\n" + operatorEnvironment,
		Example: `  cloudlicenses cluster backup --to /mnt/backups --keep 30
  cloudlicenses cluster backup --to s3://acme-backups/licenses --ca-file ca.crt \
    --admin https://10.0.0.1:8081 --admin https://10.0.0.2:8081 --admin https://10.0.0.3:8081`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if to == "" {
				return cmdutil.Usagef("--to is missing: a folder or s3://BUCKET/PREFIX")
			}
			if keep < 0 {
				return cmdutil.Usagef("--keep must not be negative")
			}
			store, err := openStore(cmd, to)
			if err != nil {
				return err
			}
			starts, err := op.connectEach(admins)
			if err != nil {
				return err
			}
			return op.backUp(cmd, starts, store, keep, full)
		},
	}
	cmd.Flags().StringSliceVar(&admins, "admin", nil, "`URL` of a node's admin address; repeat it for several nodes, and the last one that works is used "+adminDefault)
	op.addCredentials(cmd)
	op.output.AddTo(cmd.Flags())
	cmd.Flags().StringVar(&to, "to", "", "LOCATION of the backups (required)")
	cmd.Flags().IntVar(&keep, "keep", 0, "number of backups to keep, removing older ones; 0: keep all")
	cmd.Flags().BoolVar(&full, "full", false, "copy every file again")
	cmd.AddCommand(newBackupListCommand(), newBackupVerifyCommand())
	return cmd
}

// backupView is a backup in the output.
type backupView struct {
	Name      string    `json:"name"`
	At        time.Time `json:"at"`
	ClusterID string    `json:"cluster_id"`
	Groups    int       `json:"groups"`
	Bytes     int64     `json:"bytes"`
	Key       string    `json:"key_id"`
}

func viewOf(b *backup.Backup) backupView {
	return backupView{b.Name, b.At(), b.Groups[0].ClusterID, len(b.Groups), b.Size(), b.Groups[0].Key}
}

func (v *backupView) row() []string {
	return []string{v.Name, v.ClusterID, strconv.Itoa(v.Groups), humanize.Bytes(uint64(v.Bytes)), v.Key}
}

func backupTable(views ...backupView) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"BACKUP", "CLUSTER", "GROUPS", "SIZE", "NEEDS KEY (kek.id)"}}
	for _, v := range views {
		t.Add(v.row()...)
	}
	return t
}

func warnf(cmd *cobra.Command, format string, args ...any) {
	_, _ = fmt.Fprintf(cmd.ErrOrStderr(), "Warning: "+format+"\n", args...)
}

func openStore(cmd *cobra.Command, location string) (*backup.Store, error) {
	store, err := backup.Open(location)
	if err == nil && store.Unsigned() != nil {
		warnf(cmd, "requests go out unsigned: %v", store.Unsigned())
	}
	return store, err
}

// stockOf returns what a backup need not copy, and the nodes that it is from.
func stockOf(cmd *cobra.Command, store *backup.Store, full bool) (backup.Stock, []string, error) {
	last, unreadable, err := store.Latest(cmd.Context())
	if err != nil {
		return nil, nil, err
	}
	for _, name := range unreadable {
		warnf(cmd, "the description of backup %s is damaged", name)
	}
	if full {
		return backup.Stock{}, last.Nodes, nil
	}
	have, damaged, err := store.Stock(cmd.Context(), last)
	if damaged > 0 {
		warnf(cmd, "backup %s has missing or damaged files (%d); the new one does not rely on them", last.Name, damaged)
	}
	return have, last.Nodes, err
}

// connectEach returns a client for each address. The last comes first, as it does for any flag that is repeated.
func (o *operator) connectEach(addresses []string) ([]*operator, error) {
	if len(addresses) == 0 {
		return []*operator{o}, o.connect()
	}
	var all []*operator
	for _, address := range slices.Backward(addresses) {
		its := *o
		its.URL = address
		if err := its.connect(); err != nil {
			return nil, err
		}
		all = append(all, &its)
	}
	return all, nil
}

// backUp takes a backup.
func (o *operator) backUp(cmd *cobra.Command, starts []*operator, store *backup.Store, keep int, full bool) error {
	ctx, began := cmd.Context(), time.Now()
	have, nodes, err := stockOf(cmd, store, full)
	if err != nil {
		return err
	}
	count := &countingStore{store: store, have: have}
	got, err := takeFromAny(ctx, starts, count, nodes, operatorPatience)
	if err != nil {
		return err
	}
	for _, failure := range got.failures {
		warnf(cmd, "another node had to stand in for %v", failure)
	}
	b, err := store.Add(ctx, got.groups, got.nodes...)
	if err != nil {
		return err
	}
	var pruned backup.Pruned
	if keep > 0 {
		if pruned, err = store.Keep(ctx, keep, b.Name); err != nil {
			return fmt.Errorf("backup %s is complete, but older ones can't be removed: %w", b.Name, err)
		}
	}
	if pruned.Locked > 0 {
		warnf(cmd, "older files are locked or may not be removed (%d), and --keep will try again: %v", pruned.Locked, pruned.Refusal)
	}
	view := viewOf(b)
	if o.output == cmdutil.OutputJSON {
		return cmdutil.PrintJSON(cmd.OutOrStdout(), view)
	}
	if err := backupTable(view).Print(cmd.OutOrStdout()); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "\nNew: %s, in %s. Older backups removed: %d.\n",
		humanize.Bytes(uint64(count.bytes)), time.Since(began).Round(100*time.Millisecond), pruned.Removed)
	return err
}

func newBackupListCommand() *cobra.Command {
	var output cmdutil.OutputFormat
	var from backupSource
	cmd := &cobra.Command{
		Use:     "list LOCATION",
		Short:   "List backups",
		Long:    "Lists the backups at a location, oldest first.\n" + locationHelp,
		Example: `  cloudlicenses cluster backup list /mnt/backups`,
		Args:    oneLocation,
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := from.openStore(cmd, args[0])
			if err != nil {
				return err
			}
			names, err := store.Names(cmd.Context())
			if err != nil {
				return err
			}
			views, damage := []backupView{}, error(nil)
			for _, name := range names {
				switch b, err := store.Find(cmd.Context(), name); {
				case errors.Is(err, backup.ErrDamaged): // the others are needed all the more
					damage = errors.Join(damage, err)
				case err != nil:
					return err
				default:
					views = append(views, viewOf(b))
				}
			}
			if output == cmdutil.OutputJSON {
				return errors.Join(cmdutil.PrintJSON(cmd.OutOrStdout(), views), damage)
			}
			return errors.Join(backupTable(views...).Print(cmd.OutOrStdout()), damage)
		},
	}
	output.AddTo(cmd.Flags())
	from.addAsOf(cmd)
	return cmd
}

func oneLocation(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return cmdutil.Usagef("%q requires the location of backups: a folder or s3://BUCKET/PREFIX", cmd.CommandPath())
	}
	return nil
}
