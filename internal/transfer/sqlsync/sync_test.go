package sqlsync

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailuresNameTheFirst(t *testing.T) {
	var failed failures
	failed.add("well", nil)
	failed.add("deleted", fmt.Errorf("audit: %w", ErrNoTenant))
	require.NoError(t, failed.err())
	failed.add("a", errors.New("broken"))
	require.EqualError(t, failed.err(), "tenant a: broken")
	failed.add("b", errors.New("also broken"))
	require.EqualError(t, failed.err(), "tenant a: broken (and 1 more tenants)")
}

// There is no database here: touching it would panic.
func TestNothingIsDeletedInDoubt(t *testing.T) {
	s := &Sync{Source: replying(map[string]string{
		"/v1/tenants?limit=100":          `{"items":[{"id":"a","group":1}]}`,
		"/v1/groups/1/tenants?limit=100": `{"staleness_ms":-1}`,
		"/v1/tenants/new":                `{}`,
	})}
	defer s.Close(t.Context())
	require.ErrorContains(t, s.Rebuild(t.Context()), "not up to date")
	require.NoError(t, s.remove(t.Context(), "new"))
	require.ErrorContains(t, s.remove(t.Context(), "other"), "no reply")
}

func TestWhenATenantsRowIsCopied(t *testing.T) {
	now := &tenant{Status: "active", Plan: "pro", Company: "Acme", placed: true}
	for p, want := range map[position]bool{
		{status: "active", plan: "pro", company: "Acme"}:            false,
		{status: "active", plan: "pro", company: "Acme", due: true}: true,
		{plan: "pro", company: "Acme"}:                              true,
		{status: "active", company: "Acme"}:                         true,
		{status: "active", plan: "pro"}:                             true,
	} {
		require.Equal(t, want, p.differs(now), p)
	}
	require.False(t, position{due: true}.differs(&tenant{}), "its group doesn't have it")
}

func TestAGapInTheAuditLogIsTold(t *testing.T) {
	var log strings.Builder
	next := &turn{Sync: &Sync{Logger: slog.New(slog.NewTextHandler(&log, nil))}, tenant: &tenant{ID: "a"}, from: position{records: 7}}
	next.warnOfGap(&page{Items: []byte(`[]`)})
	next.warnOfGap(&page{Items: []byte(`[{"sequence":8}]`)})
	require.Empty(t, log.String())
	next.warnOfGap(&page{Items: []byte(`[{"sequence":9}]`)})
	require.Contains(t, log.String(), "tenant=a records=1\n")
}
