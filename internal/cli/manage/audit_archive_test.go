package manage

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/signing"
	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
)

func TestArchiveIsDownloadedAndVerified(t *testing.T) {
	var text strings.Builder
	w, err := archive.NewWriter(&text, "acme", "2026-11")
	require.NoError(t, err)
	record := auditlog.AppendRecord(nil, &license.Audit{Action: "checkout", User: "ann"}, &auditlog.Salts{}, &auditlog.Last{})
	require.NoError(t, w.Add(auditlog.AppendBlock(auditlog.AppendHeader(nil, auditlog.Head{}, 1000, 0), 1000, 1, record)))
	cutOff, key := text.String(), signing.NewSigner(make([]byte, 32))
	signed := string(key.Sign(nil, key.AuditHeader, fmt.Appendf(nil, `{"sub":"acme","records":1,"head":%q,"period":"2026-11"}`, w.Hex())))
	require.NoError(t, w.End(signed))
	var emptied strings.Builder
	none, err := archive.NewWriter(&emptied, "acme", "2026-11")
	require.NoError(t, err)
	require.NoError(t, none.End(signed))
	server := clitest.Play(t, clitest.Script{"GET /api/v1/audit/archive?period=2026-11": {text.String(), text.String(), emptied.String()}, "GET /api/v1/audit/archive?period=2026-12": {cutOff}})
	file, jwks := filepath.Join(t.TempDir(), "audit.jsonl"), clitest.FileWith(t, `{"keys":[`+key.JWK+`]}`)

	importWith(t, nil)
	clitest.Misused(t, "audit download --period 2026-11 "+file, emailEnv)
	clitest.Misused(t, "audit download --period 11 "+file, "--period")
	clitest.Misused(t, "audit verify-archive "+file, "--jwks")
	importWith(t, map[string]string{vendorURLEnv: server.URL, vendorKeyEnv: "key"})
	require.Contains(t, clitest.MustRun(t, "audit", "download", "--vendor", "--period", "2026-11", file), "Saved 1 records")
	importWith(t, map[string]string{licenseclient.EnvServerURL: server.URL, sessionEnv: "session"})
	require.Contains(t, clitest.MustRun(t, "audit", "download", "--period", "2026-11", file), "Saved 1 records")
	code, _, errs := clitest.RunCommand(t, "audit", "download", "--period", "2026-11", file)
	require.Equal(t, 1, code)
	require.Contains(t, errs, "the server no longer has")
	code, _, errs = clitest.RunCommand(t, "audit", "download", "--period", "2026-12", file)
	require.Equal(t, 1, code)
	require.Contains(t, errs, "cut off")

	require.Regexp(t, `acme +2026-11 +1-1 +`+w.Hex()+` +the month was not over\nThe archives are valid. Kept heads: 1 on the chain, 0 of`,
		clitest.MustRun(t, "audit", "verify-archive", "--jwks", jwks, "--heads", clitest.FileWith(t, signed), file))
	_, out, _ := clitest.RunCommand(t, "audit", "verify-archive", "--jwks", jwks, "--records", "csv", file)
	require.Regexp(t, "^timestamp,tenant_id,.*\n1970-01-01T00:00:01Z,acme,,,ann,,,,,checkout,,,0,0,,,1,,0\n$", out)
	_, out, _ = clitest.RunCommand(t, "audit", "verify-archive", "--jwks", jwks, "--records", "jsonl", file)
	require.Regexp(t, `^\{"sequence":1,.*"user":"ann".*\}\n$`, out)
	code, out, _ = clitest.RunCommand(t, "audit", "verify-archive", "--jwks", jwks, "--records", "csv", file, file)
	require.Equal(t, []any{1, ""}, []any{code, out}, "nothing is printed of what is not valid")
}

// TestArchiveWithLostRecordsIsKept: after a restore it is their only copy, although the new one ends with a higher number.
func TestArchiveWithLostRecordsIsKept(t *testing.T) {
	record := auditlog.AppendRecord(nil, &license.Audit{Action: "checkout"}, &auditlog.Salts{}, &auditlog.Last{})
	numbered := func(numbers ...uint64) *strings.Reader {
		var text strings.Builder
		w, err := archive.NewWriter(&text, "acme", "2026-11")
		require.NoError(t, err)
		for _, n := range numbers {
			require.NoError(t, w.Add(auditlog.AppendBlock(auditlog.AppendHeader(nil, auditlog.Head{Records: n - 1, Hash: w.Hash}, 1000, 0), 1000, 1, record)))
		}
		require.NoError(t, w.End("signed"))
		return strings.NewReader(text.String())
	}
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	_, err := saveArchive(file, numbered(1, 2))
	require.NoError(t, err)
	_, err = saveArchive(file, numbered(1, 1001))
	require.ErrorContains(t, err, "the server no longer has")
	f, err := saveArchive(file, numbered(1, 2, 1001))
	require.NoError(t, err)
	require.EqualValues(t, 3, f.Count())
}
