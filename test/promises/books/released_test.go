package books

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
)

// TestSwitchKeepsReleasedBooks opens the data of release 1.1.0, in which a license is a year older than its first invoice.
func TestSwitchKeepsReleasedBooks(t *testing.T) {
	t.Parallel()
	const folder = "../../client/testdata/released/37b93a81ce85"
	w := newWorld(t)
	defer w.close()
	out, err := exec.CommandContext(t.Context(), "tar", "-xzf", filepath.Join(folder, "data.tgz"), "-C", w.dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NoError(t, os.Rename(w.path("n1"), w.dataDir()))
	read := func(file string) []byte {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return text
	}
	var kept struct {
		At       time.Time
		Key      string                     `json:"vendor_api_key"`
		Invoices struct{ Items []document } `json:"vendor /api/v1/billing/invoices"`
	}
	for _, file := range []string{folder + "/kept.json", folder + "/answers.json", w.path("demo.json")} {
		require.NoError(t, json.Unmarshal(read(file), &kept))
	}
	w.kek, err = hex.DecodeString(strings.TrimSpace(string(read(w.path("kek.key")))))
	require.NoError(t, err)
	w.setClock(kept.At)
	w.start()
	w.vendor = caller{"vendors.localhost", kept.Key}
	w.finishUpgrade()

	issued := func() (texts []string) {
		require.NoError(t, invoicing.InvoiceDue(t.Context(), w.node.Shard))
		for _, v := range list[document](w, w.vendor, "/billing/invoices?") {
			if v.Period < dayAt(kept.At).month() {
				texts = append(texts, v.String())
			}
		}
		return texts
	}
	var want []string
	for _, v := range kept.Invoices.Items {
		want = append(want, v.String())
	}
	require.Len(t, want, 4)
	require.Equal(t, want, issued())
	w.setDay(dayAt(kept.At).plus(2))
	require.Equal(t, want, issued(), "later runs leave the earlier months alone")
	require.NotEmpty(t, w.held(earlierMonth))
}
