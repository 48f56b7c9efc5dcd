package edge

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestOptionsOfLists(t *testing.T) {
	longest := strings.Repeat("c", 100)
	for query, want := range map[string]ListOptions{
		"":                                 {Limit: 50},
		"limit=1&consistency=linearizable": {Limit: 1, Read: shard.ReadOptions{Linearizable: true}},
		"limit=100&cursor=" + longest:      {Limit: 100, Cursor: longest},
	} {
		c := tenantsCall()
		c.HTTP.Request.SetRequestURI("/?" + query)
		got, ok := c.Options()
		require.True(t, ok, query)
		require.Equal(t, want, got, query)
	}
	require.False(t, callAt(time.Now()).May(core.ActManageUsers), "a key manages no people")
}
