package manage

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestUntyped: records of any kind are printed, also those whose bytes only look like msgpack.
func TestUntyped(t *testing.T) {
	for raw, text := range map[string]string{
		"":                                     `null`,
		"\x07":                                 `7`,
		"\x92\x01\xc4\x02\xab\xcd":             `[1,"abcd"]`,
		"\xa1a\xc3":                            `["a",true]`,
		"\xdd\xff\xff\xff\xff\x01":             `"ddffffffff01"`, // a list of 4,294,967,295
		"\xdf\xff\xff\xff\xff\x01":             `"dfffffffff01"`,
		"\xc6\xff\xff\xff\xff\x01":             `"c6ffffffff01"`,
		"\xcb\x7f\xf8\x00\x00\x00\x00\x00\x01": `"cb7ff8000000000001"`, // not a number
		"\x81\x01\x02":                         `"810102"`,             // a map whose key is a number
		"\xc1":                                 `"c1"`,
	} {
		require.Equal(t, text, string(untyped([]byte(raw))), "%x", raw)
	}
}

func TestDumpOfAnEntry(t *testing.T) {
	var out strings.Builder
	d := dump{out: json.NewEncoder(&out), group: -1}
	entry := &cluster.LoggedEntry{Group: 1, Index: 2, Term: 3, Type: "command", At: time.Date(2026, 6, 1, 2, 0, 0, 0, time.FixedZone("", 7200))}
	require.NoError(t, d.entry(entry))
	require.Equal(t, `{"group":1,"index":2,"term":3,"type":"command","at":"2026-06-01T00:00:00Z"}`+"\n", out.String())
	entry.Commands = [][]byte{{1}}
	require.ErrorContains(t, d.entry(entry), "group 1, entry 2: ")
}

// TestDumpMakesNoKeys: a folder that lacks one is left as it is.
func TestDumpMakesNoKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	clitest.WriteText(t, "node.json", "{}")
	clitest.Misused(t, "debug dump log --data-dir .", "key missing: kek.key")
	clitest.Misused(t, "cluster recover --data-dir .", "key missing: kek.key")
	require.NoError(t, pki.WriteSecret("kek.key", pki.NewSecret()))
	require.Equal(t, "1 cloudlicenses: . has no log.key\n", clitest.Said(t, "debug dump log --data-dir ."))
}
