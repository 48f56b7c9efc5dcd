package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSameHostname(t *testing.T) {
	for _, c := range []struct {
		name, allowed string
		same          bool
	}{
		{"WS-042.Falke.Example", "ws-042.falke.example", true},
		{"ws-042.falke.example.", "ws-042.falke.example", true},
		{"ws-042.falke.example", "ws-042.falke.example.", true},
		{"MÜLLER-PC", "Müller-PC", true},
		{"Anna's MacBook", "anna's macbook", true},
		{"РАБОЧАЯ", "рабочая", true},
		{"株-1", "株-1", true},
		{"AZ", "az", true},
		{"\u052e", "\u052f", true},
		{"\u0531", "\u0561", false}, // Armenian comes after the last letter whose case is ignored
		{"@", "`", false},
		{"[", "{", false},
		{"ws\ufffd", "ws", false},
		{"ws-04", "ws-042", false},
		{"ws-042", "ws-04", false},
		{"ws-042..", "ws-042", false},
		{"", "ws-042", false},
		{"\u212a", "k", false},
		{"\u0130", "i", false},
		{"MULLER-PC", "müller-pc", false},
	} {
		require.Equal(t, c.same, SameHostname(c.name, LowerHostname(c.allowed)), "%s, %s", c.name, c.allowed)
	}
	require.Equal(t, "jörg.müller \u212a", LowerName("JÖRG.Müller \u212a"))
}
