package backup

import (
	"bytes"
	"crypto/rand"
	"io"
	"maps"
	"mime/multipart"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

func newKeys(t *testing.T, fill byte) *secrets.Keys {
	keys, err := secrets.NewKeys(bytes.Repeat([]byte{fill}, secrets.KEKBytes))
	require.NoError(t, err)
	return keys
}

// files writes a group's state.
func files(t *testing.T, id uint32, contents map[string]string) Captured {
	c := Captured{Dir: t.TempDir(), ClusterID: "c1", ID: id, At: time.Now().UTC(), Entry: 7, Term: 2, Applied: 6}
	for name, content := range contents {
		require.NoError(t, os.WriteFile(filepath.Join(c.Dir, name), []byte(content), 0o600))
	}
	return c
}

// stock returns what a backup need not copy, and how many objects are damaged.
func stock(t *testing.T, s *Store) (Stock, int) {
	s.checksums = nil // as in a new process
	last, _, err := s.Latest(t.Context())
	require.NoError(t, err)
	have, damaged, err := s.Stock(t.Context(), last)
	require.NoError(t, err)
	return have, damaged
}

func put(t *testing.T, files storage, name, content string) {
	_, err := files.put(t.Context(), name, strings.NewReader(content))
	require.NoError(t, err)
}

// take backs groups up, and returns how many objects were new.
func take(t *testing.T, s *Store, groups ...Captured) (*Backup, int) {
	have, _ := stock(t, s)
	var wire bytes.Buffer
	parts := multipart.NewWriter(&wire)
	has := have.Has
	require.NoError(t, new(Sender).Send(parts, newKeys(t, 1), groups, has))
	require.NotContains(t, wire.String(), "secret")
	fresh := 0
	got, err := Receive(multipart.NewReader(&wire, parts.Boundary()), has, func(object string, content io.Reader) error {
		fresh++
		return s.PutObject(t.Context(), object, content)
	})
	require.NoError(t, err)
	b, err := s.Add(t.Context(), got)
	require.NoError(t, err)
	return b, fresh
}

func TestBackups(t *testing.T) {
	for name, location := range map[string]func(*testing.T) string{
		"folder": func(t *testing.T) string { return filepath.Join(t.TempDir(), "new", "backups") },
		"S3":     startS3,
	} {
		t.Run(name, func(t *testing.T) { testStore(t, location(t)) })
	}
}

func testStore(t *testing.T, location string) {
	s, err := Open(location)
	require.NoError(t, err)
	names, err := s.Names(t.Context())
	require.NoError(t, err)
	require.Empty(t, names)
	_, err = s.Find(t.Context(), "")
	require.ErrorContains(t, err, "no backup")

	big := make([]byte, partBytes+1)
	_, _ = rand.Read(big)
	state := map[string]string{"000001.sst": "secret " + string(big), "same": "a", "empty": ""}
	first, fresh := take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	require.Equal(t, 3, fresh)
	require.EqualValues(t, 0, first.Groups[0].ID)
	require.EqualValues(t, len(big)+9, first.Size())

	state["000002.sst"] = "secret and new"
	delete(state, "empty")
	second, fresh := take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	require.Equal(t, 1, fresh, "only what is new is sent")
	require.NotEqual(t, first.Name, second.Name)
	for _, b := range []*Backup{first, second} {
		require.NoError(t, s.Verify(t.Context(), b, newKeys(t, 1)))
	}
	require.ErrorIs(t, s.Verify(t.Context(), first, newKeys(t, 2)), secrets.ErrKEK)

	before, err := s.files.list(t.Context(), objectsFolder)
	require.NoError(t, err)
	pruned, err := s.Keep(t.Context(), 1, "")
	require.NoError(t, err)
	require.Equal(t, Pruned{Removed: 1}, pruned)
	after, err := s.files.list(t.Context(), objectsFolder)
	require.NoError(t, err)
	require.Equal(t, before, after, "a backup under way may need what is young")
	s.young = 0
	take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	_, err = s.Keep(t.Context(), 1, "")
	require.NoError(t, err)
	found, err := s.Find(t.Context(), "")
	require.NoError(t, err)
	require.Equal(t, second.Objects(), found.Objects())
	dir := filepath.Join(t.TempDir(), "group")
	require.NoError(t, s.Fetch(t.Context(), &found.Groups[1], newKeys(t, 1), dir))
	got := map[string]string{}
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, e := range entries {
		b, err := os.ReadFile(filepath.Join(dir, e.Name()))
		require.NoError(t, err)
		got[e.Name()] = string(b)
	}
	require.True(t, maps.Equal(state, got))
	objects, err := s.files.list(t.Context(), objectsFolder)
	require.NoError(t, err)
	require.Equal(t, found.Objects(), slices.Sorted(maps.Keys(objects)), "what only the first had is gone")

	lost := found.Objects()[0]
	require.NoError(t, s.files.remove(t.Context(), objectsFolder+"/"+lost))
	require.ErrorIs(t, s.Verify(t.Context(), found, newKeys(t, 1)), ErrDamaged)
	_, fresh = take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	require.Equal(t, 1, fresh, "what is missing is sent again")
	require.ErrorIs(t, s.PutObject(t.Context(), lost, io.MultiReader(strings.NewReader("cut"), iotest.ErrReader(io.ErrUnexpectedEOF))), io.ErrUnexpectedEOF)
	require.ErrorIs(t, s.PutObject(t.Context(), lost, io.MultiReader(bytes.NewReader(big), iotest.ErrReader(io.ErrUnexpectedEOF))), io.ErrUnexpectedEOF)
	require.NoError(t, s.Verify(t.Context(), found, newKeys(t, 1)), "what is cut off replaces nothing")
	require.NoError(t, s.PutObject(t.Context(), lost, strings.NewReader("short")))
	_, err = s.Add(t.Context(), found.Groups)
	require.ErrorContains(t, err, "damaged during the backup")
	next, fresh := take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	require.Equal(t, 1, fresh, "so is what has the wrong size")
	put(t, s.files, objectsFolder+"/"+lost, strings.Repeat("x", int(sealedSize(next.sizes()[lost]))))
	next, fresh = take(t, s, files(t, 1, state), files(t, 0, map[string]string{"other": "a"}))
	require.Equal(t, 1, fresh, "and what has other content")
	require.NoError(t, s.Verify(t.Context(), next, newKeys(t, 1)))
	require.NoError(t, s.files.remove(t.Context(), objectsFolder+"/"+lost))
	_, err = s.Add(t.Context(), next.Groups)
	require.ErrorContains(t, err, "back up again")
	next.Groups[0].Key = "other"
	_, err = s.Add(t.Context(), next.Groups)
	require.ErrorContains(t, err, "is being replaced")
	next.Groups[1].Key = "other"
	_, err = s.Add(t.Context(), next.Groups)
	require.ErrorContains(t, err, "a file was removed", "the cluster has got another key")
	next.Groups[0].ClusterID, next.Groups[1].ClusterID = "other", "other"
	_, err = s.Add(t.Context(), next.Groups)
	require.ErrorContains(t, err, "another cluster")
	_, err = s.Find(t.Context(), first.Name)
	require.ErrorContains(t, err, "no backup")
}

// TestDamagedBackups: whatever is changed in a backup is noticed, and no file of it is taken for good.
func TestDamagedBackups(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, string, *Backup){
		"flipped bit": func(t *testing.T, path string, _ *Backup) {
			b, err := os.ReadFile(path)
			require.NoError(t, err)
			b[len(b)-1] ^= 1
			info, err := os.Stat(path)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(path, b, 0o600))
			require.NoError(t, os.Chtimes(path, time.Time{}, info.ModTime())) // as a bad disk does it
		},
		"emptied":       func(t *testing.T, path string, _ *Backup) { require.NoError(t, os.Truncate(path, 0)) },
		"cut off":       func(t *testing.T, path string, _ *Backup) { require.NoError(t, os.Truncate(path, 100)) },
		"missing":       func(t *testing.T, path string, _ *Backup) { require.NoError(t, os.Remove(path)) },
		"another entry": func(_ *testing.T, _ string, b *Backup) { b.Groups[0].Entry++ },
		"another object": func(t *testing.T, path string, b *Backup) {
			other, err := os.ReadFile(filepath.Join(filepath.Dir(path), b.Groups[0].Files[1].Object))
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(path, other, 0o600))
		},
		"another file's name": func(_ *testing.T, _ string, b *Backup) { b.Groups[0].Files[0].Name = "../x" },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s, err := Open(dir)
			require.NoError(t, err)
			b, _ := take(t, s, files(t, 1, map[string]string{"a": "secret a", "b": "secret b"}))
			damage(t, filepath.Join(dir, objectsFolder, b.Groups[0].Files[0].Object), b)
			require.ErrorIs(t, s.Verify(t.Context(), b, newKeys(t, 1)), ErrDamaged)
			require.ErrorIs(t, s.Fetch(t.Context(), &b.Groups[0], newKeys(t, 1), filepath.Join(dir, "group")), ErrDamaged)
			next, _ := take(t, s, files(t, 1, map[string]string{"a": "secret a", "b": "secret b"}))
			require.NoError(t, s.Verify(t.Context(), next, newKeys(t, 1)), "the next one is whole")
		})
	}
}

// TestFullDisk: a file that can't be written says nothing about the backup.
func TestFullDisk(t *testing.T) {
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	b, _ := take(t, s, files(t, 1, map[string]string{"a": "a"}))
	seal, err := newSealer(newKeys(t, 1))
	require.NoError(t, err)
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	require.NoError(t, err)
	defer func() { _ = full.Close() }()
	err = s.copyObject(t.Context(), seal, b.Objects()[0], full)
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.NotErrorIs(t, err, ErrDamaged)
}

func TestBrokenOffBackup(t *testing.T) {
	var wire bytes.Buffer
	parts := multipart.NewWriter(&wire)
	none := func(string) bool { return false }
	require.NoError(t, new(Sender).Send(parts, newKeys(t, 1), []Captured{files(t, 1, map[string]string{"a": "a", "b": "b"})}, none))
	whole := wire.Bytes()
	for length := 0; length < len(whole); length += 13 {
		if !bytes.Contains(whole[length:], []byte("Object")) {
			break // only the last object is cut
		}
		_, err := Receive(multipart.NewReader(bytes.NewReader(whole[:length]), parts.Boundary()), none, func(_ string, content io.Reader) error {
			_, err := io.Copy(io.Discard, content)
			return err
		})
		require.Error(t, err, length)
	}
}

func TestLocations(t *testing.T) {
	isolate(t)
	for location, problem := range map[string]string{
		"gs://bucket": "want a folder or s3://",
		"s3://":       "name of a bucket",
	} {
		_, err := Open(location)
		require.ErrorContains(t, err, problem)
	}
	t.Setenv("AWS_ENDPOINT_URL", "localhost")
	_, err := Open("s3://b")
	require.ErrorContains(t, err, "AWS_ENDPOINT_URL")
	dir := t.TempDir()
	s, err := Open(dir)
	require.NoError(t, err)
	later := `{"format":99,"groups":[{}]}`
	put(t, s.files, "backups/x.json", later)
	_, err = s.Find(t.Context(), "x")
	require.ErrorContains(t, err, "format 99")
}
