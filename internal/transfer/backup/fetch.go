package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// Fetch writes a group's files into a folder, which is made.
func (s *Store) Fetch(ctx context.Context, g *Group, keys *secrets.Keys, dir string) error {
	seal, err := newSealer(keys)
	if err == nil {
		err = seal.check(g)
	}
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return err
	}
	for _, f := range g.Files {
		if f.Name != filepath.Base(f.Name) {
			return fmt.Errorf("%w: file name %q", ErrDamaged, f.Name)
		}
		file, err := os.OpenFile(filepath.Join(dir, f.Name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		err = s.copyObject(ctx, seal, f.Object, file)
		if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) copyObject(ctx context.Context, seal *sealer, object string, to io.Writer) error {
	content, err := s.files.get(ctx, path.Join(objectsFolder, object))
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: object %s is missing", ErrDamaged, object)
	}
	if err != nil {
		return fmt.Errorf("read object %s: %w", object, err)
	}
	defer func() { _ = content.Close() }()
	from, into := &failing{r: content}, &failing{w: to}
	err = seal.decrypt(into, from, object)
	if broken := errors.Join(from.err, into.err); broken != nil {
		return fmt.Errorf("copy object %s: %w", object, broken)
	}
	return err
}

// failing remembers why it could not be read or written, which is no damage to the backup.
type failing struct {
	r   io.Reader
	w   io.Writer
	err error
}

// Read implements io.Reader.
func (f *failing) Read(b []byte) (int, error) {
	n, err := f.r.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		f.err = err
	}
	return n, err
}

// Write implements io.Writer.
func (f *failing) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	if err != nil {
		f.err = err
	}
	return n, err
}
