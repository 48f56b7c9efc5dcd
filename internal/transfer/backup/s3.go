package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// partBytes is the size of the parts in which an object is sent. S3 takes 10,000 of them.
const partBytes = 16 << 20

// bucket is storage in a bucket of S3, or of what speaks its protocol.
type bucket struct {
	client *minio.Client
	name   string
	prefix string
	// unsigned says why there are no credentials, which a bucket may do without; nil: there are.
	unsigned error
}

// openS3 takes endpoint and region from the variables of the AWS tools.
func openS3(location string) (*bucket, error) {
	name, prefix, _ := strings.Cut(location, "/")
	if name == "" {
		return nil, errors.New("s3:// lacks the name of a bucket")
	}
	endpoint, err := url.Parse(cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Host == "" {
		return nil, errors.New("AWS_ENDPOINT_URL must be a URL such as https://s3.example.com")
	}
	found, unsigned := findCredentials(endpoint.Hostname())
	if unsigned != nil {
		if wantsCredentials() {
			return nil, unsigned
		}
		found = credentials.NewStatic("", "", "", credentials.SignatureAnonymous)
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: found, Secure: endpoint.Scheme == "https", Region: cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	if err != nil {
		return nil, fmt.Errorf("S3 at %s: %w", endpoint.Host, err)
	}
	return &bucket{client, name, prefix, unsigned}, nil
}

// put sends Content-MD5 with every request: a bucket with Object Lock demands a checksum, and all storage knows this one.
func (b *bucket) put(ctx context.Context, name string, content io.Reader) (string, error) {
	inOne := int64(partBytes)
	if s3utils.IsGoogleEndpoint(*b.client.EndpointURL()) { // to which the client sends no parts
		inOne = math.MaxInt64
	}
	head, err := io.ReadAll(io.LimitReader(content, inOne))
	if err != nil {
		return "", err
	}
	var all io.Reader = bytes.NewReader(head)
	size := int64(len(head))
	if size == inOne {
		all, size = io.MultiReader(all, whole{content}), -1
	}
	info, err := b.client.PutObject(ctx, b.name, path.Join(b.prefix, name), all, size, minio.PutObjectOptions{PartSize: partBytes, SendContentMd5: true})
	return info.ETag, err
}

// whole wraps io.ErrUnexpectedEOF, which the client would take for the end, storing a file that was cut off.
type whole struct{ r io.Reader }

// Read implements io.Reader.
func (w whole) Read(b []byte) (int, error) {
	n, err := w.r.Read(b)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("the file was cut off: %w", err)
	}
	return n, err
}

func (b *bucket) get(ctx context.Context, name string) (io.ReadCloser, error) {
	return b.getVersion(ctx, name, "")
}

// getVersion reads the current version if none is named.
func (b *bucket) getVersion(ctx context.Context, name, version string) (io.ReadCloser, error) {
	content, _, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, path.Join(b.prefix, name), minio.GetObjectOptions{VersionID: version})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = os.ErrNotExist
	}
	return content, err
}

func (b *bucket) list(ctx context.Context, folder string) (map[string]stored, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the listing if it is left early
	defer cancel()
	prefix, files := path.Join(b.prefix, folder)+"/", map[string]stored{}
	for object := range b.client.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, object.Err
		}
		files[strings.TrimPrefix(object.Key, prefix)] = stored{object.LastModified, object.Size, object.ETag}
	}
	return files, nil
}

func (b *bucket) remove(ctx context.Context, name string) error {
	err := b.client.RemoveObject(ctx, b.name, path.Join(b.prefix, name), minio.RemoveObjectOptions{})
	switch minio.ToErrorResponse(err).StatusCode { // each kind of storage has its own for a lock
	case http.StatusBadRequest, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusConflict:
		return fmt.Errorf("remove %s: %w: %w", name, os.ErrPermission, err)
	}
	return err
}
