package manage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// backupSource is a backup that a command reads.
type backupSource struct {
	name, kek, asOf string // flags

	*backup.Backup
	location string
	store    *backup.Store
	keks     *secrets.Keys // all of --kek-file
	key      *secrets.Keys // the one that the backup was made with
}

func (s *backupSource) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&s.name, "backup", "", "name of the backup (default: the latest)")
	cmd.Flags().StringVar(&s.kek, "kek-file", "", "file with the key that protects the cluster's secrets (required)")
	s.addAsOf(cmd)
}

func (s *backupSource) addAsOf(cmd *cobra.Command) {
	cmd.Flags().StringVar(&s.asOf, "as-of", "", "read a versioned bucket as it was at this time, such as 2027-03-01T08:00:00Z")
}

func (s *backupSource) openStore(cmd *cobra.Command, location string) (*backup.Store, error) {
	at, err := time.Parse(time.RFC3339, s.asOf)
	if err != nil && s.asOf != "" {
		return nil, cmdutil.Usagef("--as-of must be a time with its zone, such as 2027-03-01T08:00:00Z")
	}
	store, err := openStore(cmd, location)
	if err == nil && s.asOf != "" {
		err = store.Rewind(cmd.Context(), at)
	}
	return store, err
}

// open finds the backup, and reads the key that opens it.
func (s *backupSource) open(cmd *cobra.Command, location string) error {
	if s.location = location; s.kek == "" {
		return cmdutil.Usagef("--kek-file is missing: the key that the cluster's nodes have")
	}
	keks, err := cmdutil.ReadSecrets(s.kek, "set the cluster's key with --kek-file")
	if err != nil {
		return err
	}
	if s.keks, err = secrets.NewKeys(keks...); err != nil {
		return err
	}
	if s.store, err = s.openStore(cmd, location); err != nil {
		return err
	}
	if s.Backup, err = s.store.Find(cmd.Context(), s.name); err != nil {
		return s.explain(err)
	}
	if s.key = s.keks.Only(s.Groups[0].Key); s.key == nil {
		s.key = s.keks
	}
	return s.explain(s.Check(s.key))
}

// explain points to a bucket's earlier versions where they may help.
func (s *backupSource) explain(err error) error {
	if strings.HasPrefix(s.location, "s3://") && s.asOf == "" && (errors.Is(err, backup.ErrNoBackup) || errors.Is(err, backup.ErrDamaged)) {
		return fmt.Errorf("%w; if files were deleted or overwritten in a versioned bucket, --as-of TIME reads it as it was before", err)
	}
	return err
}

// unpack writes a group's files into a new folder, and loads them.
func (s *backupSource) unpack(ctx context.Context, g *backup.Group, dir string) error {
	if err := s.store.Fetch(ctx, g, s.key, dir); err != nil {
		return s.explain(err)
	}
	return s.load(g, vfs.Default, dir)
}

// load checks a group's files, and loads them as a node would.
func (s *backupSource) load(g *backup.Group, fs vfs.FS, dir string) error {
	err := engine.CheckSnapshot(cluster.GroupID(g.ID), fs, dir, s.keks)
	if fsm.IsDamage(err) && !errors.Is(err, secrets.ErrKEK) {
		return fmt.Errorf("%w: group %d doesn't open: %w", backup.ErrDamaged, g.ID, err)
	}
	return err
}

// needSpace returns an error if the disk of a folder, which need not exist, has fewer bytes free.
func needSpace(dir string, bytes int64) error {
	at := dir
	disk, err := vfs.Default.GetDiskUsage(at)
	for errors.Is(err, os.ErrNotExist) && at != filepath.Dir(at) {
		at = filepath.Dir(at)
		disk, err = vfs.Default.GetDiskUsage(at)
	}
	if err == nil && disk.AvailBytes < uint64(bytes) {
		return fmt.Errorf("%s needs %s of free disk space, and has %s", dir, humanize.IBytes(uint64(bytes)), humanize.IBytes(disk.AvailBytes))
	}
	return nil
}

func newBackupVerifyCommand() *cobra.Command {
	var b backupSource
	cmd := &cobra.Command{
		Use:   "verify LOCATION",
		Short: "Check that a backup can be restored",
		Long: `Reads and decrypts a whole backup, checks every file, and loads each group as a node
would. It needs the memory of the largest group, and no disk space.
` + locationHelp,
		Example: `  cloudlicenses cluster backup verify /mnt/backups --kek-file kek.key`,
		Args:    oneLocation,
		RunE: func(cmd *cobra.Command, args []string) error {
			err := b.open(cmd, args[0])
			if err == nil {
				err = b.explain(b.store.Verify(cmd.Context(), b.Backup, b.key, b.load))
			}
			if errors.Is(err, backup.ErrDamaged) {
				return fmt.Errorf("%w; take a new one with 'cluster backup --full'", err)
			}
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Backup %s is whole: %d groups, %s. Each group opens.\n", b.Name, len(b.Groups), humanize.Bytes(uint64(b.Size())))
			return err
		},
	}
	b.addTo(cmd)
	return cmd
}
