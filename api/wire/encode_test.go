package wire

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzEncodeString: what is appended is JSON and means the same text.
func FuzzEncodeString(f *testing.F) {
	for _, seed := range []string{"", "plain", `"\`, "a\x00\x1f\u2028", "\xff<&>", "é😀"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		var got string
		require.NoError(t, json.Unmarshal(AppendString(nil, s), &got))
		require.Equal(t, string([]rune(s)), got)
	})
}

func TestTimesHaveMillisecondsIfAny(t *testing.T) {
	for millis, want := range map[int64]string{
		0: `"1970-01-01T00:00:00Z"`, 1: `"1970-01-01T00:00:00.001Z"`, 1987: `"1970-01-01T00:00:01.987Z"`, -1: `"1969-12-31T23:59:59.999Z"`,
	} {
		require.Equal(t, want, string(AppendTime(nil, millis)))
	}
	require.Equal(t, `"a \u003cb>\u0026\"\\\n\t\u001f`+"\x7fä\ufffd\ufffdz\"", string(AppendString(nil, "a <b>&\"\\\n\t\x1f\x7fä\x80\ufffdz")))
}
