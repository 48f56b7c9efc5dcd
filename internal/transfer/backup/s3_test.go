package backup

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// isolate takes away all settings of the AWS tools, and points whatever has a default address to loopback.
func isolate(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_STS", "AWS_EC2_METADATA_SERVICE_ENDPOINT"} {
		t.Setenv(name, "http://127.0.0.1:1")
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "credentials"))
}

// lockedS3 is the S3 server of rclone, which checks signatures and checksums. Like a bucket with Object Lock, it demands the latter.
type lockedS3 struct {
	clock gofakes3.TimeSourceAdvancer // of the stored versions

	mu        sync.Mutex
	locked    string // a part of the names that can't be removed
	downloads int    // of objects
	token     string // of the last request
}

const s3Location = "s3://backups/licenses"

func startLockedS3(t *testing.T) *lockedS3 {
	s := &lockedS3{clock: gofakes3.FixedTimeSource(time.Now())}
	storage := s3mem.New(s3mem.WithTimeSource(s.clock))
	require.NoError(t, storage.CreateBucket(t.Context(), "backups"))
	s3 := gofakes3.New(storage, gofakes3.WithV4Auth(map[string]string{"user": "password"})).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		locked := s.locked != "" && strings.Contains(r.URL.Path, s.locked)
		s.token = r.Header.Get("X-Amz-Security-Token")
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/objects/") {
			s.downloads++
		}
		s.mu.Unlock()
		switch {
		case r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "":
			http.Error(w, "<Error><Code>InvalidRequest</Code><Message>no checksum</Message></Error>", http.StatusBadRequest)
		case r.Method == http.MethodDelete && locked:
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>under retention</Message></Error>", http.StatusForbidden)
		default:
			s3.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	isolate(t)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "password")
	t.Setenv("AWS_REGION", "eu-central-1")
	return s
}

func (s *lockedS3) lock(names string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.locked = names
}

func (s *lockedS3) seen() (downloads int, token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.downloads, s.token
}

func startS3(t *testing.T) string {
	startLockedS3(t)
	return s3Location
}

func TestHiddenBackupIsReadAsOfAnEarlierTime(t *testing.T) {
	s3 := startLockedS3(t)
	s, err := Open(s3Location)
	require.NoError(t, err)
	require.NoError(t, s.files.(*bucket).client.EnableVersioning(t.Context(), "backups"))
	b, before := takeAt(t, s, 1, "a"), s3.clock.Now()
	s3.clock.Advance(time.Hour)
	put(t, s.files, "objects/"+b.Objects()[0], "overwritten")
	require.NoError(t, s.files.remove(t.Context(), "backups/"+b.Name+".json"))

	for after, want := range map[time.Duration]error{-time.Minute: ErrNoBackup, time.Minute: nil, 2 * time.Hour: ErrNoBackup} {
		s, err := Open(s3Location)
		require.NoError(t, err)
		require.NoError(t, s.Rewind(t.Context(), before.Add(after)))
		found, err := s.Find(t.Context(), "")
		if err == nil {
			err = s.Verify(t.Context(), found, newKeys(t, 1))
		}
		require.ErrorIs(t, err, want, after)
	}
}

func TestWhatIsLockedGoesLater(t *testing.T) {
	s3 := startLockedS3(t)
	s, err := Open(s3Location)
	require.NoError(t, err)
	s.young = -time.Hour
	all := []*Backup{takeAt(t, s, 1, "a"), takeAt(t, s, 2, "b"), takeAt(t, s, 3, "c")}
	downloads, _ := s3.seen()
	require.Zero(t, downloads, "the ETags are the same")

	s3.lock(all[1].Name)
	pruned, err := s.Keep(t.Context(), 1, all[2].Name)
	require.NoError(t, err)
	require.ErrorContains(t, pruned.Refusal, "under retention")
	require.Equal(t, []int{1, 1}, []int{pruned.Removed, pruned.Locked})
	require.NoError(t, s.Verify(t.Context(), all[1], newKeys(t, 1)), "what is listed stays whole")

	s3.lock("/objects/")
	pruned, err = s.Keep(t.Context(), 1, all[2].Name)
	require.NoError(t, err)
	require.Equal(t, []int{1, 1}, []int{pruned.Removed, pruned.Locked})

	s3.lock("")
	last := takeAt(t, s, 4, "c")
	pruned, err = s.Keep(t.Context(), 1, last.Name)
	require.NoError(t, err)
	require.Equal(t, Pruned{Removed: 1}, pruned)
	left, err := s.files.list(t.Context(), objectsFolder)
	require.NoError(t, err)
	require.Len(t, left, 1)
}

// A bucket that was copied from elsewhere has other ETags.
func TestObjectWithAnotherETagIsRead(t *testing.T) {
	s3 := startLockedS3(t)
	s, err := Open(s3Location)
	require.NoError(t, err)
	b := takeAt(t, s, 1, "a")
	object := b.Objects()[0]
	sum := b.Checksums[object]
	b.Checksums[object] = Checksum{sum.SHA256, "other"}
	have, damaged, err := s.Stock(t.Context(), b)
	require.NoError(t, err)
	downloads, _ := s3.seen()
	require.Equal(t, []any{true, 0, 1, sum}, []any{have.Has(object), damaged, downloads, s.checksums[object]})
}

// playRoles answers like the services that hand out a role's credentials. These have run out at once, and the
// function that is returned ends the services.
func playRoles(t *testing.T) (url string, stop func()) {
	const past = "2020-01-01T00:00:00Z"
	mux := http.NewServeMux()
	grant := func(w http.ResponseWriter, token string) {
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"user","SecretAccessKey":"password","Token":%q,"Expiration":%q}`, token, past)
	}
	mux.HandleFunc("GET /container", func(w http.ResponseWriter, r *http.Request) { grant(w, "container "+r.Header.Get("Authorization")) })
	mux.HandleFunc("PUT /latest/api/token", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "v2") })
	mux.HandleFunc("GET /latest/meta-data/iam/security-credentials/{$}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "backup") })
	mux.HandleFunc("GET /latest/meta-data/iam/security-credentials/backup", func(w http.ResponseWriter, r *http.Request) {
		grant(w, "instance "+r.Header.Get("X-aws-ec2-metadata-token"))
	})
	mux.HandleFunc("POST /sts", func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "AssumeRoleWithWebIdentity", r.FormValue("Action"))
		fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
			<AccessKeyId>user</AccessKeyId><SecretAccessKey>password</SecretAccessKey><SessionToken>%s %s</SessionToken><Expiration>%s</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, r.FormValue("RoleArn"), r.FormValue("WebIdentityToken"), past)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL, server.Close
}

func TestRoles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("jwt"), 0o600))
	for token, c := range map[string]struct{ variables, name string }{
		"container secret": {"AWS_CONTAINER_CREDENTIALS_FULL_URI=URL/container AWS_CONTAINER_AUTHORIZATION_TOKEN=secret", "of the container"},
		"container jwt":    {"AWS_CONTAINER_CREDENTIALS_FULL_URI=URL/container AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=FILE", "of the container"},
		"arn jwt":          {"AWS_ENDPOINT_URL_STS=URL/sts AWS_WEB_IDENTITY_TOKEN_FILE=FILE AWS_ROLE_ARN=arn", "by web identity"},
		"instance v2":      {"AWS_EC2_METADATA_SERVICE_ENDPOINT=URL/ AWS_EC2_METADATA_DISABLED=false", "of the instance"},
	} {
		t.Run(token, func(t *testing.T) {
			s3 := startLockedS3(t)
			url, stop := playRoles(t)
			for variable := range strings.FieldsSeq(c.variables + " AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY=") {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, strings.NewReplacer("URL", url, "FILE", file).Replace(value))
			}
			s, err := Open(s3Location)
			require.NoError(t, err)
			require.NoError(t, s.Verify(t.Context(), takeAt(t, s, 1, "a"), newKeys(t, 1)))
			_, sent := s3.seen()
			require.Equal(t, token, sent)

			stop()
			_, err = s.files.(*bucket).client.GetCreds()
			require.ErrorContains(t, err, url, "what has run out is renewed, or nothing is sent")
			if s, err = Open(s3Location); c.name == "of the instance" { // which nobody has asked for
				require.NoError(t, err)
				err = s.Unsigned()
			}
			require.Regexp(t, "^no credentials for S3: .*\nrole "+c.name+": .*"+url, err.Error())
		})
	}
}

func TestWithoutCredentials(t *testing.T) {
	isolate(t)
	const none = "no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give this workload a role"
	t.Setenv("AWS_ACCESS_KEY_ID", "without a secret")
	_, err := Open(s3Location)
	require.EqualError(t, err, none)

	require.NoError(t, os.WriteFile(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), []byte("[ops]\naws_access_key_id=a\naws_secret_access_key=b\n"), 0o600))
	t.Setenv("AWS_PROFILE", "ops")
	_, err = Open(s3Location)
	require.NoError(t, err)
	url, _ := playRoles(t)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", url)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "")
	t.Setenv("AWS_PROFILE", "opps")
	_, err = Open(s3Location)
	require.ErrorContains(t, err, none+"\nprofile: ", "the instance does not stand in")
}

func TestBucketThatNeedsNoCredentials(t *testing.T) {
	storage := s3mem.New()
	require.NoError(t, storage.CreateBucket(t.Context(), "backups"))
	server := httptest.NewServer(gofakes3.New(storage).Server())
	t.Cleanup(server.Close)
	isolate(t)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	s, err := Open(s3Location)
	require.NoError(t, err)
	require.ErrorContains(t, s.Unsigned(), "no credentials for S3")
	require.NoError(t, s.Verify(t.Context(), takeAt(t, s, 1, "a"), newKeys(t, 1)))
}

// Nothing is sent: findRole only reads variables.
func TestWhichRoleIsTaken(t *testing.T) {
	isolate(t)
	name := func(host string) string { name, _ := findRole(host); return name }
	require.Empty(t, name("s3.amazonaws.com"), "it is turned off")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "")
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", "")
	require.Equal(t, []string{instanceRole, instanceRole, ""}, []string{name("s3.amazonaws.com"), name("s3.cn-north-1.amazonaws.com.cn"), name("s3.example.com")})
	t.Setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials/1")
	require.Equal(t, "role of the container", name("s3.amazonaws.com"))
}

func TestPlacesInABucket(t *testing.T) {
	ctx := t.Context()
	startS3(t)
	own, err := openS3("backups/licenses")
	require.NoError(t, err)
	put(t, own, "objects/a", "a")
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
	_, err = refused.put(ctx, "objects/b", strings.NewReader("b"))
	require.Error(t, err)
	require.Error(t, refused.remove(ctx, "objects/a"))
}

// Nothing is sent: with a region, the client need not ask for the bucket's.
func TestSettingsOfS3(t *testing.T) {
	isolate(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "password")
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
