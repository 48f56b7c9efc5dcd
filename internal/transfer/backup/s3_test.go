package backup

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"
	"github.com/stretchr/testify/require"
)

// startS3 starts the S3 server of rclone, which checks signatures, and returns a location in it.
func startS3(t *testing.T) string {
	storage := s3mem.New()
	require.NoError(t, storage.CreateBucket(t.Context(), "backups"))
	server := httptest.NewServer(gofakes3.New(storage, gofakes3.WithV4Auth(map[string]string{"user": "password"})).Server())
	t.Cleanup(server.Close)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "password")
	t.Setenv("AWS_REGION", "eu-central-1")
	return "s3://backups/licenses"
}

func TestPlacesInABucket(t *testing.T) {
	ctx := t.Context()
	startS3(t)
	own, err := openS3("backups/licenses")
	require.NoError(t, err)
	require.NoError(t, own.put(ctx, "objects/a", strings.NewReader("a")))
	whole, err := openS3("backups")
	require.NoError(t, err)
	listed, err := whole.list(ctx, "licenses/objects")
	require.NoError(t, err)
	require.Contains(t, listed, "a")

	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	refused, err := openS3("backups/licenses")
	require.NoError(t, err)
	_, err = refused.list(ctx, "objects")
	require.Error(t, err)
	_, err = refused.get(ctx, "objects/a")
	require.Error(t, err)
	require.NotErrorIs(t, err, os.ErrNotExist)
	require.Error(t, refused.put(ctx, "objects/b", strings.NewReader("b")))
	require.Error(t, refused.remove(ctx, "objects/a"))
}

// Nothing is sent: with a region, the client need not ask for the bucket's.
func TestSettingsOfS3(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "password")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	t.Setenv("AWS_DEFAULT_REGION", "default")
	for _, c := range []struct{ endpoint, region, want, signedFor string }{
		{"", "", "http://127.0.0.1:1/backups/a", "default"},
		{"https://127.0.0.1:2", "own", "https://127.0.0.1:2/backups/a", "own"},
	} {
		t.Setenv("AWS_ENDPOINT_URL_S3", c.endpoint)
		t.Setenv("AWS_REGION", c.region)
		b, err := openS3("backups/licenses/eu")
		require.NoError(t, err)
		require.Equal(t, "licenses/eu", b.prefix)
		u, err := b.client.PresignedGetObject(t.Context(), b.name, "a", time.Minute, nil)
		require.NoError(t, err)
		require.Equal(t, c.want, u.Scheme+"://"+u.Host+u.Path)
		require.Contains(t, u.Query().Get("X-Amz-Credential"), "/"+c.signedFor+"/")
	}
}
