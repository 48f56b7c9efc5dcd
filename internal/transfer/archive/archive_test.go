package archive

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

var oldKey, newKey = signing.NewSigner(make([]byte, 32)), signing.NewSigner(bytes.Repeat([]byte{1}, 32))

// history is a log of runs with one record each; heads[n] is its head after n of them.
type history struct {
	t     *testing.T
	runs  [][]byte
	heads []auditlog.Head
}

func newHistory(t *testing.T, user string) *history {
	h, chain := &history{t: t, heads: []auditlog.Head{{}}}, auditlog.Chain{}
	for millis := range int64(7) {
		record := auditlog.AppendRecord(nil, &license.Audit{Action: "checkout", User: user}, &auditlog.Salts{}, &auditlog.Last{})
		h.runs = append(h.runs, auditlog.AppendBlock(auditlog.AppendHeader(nil, chain.Head, millis, 0), millis, 1, record))
		require.NoError(t, chain.Add(millis, 1, record, false))
		h.heads = append(h.heads, chain.Head)
	}
	return h
}

func (h *history) sign(key *signing.Signer, claims map[string]any) string {
	text, err := json.Marshal(claims)
	require.NoError(h.t, err)
	return string(key.Sign(nil, key.AuditHeader, text))
}

func at(day string) int64 {
	t, _ := time.Parse(time.DateOnly, day)
	return t.Unix()
}

func (h *history) kept(records int, day string) string {
	return `{"signed":"` + h.sign(oldKey, map[string]any{"sub": "acme", "iat": at(day), "records": records, "head": hex.EncodeToString(h.heads[records].Hash[:])}) + "\"}\n"
}

func (h *history) file(key *signing.Signer, period, until string, from, to, deleted int) string {
	var out strings.Builder
	w, err := NewWriter(&out, "acme", period)
	require.NoError(h.t, err)
	for _, run := range h.runs[from:to] {
		require.NoError(h.t, w.Add(run))
	}
	require.NoError(h.t, w.End(h.sign(key, map[string]any{
		"sub": "acme", "records": w.Records, "head": w.Hex(), "period": period, "after": w.Before.Records, "until": at(until), "deleted": deleted,
	})))
	return out.String()
}

func verify(t *testing.T, kept string, files ...string) (v *Verifier, heads [2]int, err error) {
	v, err = NewVerifier([]byte(`{"keys":[` + oldKey.JWK + "," + newKey.JWK + `]}`))
	require.NoError(t, err)
	if kept != "" {
		require.NoError(t, v.Keep([]byte(kept)))
	}
	for _, file := range files {
		if err := v.Add(strings.NewReader(file)); err != nil {
			return nil, heads, err
		}
	}
	heads[0], heads[1], err = v.Heads()
	return v, heads, err
}

func TestMonthsJoinUp(t *testing.T) {
	h := newHistory(t, "ann")
	v, heads, err := verify(t, h.kept(1, "2026-08-30")+h.kept(2, "2026-09-01")+h.kept(3, "2026-09-10")+h.kept(6, "2026-11-10")+h.kept(7, "2026-11-21"),
		h.file(oldKey, "2026-09", "2026-10-01", 2, 4, 2), h.file(oldKey, "2026-10", "2026-11-01", 4, 4, 2), h.file(newKey, "2026-11", "2026-11-20", 4, 6, 2))
	require.NoError(t, err)
	require.Equal(t, [2]int{3, 2}, heads)
	require.Equal(t, []Month{
		{Account: "acme", Period: "2026-09", First: 3, Last: 4, Head: hex.EncodeToString(h.heads[4].Hash[:]), Deleted: 2},
		{Account: "acme", Period: "2026-10"},
		{Account: "acme", Period: "2026-11", First: 5, Last: 6, Head: hex.EncodeToString(h.heads[6].Hash[:]), Running: true},
	}, v.Months)
}

func TestWhatIsNotValid(t *testing.T) {
	h, other := newHistory(t, "ann"), newHistory(t, "ben")
	first := h.file(oldKey, "2026-09", "2026-10-01", 0, 3, 0)
	lines := strings.SplitAfter(first, "\n")
	for _, c := range []struct {
		want, kept string
		files      []string
	}{
		{"not an archive", "", []string{"{}"}},
		{"cut off", "", []string{first[:len(first)-9]}},
		{"cut off", "", []string{lines[0] + lines[1]}},
		{`could not finish the archive: "why"`, "", []string{lines[0] + `{"error":"why"}`}},
		{"goes on after", "", []string{first + lines[1]}},
		{"line 3: record 3 follows record 1", "", []string{strings.Replace(first, lines[2], "", 1)}},
		{"do not lead to the head", "", []string{strings.Replace(first, lines[3], "", 1)}},
		{"not what the cluster signed", "", []string{strings.Replace(first, lines[1], "", 1)}},
		{"not what the cluster signed", "", []string{strings.Replace(first, "2026-09", "2026-08", 1)}},
		{"not what the cluster signed", "", []string{strings.Replace(first, "acme", "evil", 1)}},
		{"not in the key set", "", []string{h.file(signing.NewSigner(bytes.Repeat([]byte{2}, 32)), "2026-09", "2026-10-01", 0, 3, 0)}},
		{"2026-11 does not follow 2026-09", "", []string{first, h.file(oldKey, "2026-11", "2026-12-01", 3, 4, 0)}},
		{"record 4 does not follow from record 3", "", []string{first, other.file(oldKey, "2026-10", "2026-11-01", 3, 4, 0)}},
		{"records 4 to 5 are missing", "", []string{first, h.file(oldKey, "2026-10", "2026-11-01", 5, 6, 5)}},
		{"before its end", "", []string{h.file(oldKey, "2026-08", "2026-08-20", 0, 0, 0), first}},
		{"head of 2 records is not on the chain", other.kept(2, "2026-09-10"), []string{first}},
		{"head of 4 records is not on the chain", h.kept(4, "2026-09-30"), []string{first}},
		{"none of the kept heads", h.kept(4, "2026-10-02"), []string{first}},
	} {
		_, _, err := verify(t, c.kept, c.files...)
		require.ErrorContains(t, err, c.want)
	}
}

func TestHeadOfADeletedMonthProvesNothing(t *testing.T) {
	h := newHistory(t, "ann")
	v, heads, err := verify(t, h.kept(2, "2026-09-10")+h.kept(4, "2026-10-10"),
		h.file(oldKey, "2026-09", "2026-10-01", 0, 3, 0), h.file(oldKey, "2026-10", "2026-11-01", 5, 5, 5))
	require.NoError(t, err)
	require.Equal(t, [2]int{1, 1}, heads)
	require.Equal(t, Month{Account: "acme", Period: "2026-10", Deleted: 5}, v.Months[1])
}

// TestNumbersJumpAtARestore, within a month or at its beginning.
func TestNumbersJumpAtARestore(t *testing.T) {
	lost, h := newHistory(t, "ann"), newHistory(t, "ann")
	chain := auditlog.Chain{Records: 1000, Hash: h.heads[3].Hash}
	record := auditlog.AppendRecord(nil, &license.Audit{Action: "cluster.restore"}, &auditlog.Salts{}, &auditlog.Last{})
	h.runs[3] = auditlog.AppendBlock(auditlog.AppendHeader(nil, chain.Head, 3, 0), 3, 1, record)
	for _, files := range [][]string{
		{h.file(oldKey, "2026-09", "2026-10-01", 0, 4, 0)},
		{h.file(oldKey, "2026-08", "2026-09-01", 0, 3, 0), h.file(oldKey, "2026-09", "2026-10-01", 3, 4, 0)},
	} {
		v, heads, err := verify(t, lost.kept(3, "2026-08-30")+lost.kept(4, "2026-08-31"), files...)
		require.NoError(t, err)
		require.Equal(t, []any{[2]int{1, 0}, 1, uint64(1001)}, []any{heads, v.Lost, v.Months[len(files)-1].Last})
	}
}
