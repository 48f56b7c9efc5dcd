package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPast(t *testing.T) {
	var p past
	at := time.Unix(1_800_000_000, 0).UTC()
	n1, n2 := Subject{"node", "n1"}, Subject{"node", "n2"}
	p.observe(map[Subject]string{n1: "alive", n2: "alive"}, at)
	p.observe(map[Subject]string{n1: "alive", n2: "alive"}, at.Add(time.Second))
	p.observe(map[Subject]string{n1: "alive", n2: "dead"}, at.Add(2*time.Second))
	p.observe(map[Subject]string{n1: "alive"}, at.Add(3*time.Second)) // n2 was removed
	require.Equal(t, []Span{
		{n2, "alive", at, at.Add(2 * time.Second)}, {n2, "dead", at.Add(2 * time.Second), at.Add(3 * time.Second)}, {n1, "alive", at, time.Time{}},
	}, p.spans())
	for i := range 3 * maxSpans {
		p.observe(map[Subject]string{n1: fmt.Sprint(i)}, at.Add(time.Duration(i)*time.Minute))
	}
	require.Len(t, p.spans(), 2001)
	require.Equal(t, fmt.Sprint(3*maxSpans-1), p.spans()[maxSpans].State, "what lasts is never forgotten")
}
