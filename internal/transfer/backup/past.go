package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// Object Lock protects versions, but lets anybody who may write hide them behind a delete marker or a newer version.

// Rewind makes the store show a versioned bucket as it was at a time. It can only be read then.
func (s *Store) Rewind(ctx context.Context, at time.Time) error {
	b, ok := s.files.(*bucket)
	if !ok {
		return errors.New("only a bucket with versioning can be read as of an earlier time")
	}
	ctx, cancel := context.WithCancel(ctx) // ends the listing if it is left early
	defer cancel()
	past := pastBucket{b, map[string]minio.ObjectInfo{}}
	for _, folder := range []string{backupsFolder, objectsFolder} {
		prefix := path.Join(b.prefix, folder) + "/"
		for v := range b.client.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, WithVersions: true}) {
			if v.Err != nil {
				return fmt.Errorf("list the bucket's versions: %w", v.Err)
			}
			name := folder + "/" + strings.TrimPrefix(v.Key, prefix)
			if !v.LastModified.After(at) && v.LastModified.After(past.versions[name].LastModified) { // of equal times, S3 lists the newest first
				past.versions[name] = v
			}
		}
	}
	s.files = past
	return nil
}

// pastBucket is storage with the versions that were current at some time.
type pastBucket struct {
	bucket   *bucket
	versions map[string]minio.ObjectInfo
}

func (p pastBucket) get(ctx context.Context, name string) (io.ReadCloser, error) {
	v, there := p.versions[name]
	if !there || v.IsDeleteMarker {
		return nil, os.ErrNotExist
	}
	return p.bucket.getVersion(ctx, name, v.VersionID)
}

func (p pastBucket) list(_ context.Context, folder string) (map[string]stored, error) {
	files := map[string]stored{}
	for name, v := range p.versions {
		if name, inside := strings.CutPrefix(name, folder+"/"); inside && !v.IsDeleteMarker {
			files[name] = stored{v.LastModified, v.Size, v.ETag}
		}
	}
	return files, nil
}

func (pastBucket) put(context.Context, string, io.Reader) (string, error) {
	return "", os.ErrPermission
}

func (pastBucket) remove(context.Context, string) error { return os.ErrPermission }
