package auditlog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

const noon = 1_800_000_000_000

func sampleRecords() []license.Audit {
	return []license.Audit{
		{
			Action: "checkout", Result: "success", KeyID: "key-1", LicenseID: "lic-1", ProductID: "cad", LeaseID: 1 << 63, User: "anna", Hostname: "ws-anna",
			Address: "10.0.0.1", Fingerprint: "f", LibVersion: "go/1", Count: 2, OverageCount: -1, Binary: "b",
		},
		{Action: "user.disable", Result: "success", User: "anna", Actor: "ben", Address: "10.0.0.2", AtMillis: noon - 1},
		{Action: "license.amend", Price: &license.PriceChange{Currency: "EUR"}, User: strings.Repeat("ü", 40_000)},
		{},
	}
}

// runOf returns a run with a block for each record, and its head.
func runOf(t *testing.T, records []license.Audit) ([]byte, Head) {
	var chain Chain
	value, salts := AppendHeader(nil, Head{}, noon, 0), Salts{1}
	for i := range records {
		encoded := AppendRecord(nil, &records[i], &salts, &Last{})
		require.NoError(t, chain.Add(noon, 1, encoded, false))
		value = AppendBlock(value, noon, 1, encoded)
	}
	return value, chain.Head
}

func follow(value []byte) (records []license.Audit, head Head, err error) {
	run, err := ParseRun(value)
	var chain Chain
	if err == nil {
		err = chain.Follow(&run, func(b *Block) {
			_ = b.Each(func(a *license.Audit) bool { records = append(records, *a); return true })
		})
	}
	return records, chain.Head, err
}

func TestRecordsAreReadAsWritten(t *testing.T) {
	want := sampleRecords()
	value, head := runOf(t, want)
	for i := range want {
		if want[i].Sequence = uint64(i + 1); want[i].AtMillis == 0 {
			want[i].AtMillis = noon
		}
	}
	records, again, err := follow(value)
	require.NoError(t, err)
	require.Equal(t, want, records)
	require.Equal(t, head, again)
	require.Equal(t, "e2dd62105174948a893229622063390f2629e319a2f569d42eb09507b2ddbd34", hex.EncodeToString(head.Hash[:]), "published heads stay valid")
}

func TestEveryByteCounts(t *testing.T) {
	value, head := runOf(t, sampleRecords()[:2])
	for i := range value {
		changed := slices.Clone(value)
		changed[i] ^= 1
		for _, damaged := range [][]byte{changed, value[:i]} {
			_, other, err := follow(damaged)
			require.True(t, err != nil || other != head, "byte %d", i)
		}
	}
}

// erased returns a run with digests in place of the personal parts that have a name.
func erased(t *testing.T, value []byte, name string) []byte {
	run, err := ParseRun(value)
	require.NoError(t, err)
	out := slices.Clone(value[:HeaderSize])
	for b, err := range run.Blocks() {
		require.NoError(t, err)
		var records []byte
		for in := (reader{rest: b.records}); len(in.rest) > 0; {
			part := in.part()
			if sum := sha256.Sum256(part); bytes.Contains(part, []byte(name)) {
				part = append([]byte{digestMark}, sum[:]...)
			}
			records = sized(append(append(records, 0, 0), part...), len(records))
		}
		out = AppendBlock(out, b.Millis, uint32(b.Count), records)
	}
	return out
}

func TestOnePersonCanBeErased(t *testing.T) {
	value, head := runOf(t, sampleRecords()[:2])
	value = erased(t, value, "anna")
	require.NotContains(t, string(value), "10.0.0.1")
	records, after, err := follow(value)
	require.NoError(t, err)
	require.Equal(t, head, after)
	want := sampleRecords()[:2]
	want[0].Sequence, want[0].AtMillis, want[0].User, want[0].Hostname, want[0].Address, want[0].Fingerprint = 1, noon, "", "", "", ""
	want[1].Sequence, want[1].User = 2, ""
	require.Equal(t, want, records)
}

func TestSubjectThatRepeatsIsErasedWithTheFirst(t *testing.T) {
	var block []byte
	var last Last
	var salts Salts
	for _, user := range []string{"anna", "anna", "ben", "ben", "anna"} {
		block = AppendRecord(block, &license.Audit{User: user}, &salts, &last)
	}
	require.Equal(t, 2, bytes.Count(block, []byte("anna")))
	value := AppendBlock(AppendHeader(nil, Head{}, noon, 0), noon, 5, block)
	_, head, err := follow(value)
	require.NoError(t, err)
	records, after, err := follow(erased(t, value, "anna"))
	require.NoError(t, err)
	require.Equal(t, head, after)
	for i, user := range []string{"", "", "ben", "ben", ""} {
		require.Equal(t, user, records[i].User)
	}
}

func TestSaltsDependOnWhatWasStirredIn(t *testing.T) {
	seen := map[string]bool{}
	for _, entropy := range []string{"", "a", strings.Repeat("x", 16) + "a", "0123456789abcdefg"} {
		var salts Salts
		salts.Stir([]byte(entropy))
		for range 2 {
			seen[string(salts.appendNext(nil))] = true
		}
	}
	require.Len(t, seen, 8)
}

func TestTextsThatRepeatAreWrittenOnce(t *testing.T) {
	var block []byte
	var last Last
	var want []license.Audit
	for _, i := range []int{0, 0, 1, 2, 2, 3, 3, 0, 0} {
		a := sampleRecords()[i]
		block = AppendRecord(block, &a, &Salts{}, &last)
		a.Sequence, a.AtMillis = uint64(len(want)+1), cmp.Or(a.AtMillis, noon)
		want = append(want, a)
	}
	require.Equal(t, 2, bytes.Count(block, []byte("key-1")))
	records, _, err := follow(AppendBlock(AppendHeader(nil, Head{}, noon, 0), noon, uint32(len(want)), block))
	require.NoError(t, err)
	require.Equal(t, want, records)
}

// Replicas must agree on salts, whichever Go has built them.
func TestSaltsOfAStream(t *testing.T) {
	var state Salts
	seen := map[string]bool{}
	var salt []byte
	for range 2 {
		block := Stream{Of: &state}
		for range 500 {
			salt = block.appendNext(nil)
			require.True(t, len(salt) == saltSize && salt[0] != digestMark && !seen[string(salt)] && !bytes.Contains(state[:], salt[1:8]))
			seen[string(salt)] = true
		}
	}
	require.Equal(t, "4c7681e8d8e1c76e10b6f3b2", hex.EncodeToString(salt))
}
