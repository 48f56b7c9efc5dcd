package cluster

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestControlMessagesAreJSONUntilFormat3(t *testing.T) {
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
	for format, isJSON := range map[uint8]bool{1: true, 2: true, 3: false, 4: false} {
		b, err := marshalControl(format, &sent)
		require.NoError(t, err)
		require.Equal(t, isJSON, json.Valid(b), format)
		var got message
		require.NoError(t, Unmarshal(b, &got))
		got.Past[0].From = got.Past[0].From.UTC()
		require.Equal(t, sent, got, format)
		require.Error(t, Unmarshal(b[:len(b)-1], &got))

		none := []Span{{}}
		require.NoError(t, Unmarshal(failureless(marshalControl(format, []Span(nil))), &none))
		require.Empty(t, none)
	}
	require.Error(t, Unmarshal(nil, new(message)))
}

func TestControlMessagesOfALaterReleaseAreRead(t *testing.T) {
	var got Subject
	require.NoError(t, Unmarshal(failureless(marshalControl(3, map[string]any{"what": "node", "later": []int{1}, "of": "n1"})), &got))
	require.Equal(t, Subject{"node", "n1"}, got)
}
