package size

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTheManualIsShort counts like `wc -w`.
func TestTheManualIsShort(t *testing.T) {
	tree, words := os.DirFS("../.."), 0
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md", "clients/*.md", "clients/*/README.md", "clients/vendor-template/*/README.md"} {
		pages, err := fs.Glob(tree, pattern)
		require.NoError(t, err)
		require.NotEmpty(t, pages, pattern)
		for _, page := range pages {
			if folder := path.Dir(page); folder == "docs/adr" || folder == "clients/conformance" {
				continue // for contributors
			}
			text, err := fs.ReadFile(tree, page)
			require.NoError(t, err)
			words += len(bytes.Fields(text))
		}
	}
	require.LessOrEqual(t, words, 83_500, "the manual has too many words: remove what it says twice")
}
