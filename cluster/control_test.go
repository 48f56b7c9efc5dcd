package cluster

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestControlMessagesAreReadInBothEncodings(t *testing.T) {
	type message struct {
		Status []ownStatus
		Past   []Span
	}
	sent := message{
		Status: []ownStatus{{}, {
			Group: 2, Role: "leader", Leader: "n1", Term: 3, Commit: 1 << 63, Applied: 5, Reached: 6, Servers: map[string]bool{"n1": true, "n2": false},
			Differs: []string{"n3"}, Behind: true, Halt: &Halt{Entry: 7, Reason: "why"}, Waiting: true, Marks: map[uint64]mark{7: "m"},
		}},
		Past: []Span{{Subject: Subject{"node", "n1"}, State: "alive", From: time.Unix(1_800_000_000, 5).UTC()}},
	}
	for format, marshal := range map[string]func(any) ([]byte, error){"JSON": json.Marshal, "MessagePack": Marshal} {
		b := failureless(marshal(&sent))
		require.Equal(t, format == "JSON", json.Valid(b))
		var got message
		require.NoError(t, Unmarshal(b, &got))
		got.Past[0].From = got.Past[0].From.UTC()
		require.Equal(t, sent, got, format)
		require.Error(t, Unmarshal(b[:len(b)-1], &got))

		none := []Span{{}}
		require.NoError(t, Unmarshal(failureless(marshal([]Span(nil))), &none))
		require.Empty(t, none)
	}
	require.Error(t, Unmarshal(nil, new(message)))
}

func TestControlMessagesOfALaterReleaseAreRead(t *testing.T) {
	var got Subject
	require.NoError(t, Unmarshal(failureless(Marshal(map[string]any{"what": "node", "later": []int{1}, "of": "n1"})), &got))
	require.Equal(t, Subject{"node", "n1"}, got)
}
