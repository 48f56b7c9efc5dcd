package fsm_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestHeaderBytes pins the wire format, which must never change.
func TestHeaderBytes(t *testing.T) {
	h := fsm.Header{Op: 9, Format: 1, Epoch: 0x01020304, Tenant: "acme"}
	require.Equal(t, []byte{9, 1, 1, 2, 3, 4, 4, 'a', 'c', 'm', 'e'}, h.Append(nil))
	require.Equal(t, []byte{'x', 1, 1, 0, 0, 0, 0, 0}, fsm.Header{Op: 1, Format: 1}.Append([]byte("x")))
}

func TestSplitHeader(t *testing.T) {
	b := append(fsm.Header{Op: 9, Format: 2, Epoch: 7, Tenant: "acme"}.Append(nil), "payload"...)
	h, tenant, payload, err := fsm.SplitHeader(b)
	require.NoError(t, err)
	require.Equal(t, fsm.Header{Op: 9, Format: 2, Epoch: 7}, h)
	require.Equal(t, "acme", string(tenant))
	require.Equal(t, "payload", string(payload))
	require.Equal(t, fsm.Format(2), fsm.FormatOf(b))
	h, tenant, payload, err = fsm.SplitHeader(fsm.Header{Op: 9}.Append(nil))
	require.NoError(t, err, "neither tenant nor payload")
	require.Equal(t, fsm.Header{Op: 9}, h)
	require.Empty(t, string(tenant)+string(payload))
	for n := range len(b) - len("payload") {
		_, _, _, err := fsm.SplitHeader(b[:n])
		require.ErrorIs(t, err, fsm.ErrHeader, "cut to %d bytes", n)
	}
}

// FuzzHeader checks that a split header and payload can be reassembled byte for byte.
func FuzzHeader(f *testing.F) {
	f.Add([]byte{})
	f.Add(fsm.Header{Op: 1, Format: 1, Tenant: "acme"}.Append(nil))
	f.Add([]byte{1, 1, 0, 0, 0, 1, 255, 'a'})
	f.Add(append(fsm.Header{Tenant: core.TenantID(strings.Repeat("a", 255))}.Append(nil), 1, 2, 3))
	f.Fuzz(func(t *testing.T, b []byte) {
		h, tenant, payload, err := fsm.SplitHeader(b)
		if err != nil {
			return
		}
		h.Tenant = core.TenantID(tenant)
		require.True(t, bytes.Equal(b, append(h.Append(nil), payload...)))
	})
}
