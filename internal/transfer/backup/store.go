package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// storage keeps files under names with slashes.
type storage interface {
	// put stores a file. Nothing is there under its name until all of it is.
	put(ctx context.Context, name string, content io.Reader) (etag string, err error)
	get(ctx context.Context, name string) (io.ReadCloser, error)
	// list returns the names in a folder, without it.
	list(ctx context.Context, folder string) (map[string]stored, error)
	// remove returns os.ErrPermission if the storage refuses, as it does for a file that is locked.
	remove(ctx context.Context, name string) error
}

// stored is what a listing says of a file.
type stored struct {
	at   time.Time
	size int64
	etag string // changes with the content; empty in a folder
}

// Store keeps the backups of one cluster. It is not safe for concurrent use.
type Store struct {
	files storage
	// young is how long an object is kept in any case: a backup that is under way may need it.
	young time.Duration
	// checksums are those of the objects that it has stored, or found in stock.
	checksums map[string]Checksum
}

const (
	backupsFolder = "backups"
	objectsFolder = "objects"

	// nameLayout is that of a backup's name: its time in UTC.
	nameLayout = "20060102T150405.000Z"
	extension  = ".json"

	youngObjects = 24 * time.Hour
)

// Open returns the store at a location: a folder, or s3://BUCKET/PREFIX. It need not exist yet.
func Open(location string) (*Store, error) {
	scheme, rest, remote := strings.Cut(location, "://")
	switch {
	case !remote:
		return &Store{files: folder(location), young: youngObjects}, nil
	case scheme == "s3":
		files, err := openS3(rest)
		return &Store{files: files, young: youngObjects}, err
	}
	return nil, fmt.Errorf("%s: want a folder or s3://BUCKET/PREFIX", location)
}

// Unsigned returns why requests to a bucket go out without credentials, or nil.
func (s *Store) Unsigned() error {
	if b, ok := s.files.(*bucket); ok {
		return b.unsigned
	}
	return nil
}

// Names returns the names of all backups, oldest first.
func (s *Store) Names(ctx context.Context) ([]string, error) {
	files, err := s.files.list(ctx, backupsFolder)
	if err != nil {
		return nil, err
	}
	var names []string
	for f := range files {
		if name, ok := strings.CutSuffix(f, extension); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// ErrNoBackup means that a store lacks the backup that was asked for.
var ErrNoBackup = errors.New("there is no backup")

// Find returns a backup by its name; empty: the latest.
func (s *Store) Find(ctx context.Context, name string) (*Backup, error) {
	names, err := s.Names(ctx)
	if err != nil {
		return nil, err
	}
	if name == "" && len(names) == 0 {
		return nil, fmt.Errorf("%w at this location", ErrNoBackup)
	}
	if name == "" {
		name = names[len(names)-1]
	}
	if !slices.Contains(names, name) {
		return nil, fmt.Errorf("%w %s", ErrNoBackup, name)
	}
	return s.read(ctx, name)
}

// read returns a backup's description.
func (s *Store) read(ctx context.Context, name string) (*Backup, error) {
	file := path.Join(backupsFolder, name+extension)
	content, err := s.files.get(ctx, file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = content.Close() }()
	text, err := io.ReadAll(content)
	if err != nil { // which is no damage
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	b := &Backup{Name: name}
	err = json.Unmarshal(text, b)
	switch {
	case b.Format > formatVersion:
		return nil, fmt.Errorf("backup %s has format %d, and this release knows format %d", name, b.Format, formatVersion)
	case err != nil:
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, file, err)
	case b.Format != formatVersion || len(b.Groups) == 0:
		return nil, fmt.Errorf("%w: %s describes no backup", ErrDamaged, file)
	}
	return b, nil
}

// Latest returns the latest backup whose description is not damaged, or one without groups, and the names of those
// after it.
func (s *Store) Latest(ctx context.Context) (b *Backup, damaged []string, err error) {
	names, err := s.Names(ctx)
	for i, name := range slices.Backward(names) {
		if b, err := s.read(ctx, name); !errors.Is(err, ErrDamaged) {
			return b, names[i+1:], err
		}
	}
	return &Backup{}, names, err
}

// Add stores the description of a backup whose objects are all there, and which these nodes have sent.
func (s *Store) Add(ctx context.Context, groups []Group, nodes ...string) (*Backup, error) {
	slices.SortFunc(groups, func(a, b Group) int { return int(a.ID) - int(b.ID) })
	b := &Backup{Format: formatVersion, Groups: groups, Nodes: nodes, Checksums: map[string]Checksum{}}
	if slices.ContainsFunc(groups, func(g Group) bool { return g.Key != groups[0].Key }) {
		return nil, errors.New("the cluster's key is being replaced: back up again once 'cluster rewrap' has ended")
	}
	last, _, err := s.Latest(ctx) // which --keep would remove
	if err != nil {
		return nil, err
	}
	// One that took over the state of another cluster has another id, and one may have got another key.
	if len(last.Groups) > 0 && last.Groups[0].Key != groups[0].Key && last.Groups[0].ClusterID != groups[0].ClusterID {
		return nil, errors.New("this location has backups of another cluster: give each cluster a location of its own")
	}
	there, err := s.files.list(ctx, objectsFolder)
	if err != nil {
		return nil, err
	}
	for object, size := range b.sizes() {
		if there[object].size != sealedSize(size) {
			return nil, errors.New("a file was removed or damaged during the backup: back up again")
		}
		b.Checksums[object] = s.checksums[object]
	}
	text, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return nil, err
	}
	b.Name = b.At().UTC().Format(nameLayout)
	_, err = s.files.put(ctx, path.Join(backupsFolder, b.Name+extension), bytes.NewReader(append(text, '\n')))
	return b, err
}

// Pruned is what Keep has done.
type Pruned struct {
	Removed int   // backups
	Locked  int   // files that the storage has refused to remove
	Refusal error // of one of them
}

// Keep removes all but the latest backups, and the objects that only those had. A backup with a damaged description
// does not count. The one named whole stays, even if a wrong clock has made others later; so does one that is locked,
// with its objects.
func (s *Store) Keep(ctx context.Context, latest int, whole string) (p Pruned, err error) {
	names, err := s.Names(ctx)
	if err != nil || len(names) <= latest {
		return p, err
	}
	used, kept := map[string]bool{}, 0
	for _, name := range slices.Backward(names) {
		if kept >= latest && name != whole {
			gone, err := s.prune(ctx, path.Join(backupsFolder, name+extension), &p)
			if err != nil {
				return p, err
			}
			if gone {
				p.Removed++
				continue
			}
		}
		b, err := s.read(ctx, name)
		if errors.Is(err, ErrDamaged) || errors.Is(err, os.ErrNotExist) { // or another run has removed it
			continue
		}
		if err != nil {
			return p, err
		}
		kept++
		for _, object := range b.Objects() {
			used[object] = true
		}
	}
	objects, err := s.files.list(ctx, objectsFolder)
	for object, file := range objects {
		if used[object] || time.Since(file.at) < s.young {
			continue
		}
		if _, err := s.prune(ctx, path.Join(objectsFolder, object), &p); err != nil {
			return p, err
		}
	}
	return p, err
}

// prune removes a file, or counts it as locked.
func (s *Store) prune(ctx context.Context, name string, p *Pruned) (gone bool, err error) {
	switch err := s.files.remove(ctx, name); {
	case err == nil || errors.Is(err, os.ErrNotExist):
		return true, nil
	case errors.Is(err, os.ErrPermission):
		p.Locked, p.Refusal = p.Locked+1, err
		return false, nil
	default:
		return false, err
	}
}

// folder is storage in a folder.
type folder string

func (f folder) path(name string) string { return filepath.Join(string(f), filepath.FromSlash(name)) }

func (f folder) put(_ context.Context, name string, content io.Reader) (string, error) {
	at := f.path(name)
	if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
		return "", err
	}
	file, err := os.CreateTemp(filepath.Dir(at), ".part*")
	if err != nil {
		return "", err
	}
	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), at)
	}
	if err != nil {
		return "", errors.Join(err, os.Remove(file.Name()))
	}
	return "", atomicfile.SyncDir(filepath.Dir(at))
}

func (f folder) get(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(f.path(name))
}

func (f folder) list(_ context.Context, name string) (map[string]stored, error) {
	entries, err := os.ReadDir(f.path(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	files := map[string]stored{}
	for _, e := range entries {
		info, err := e.Info()
		switch {
		case err != nil: // it was just removed
		case !strings.HasPrefix(e.Name(), "."):
			files[e.Name()] = stored{at: info.ModTime(), size: info.Size()}
		case time.Since(info.ModTime()) > youngObjects:
			_ = os.Remove(f.path(path.Join(name, e.Name()))) // of a backup that broke off
		}
	}
	return files, err
}

func (f folder) remove(_ context.Context, name string) error { return os.Remove(f.path(name)) }
