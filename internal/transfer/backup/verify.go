package backup

import (
	"bytes"
	"context"
	"io"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// A Check examines the files of a group in a folder.
type Check func(g *Group, fs vfs.FS, dir string) error

// Verify reads a whole backup, and returns an error unless every file is as it was captured, and each group passes the checks. It needs no disk.
func (s *Store) Verify(ctx context.Context, b *Backup, keys *secrets.Keys, checks ...Check) error {
	seal, err := newSealer(keys)
	if err == nil {
		err = b.Check(keys)
	}
	var read sync.Map // objects
	download := func(object string, to io.Writer) error {
		read.Store(object, nil)
		return s.copyObject(ctx, seal, object, to)
	}
	for i := range b.Groups {
		for _, check := range checks {
			if err == nil {
				err = check.run(&b.Groups[i], download)
			}
		}
	}
	for _, object := range b.Objects() {
		if _, done := read.Load(object); !done && err == nil {
			err = download(object, io.Discard)
		}
	}
	return err
}

func (check Check) run(g *Group, download func(string, io.Writer) error) error {
	const dir = "backup"
	fs := &remoteFS{FS: vfs.NewMem(), files: map[string]*File{}, download: download}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range g.Files {
		path := fs.PathJoin(dir, f.Name)
		fs.files[path] = &f
		if _, err := fs.Create(path, vfs.WriteCategoryUnspecified); err != nil { // for the folder's listing
			return err
		}
	}
	err := check(g, fs, dir)
	if failure := fs.failure.Load(); failure != nil { // which the check may have taken for damage
		return *failure
	}
	return err
}

// remoteFS downloads a file when it is opened, and holds it in memory until it is closed.
type remoteFS struct {
	vfs.FS
	files    map[string]*File // by path
	download func(object string, to io.Writer) error
	failure  atomic.Pointer[error]
}

// Open implements vfs.FS.
func (r *remoteFS) Open(path string, options ...vfs.OpenOption) (vfs.File, error) {
	f := r.files[path]
	if f == nil {
		return r.FS.Open(path, options...)
	}
	content := bytes.NewBuffer(make([]byte, 0, f.Size))
	if err := r.download(f.Object, content); err != nil {
		r.failure.CompareAndSwap(nil, &err)
		return nil, err
	}
	return vfs.NewMemFile(content.Bytes()), nil
}

// Stat implements vfs.FS.
func (r *remoteFS) Stat(path string) (vfs.FileInfo, error) {
	info, err := r.FS.Stat(path)
	if f := r.files[path]; f != nil && err == nil {
		info = sizedInfo{info, f.Size}
	}
	return info, err
}

type sizedInfo struct {
	vfs.FileInfo
	size int64
}

// Size implements vfs.FileInfo.
func (i sizedInfo) Size() int64 { return i.size }
