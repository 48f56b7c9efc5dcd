package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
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
	put(ctx context.Context, name string, content io.Reader) error
	get(ctx context.Context, name string) (io.ReadCloser, error)
	// list returns the names in a folder, without it.
	list(ctx context.Context, folder string) (map[string]stored, error)
	remove(ctx context.Context, name string) error
}

// stored is what a listing says of a file.
type stored struct {
	at   time.Time
	size int64
}

// Store keeps the backups of one cluster.
type Store struct {
	files storage
	// young is how long an object is kept in any case: a backup that is under way may need it.
	young time.Duration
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
		return &Store{folder(location), youngObjects}, nil
	case scheme == "s3":
		files, err := openS3(rest)
		return &Store{files, youngObjects}, err
	}
	return nil, fmt.Errorf("%s: want a folder or s3://BUCKET/PREFIX", location)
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

// Find returns a backup by its name; empty: the latest.
func (s *Store) Find(ctx context.Context, name string) (*Backup, error) {
	names, err := s.Names(ctx)
	if err != nil {
		return nil, err
	}
	if name == "" && len(names) == 0 {
		return nil, errors.New("there is no backup at this location")
	}
	if name == "" {
		name = names[len(names)-1]
	}
	if !slices.Contains(names, name) {
		return nil, fmt.Errorf("there is no backup %s", name)
	}
	content, err := s.files.get(ctx, path.Join(backupsFolder, name+extension))
	if err != nil {
		return nil, err
	}
	defer func() { _ = content.Close() }()
	b := &Backup{Name: name}
	if err := json.NewDecoder(content).Decode(b); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, path.Join(backupsFolder, name+extension), err)
	}
	if b.Format != formatVersion || len(b.Groups) == 0 {
		return nil, fmt.Errorf("backup %s has format %d, and this release knows format %d", name, b.Format, formatVersion)
	}
	return b, nil
}

// Stock holds the objects that need not be sent, and the size of each.
type Stock map[string]int64

// Has reports whether an object is in stock.
func (s Stock) Has(object string) bool { _, ok := s[object]; return ok }

// LargestFirst returns the names of the objects.
func (s Stock) LargestFirst() []string {
	return slices.SortedFunc(maps.Keys(s), func(a, b string) int { return cmp.Compare(s[b], s[a]) })
}

// Latest returns the objects of the latest backup that are there with the right size, and the nodes that sent
// it. It reads no object.
func (s *Store) Latest(ctx context.Context) (have Stock, nodes []string, err error) {
	names, err := s.Names(ctx)
	if err != nil || len(names) == 0 {
		return Stock{}, nil, err
	}
	last, err := s.Find(ctx, "")
	if err != nil {
		return nil, nil, err
	}
	there, err := s.files.list(ctx, objectsFolder)
	have = Stock{}
	for object, size := range last.sizes() {
		if file := there[object]; file.size == sealedSize(size) {
			have[object] = file.size
		}
	}
	return have, last.Nodes, err
}

// PutObject stores an object.
func (s *Store) PutObject(ctx context.Context, object string, content io.Reader) error {
	return s.files.put(ctx, path.Join(objectsFolder, object), content)
}

// Add stores the description of a backup whose objects are all there, and which these nodes have sent.
func (s *Store) Add(ctx context.Context, groups []Group, nodes ...string) (*Backup, error) {
	slices.SortFunc(groups, func(a, b Group) int { return int(a.ID) - int(b.ID) })
	b := &Backup{Format: formatVersion, Groups: groups, Nodes: nodes}
	if slices.ContainsFunc(groups, func(g Group) bool { return g.Key != groups[0].Key }) {
		return nil, errors.New("the cluster's key is being replaced: back up again once 'cluster rewrap' has ended")
	}
	names, err := s.Names(ctx)
	if err != nil {
		return nil, err
	}
	if len(names) > 0 { // which --keep would remove
		last, err := s.Find(ctx, "")
		if err != nil {
			return nil, err
		}
		// One that took over the state of another cluster has another id, and one may have got another key.
		if last.Groups[0].Key != groups[0].Key && last.Groups[0].ClusterID != groups[0].ClusterID {
			return nil, errors.New("this location has backups of another cluster: give each cluster a location of its own")
		}
	}
	there, err := s.files.list(ctx, objectsFolder)
	if err != nil {
		return nil, err
	}
	for object, size := range b.sizes() {
		if there[object].size != sealedSize(size) {
			return nil, errors.New("a file was removed or damaged during the backup: back up again")
		}
	}
	text, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return nil, err
	}
	b.Name = b.At().UTC().Format(nameLayout)
	return b, s.files.put(ctx, path.Join(backupsFolder, b.Name+extension), strings.NewReader(string(text)+"\n"))
}

// Keep removes all but the latest backups, and the objects that only those had.
func (s *Store) Keep(ctx context.Context, latest int) (removed int, err error) {
	names, err := s.Names(ctx)
	if err != nil || len(names) <= latest {
		return 0, err
	}
	old := names[:len(names)-latest]
	used := map[string]bool{}
	for _, name := range names[len(old):] {
		b, err := s.Find(ctx, name)
		if err != nil {
			return 0, err
		}
		for _, object := range b.Objects() {
			used[object] = true
		}
	}
	for _, name := range old {
		if err := s.files.remove(ctx, path.Join(backupsFolder, name+extension)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return removed, err
		}
		removed++
	}
	objects, err := s.files.list(ctx, objectsFolder)
	for object, file := range objects {
		if used[object] || time.Since(file.at) < s.young {
			continue
		}
		if err := s.files.remove(ctx, path.Join(objectsFolder, object)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return removed, err
		}
	}
	return removed, err
}

// folder is storage in a folder.
type folder string

func (f folder) path(name string) string { return filepath.Join(string(f), filepath.FromSlash(name)) }

func (f folder) put(_ context.Context, name string, content io.Reader) error {
	at := f.path(name)
	if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(at), ".part*")
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), at)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return atomicfile.SyncDir(filepath.Dir(at))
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
			files[e.Name()] = stored{info.ModTime(), info.Size()}
		case time.Since(info.ModTime()) > youngObjects:
			_ = os.Remove(f.path(path.Join(name, e.Name()))) // of a backup that broke off
		}
	}
	return files, err
}

func (f folder) remove(_ context.Context, name string) error { return os.Remove(f.path(name)) }
