package main

import (
	"archive/zip"
	"io/fs"
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestWhichSourcesCount(t *testing.T) {
	hashOf := func(sources fstest.MapFS) string {
		hash, err := hashSources(sources)
		require.NoError(t, err)
		return hash
	}
	for name, counts := range map[string]bool{
		"index.html": true, "package-lock.json": true, "vite.config.ts": true, "src/a/b.ts": true, "public/logo.svg": true,
		"README.md": false, "src/a.test.ts": false, "src/api/schema.d.ts": false, "e2e/steps.ts": false, "dist/index.html": false,
	} {
		with := func(content string) string {
			return hashOf(fstest.MapFS{name: {Data: []byte(content)}, "src/z.ts": {}})
		}
		require.Equal(t, counts, with("one") != with("two"), name)
	}
	// That of: sha256sum src/a.ts src/a/b.ts | awk '{print $2, $1}' | sha256sum
	require.Equal(t, "29dd9554458d9d991e7fe88e5aa70790b87effc0d314faa37ab336521f16f3ba", hashOf(fstest.MapFS{"src/a.ts": {Data: []byte("a")}, "src/a/b.ts": {Data: []byte("b")}}))
}

func TestPackAndCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	require.ErrorIs(t, run(false), fs.ErrNotExist)
	require.NoError(t, os.CopyFS("portal/web", fstest.MapFS{"index.html": {Data: []byte("source")}}))
	require.ErrorIs(t, run(true), fs.ErrNotExist)
	require.ErrorIs(t, run(false), fs.ErrNotExist, "nothing is built")
	require.NoFileExists(t, "portal/built.zip.new")

	require.NoError(t, os.CopyFS("portal/web/dist", fstest.MapFS{".keep": {}, "assets/a.js": {Data: []byte("script")}, "index.html": {Data: []byte("page")}}))
	require.NoError(t, run(false))
	require.NoError(t, run(true))
	packed, err := zip.OpenReader("portal/built.zip")
	require.NoError(t, err)
	defer packed.Close()
	files := map[string]string{}
	for _, f := range packed.File {
		content, err := fs.ReadFile(packed, f.Name)
		require.NoError(t, err)
		files[f.Name] = string(content)
	}
	require.Equal(t, map[string]string{"assets/a.js": "script", "index.html": "page"}, files)

	require.NoError(t, os.WriteFile("portal/web/index.html", []byte("changed"), 0o600))
	require.ErrorContains(t, run(true), "is of other sources")
}
