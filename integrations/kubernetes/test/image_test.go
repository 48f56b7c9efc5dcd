package test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestImageGetsItsSources: the Containerfile copies every package of this repository that the programs import.
func TestImageGetsItsSources(t *testing.T) {
	t.Parallel()
	const repository = "github.com/cloudlicenses/cloudlicenses/"
	imports, err := exec.Command("go", "list", "-deps", "../cmd/...").Output()
	require.NoError(t, err)
	require.Contains(t, string(imports), repository)
	containerfile, ignored := string(readFile(t, "../Containerfile")), strings.Fields(string(readFile(t, "../../../.dockerignore")))
	for path := range strings.FieldsSeq(string(imports)) {
		folder, ours := strings.CutPrefix(path, repository)
		if !ours {
			continue
		}
		for !strings.Contains(containerfile, "COPY "+folder+" /src/"+folder+"\n") || !slices.Contains(ignored, "!"+folder) {
			folder = filepath.Dir(folder)
			require.NotEqual(t, ".", folder, "the image's build lacks %s", path)
		}
	}
}
