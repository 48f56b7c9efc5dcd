package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

const locationHelp = `
LOCATION is a folder or s3://BUCKET/PREFIX. For S3, or what speaks its protocol, set
AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and AWS_ENDPOINT_URL unless it
is Amazon's.`

func newClusterBackupCommand() *cobra.Command {
	op := &operator{}
	var to string
	var keep int
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up a running cluster",
		Long: `Copies the state of all groups of a running cluster to a folder or to S3. Files
that an earlier backup there already has are not copied again.

Everything is encrypted with the key of --kek-file, which is not part of the
backup: keep it elsewhere, since a backup is worth nothing without it.
` + locationHelp + "\n" + operatorEnvironment,
		Example: `  cloudlicenses cluster backup --to /mnt/backups --keep 30
  cloudlicenses cluster backup --to s3://acme-backups/licenses --admin https://10.0.0.1:8081 --ca-file ca.crt`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if to == "" {
				return cmdutil.Usagef("--to is missing: a folder or s3://BUCKET/PREFIX")
			}
			if keep < 0 {
				return cmdutil.Usagef("--keep must not be negative")
			}
			store, err := backup.Open(to)
			if err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			return op.backUp(cmd, store, keep)
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&to, "to", "", "LOCATION of the backups (required)")
	cmd.Flags().IntVar(&keep, "keep", 0, "remove all but the latest backups; 0: keep all")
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

// backUp takes a backup.
func (o *operator) backUp(cmd *cobra.Command, store *backup.Store, keep int) error {
	ctx, began := cmd.Context(), time.Now()
	have, err := store.Latest(ctx)
	if err != nil {
		return err
	}
	count := &countingStore{store: store, have: have}
	groups, err := o.takeSteady(ctx, count)
	if err != nil {
		return err
	}
	b, err := store.Add(ctx, groups)
	if err != nil {
		return err
	}
	removed := 0
	if keep > 0 {
		if removed, err = store.Keep(ctx, keep); err != nil {
			return fmt.Errorf("backup %s is complete, but older ones can't be removed: %w", b.Name, err)
		}
	}
	view := viewOf(b)
	if o.output == cmdutil.OutputJSON {
		return cmdutil.PrintJSON(cmd.OutOrStdout(), view)
	}
	if err := backupTable(view).Print(cmd.OutOrStdout()); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "\nNew: %s, in %s. Older backups removed: %d.\n",
		humanize.Bytes(uint64(count.bytes)), time.Since(began).Round(100*time.Millisecond), removed)
	return err
}

// countingStore remembers what it has, and counts what is new.
type countingStore struct {
	store *backup.Store
	have  map[string]bool
	bytes int64
	err   error // why an object could not be stored, which no other node can help
}

// Write implements io.Writer.
func (c *countingStore) Write(b []byte) (int, error) { c.bytes += int64(len(b)); return len(b), nil }

func (c *countingStore) put(ctx context.Context, object string, content io.Reader) error {
	from := &sender{Reader: io.TeeReader(content, c)}
	err := c.store.PutObject(ctx, object, from)
	if err == nil {
		c.have[object] = true
	} else if from.err == nil {
		c.err = fmt.Errorf("store the backup: %w", err)
	}
	return err
}

// sender remembers why a node stopped sending.
type sender struct {
	io.Reader
	err error
}

// Read implements io.Reader.
func (s *sender) Read(b []byte) (int, error) {
	n, err := s.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

// backupTries is how often a backup begins anew because the placement has changed meanwhile.
const backupTries = 5

// takeSteady is takeGroups for a time in which no group was added and no tenant changed its group. The groups'
// states are from different moments, so such a tenant could be in none of them.
func (o *operator) takeSteady(ctx context.Context, store *countingStore) ([]backup.Group, error) {
	before, err := o.placementNow(ctx)
	for try := 0; err == nil && try < backupTries; try++ {
		var groups []backup.Group
		if groups, err = o.takeGroups(ctx, store); err != nil {
			return nil, err
		}
		var after mgmt.Placement
		if after, err = o.placementNow(ctx); err == nil && after.Revision == before.Revision && len(groups) > len(after.Groups) {
			return groups, nil
		}
		before = after
	}
	return nil, cmp.Or(err, errors.New("tenants or groups keep moving: take the backup when 'cluster groups' lists no moves"))
}

// placementNow returns the cluster's placement. That of a cluster that can't change it yet is empty.
func (o *operator) placementNow(ctx context.Context) (mgmt.Placement, error) {
	var r *refusal
	if now, err := o.once().Placement(ctx); !errors.As(err, &r) {
		return now, err
	}
	if r.is(core.NotCaughtUp) || r.Status == http.StatusNotFound {
		return mgmt.Placement{}, nil
	}
	return o.Placement(ctx)
}

// takeGroups gets the states of all groups from as few nodes as possible. The directory comes last, so that
// it knows every tenant that the others have.
func (o *operator) takeGroups(ctx context.Context, store *countingStore) ([]backup.Group, error) {
	status, err := o.status(ctx)
	if err != nil {
		return nil, err
	}
	var missing []uint32
	for _, g := range status.Groups {
		if g.Leader == nil {
			return nil, errors.New(status.troubles()[0])
		}
		missing = append(missing, uint32(g.ID))
	}
	urls := []string{o.URL}
	for _, n := range status.Nodes {
		if n.State == "alive" && n.Admin != "" && n.Admin != o.URL {
			urls = append(urls, n.Admin)
		}
	}
	var groups []backup.Group
	var errs []error
	for _, url := range urls {
		got, err := o.fetchGroups(ctx, url, missing, store)
		if store.err != nil {
			return nil, store.err
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", url, err))
			continue
		}
		for _, g := range got {
			groups = slices.DeleteFunc(groups, func(earlier backup.Group) bool { return earlier.ID == g.ID })
			groups = append(groups, g)
			missing = slices.DeleteFunc(missing, func(id uint32) bool { return id == g.ID && id != 0 })
		}
		if len(missing) == 1 { // only the directory, which every node has
			return groups, nil
		}
	}
	return nil, errors.Join(append(errs, fmt.Errorf("no node has sent the state of group %v", missing))...)
}

// fetchGroups gets the states of groups from one node.
func (o *operator) fetchGroups(ctx context.Context, url string, ids []uint32, store *countingStore) ([]backup.Group, error) {
	request := struct {
		Groups []uint32 `json:"groups"`
		Have   []string `json:"have"`
	}{Groups: ids}
	for object := range store.have {
		request.Have = append(request.Have, object)
	}
	node := o.Client
	node.URL = url
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go watch(ctx, node, cancel)
	resp, err := node.Open(ctx, mgmt.Request{Method: http.MethodPost, Path: "/v1/cluster/backup", Body: request})
	if err != nil {
		return nil, explain(url, err)
	}
	defer func() { _ = resp.Body.Close() }()
	_, params, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil {
		return nil, fmt.Errorf("the reply has no type: %w", err)
	}
	return backup.Receive(multipart.NewReader(resp.Body, params["boundary"]), func(object string) bool { return store.have[object] },
		func(object string, content io.Reader) error { return store.put(ctx, object, content) })
}

func newBackupListCommand() *cobra.Command {
	var output cmdutil.OutputFormat
	cmd := &cobra.Command{
		Use:     "list LOCATION",
		Short:   "List backups",
		Long:    "Lists the backups at a location, oldest first.\n" + locationHelp,
		Example: `  cloudlicenses cluster backup list /mnt/backups`,
		Args:    oneLocation,
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := backup.Open(args[0])
			if err != nil {
				return err
			}
			names, err := store.Names(cmd.Context())
			if err != nil {
				return err
			}
			views := make([]backupView, len(names))
			for i, name := range names {
				b, err := store.Find(cmd.Context(), name)
				if err != nil {
					return err
				}
				views[i] = viewOf(b)
			}
			if output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), views)
			}
			return backupTable(views...).Print(cmd.OutOrStdout())
		},
	}
	output.AddTo(cmd.Flags())
	return cmd
}

func oneLocation(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return cmdutil.Usagef("%q requires the location of backups: a folder or s3://BUCKET/PREFIX", cmd.CommandPath())
	}
	return nil
}

func newBackupVerifyCommand() *cobra.Command {
	var name, kek string
	cmd := &cobra.Command{
		Use:   "verify LOCATION",
		Short: "Check that a backup is whole",
		Long: `Reads and decrypts a whole backup, and compares it with what the cluster has
written.
` + locationHelp,
		Example: `  cloudlicenses cluster backup verify /mnt/backups --kek-file kek.key`,
		Args:    oneLocation,
		RunE: func(cmd *cobra.Command, args []string) error {
			store, b, keys, err := openBackup(cmd.Context(), args[0], name, kek)
			if err != nil {
				return err
			}
			if err := store.Verify(cmd.Context(), b, keys); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Backup %s is whole: %d groups, %s.\n", b.Name, len(b.Groups), humanize.Bytes(uint64(b.Size())))
			return err
		},
	}
	cmd.Flags().StringVar(&name, "backup", "", "name of the backup (default: the latest)")
	cmd.Flags().StringVar(&kek, "kek-file", "", "file with the key that protects the cluster's secrets (required)")
	return cmd
}

// openBackup finds a backup, and reads the key that opens it.
func openBackup(ctx context.Context, location, name, kek string) (*backup.Store, *backup.Backup, *secrets.Keys, error) {
	if kek == "" {
		return nil, nil, nil, cmdutil.Usagef("--kek-file is missing: the key that the cluster's nodes have")
	}
	keks, err := cmdutil.ReadSecrets(kek, "set the cluster's key with --kek-file")
	if err != nil {
		return nil, nil, nil, err
	}
	keys, err := secrets.NewKeys(keks...)
	if err != nil {
		return nil, nil, nil, err
	}
	store, err := backup.Open(location)
	if err != nil {
		return nil, nil, nil, err
	}
	b, err := store.Find(ctx, name)
	if err == nil && len(b.Groups) > 0 {
		if its := keys.Only(b.Groups[0].Key); its != nil {
			keys = its
		}
	}
	return store, b, keys, err
}
