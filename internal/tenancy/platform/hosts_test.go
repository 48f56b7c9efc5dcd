package platform

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestUnknownHostIsConfirmed checks that the leader is asked about a host that the
// replica does not know, and then not again for a while, whoever asks.
func TestUnknownHostIsConfirmed(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	lead := c.Leader(shard.DirectoryGroup)
	s := c.Shards[(lead+1)%3]
	_, _, err := CreateVendor(t.Context(), s, CreateVendorRequest{ID: "vector-de", Name: "Vector GmbH", LicensePrefix: "vector"})
	require.NoError(t, err)
	whiteLabel(c, "vector-de", "licenses.vector.com")

	// as if from a lagging replica
	hosts := NewHosts(s)
	hosts.now.Store(&hostList{until: time.Now().Add(time.Hour)})
	vendor, ok := hosts.Vendor(t.Context(), "licenses.vector.com")
	require.True(t, ok)
	require.Equal(t, core.VendorID("vector-de"), vendor)

	asked := c.Asked[lead][shard.DirectoryGroup].Load()
	for range 100 {
		_, ok = hosts.Vendor(t.Context(), "strange.example")
		require.False(t, ok)
	}
	require.LessOrEqual(t, c.Asked[lead][shard.DirectoryGroup].Load()-asked, int64(3))

	whiteLabel(c, "vector-de", "strange.example")
	require.Eventually(t, func() bool {
		vendor, ok = hosts.Vendor(t.Context(), "strange.example")
		_, former := hosts.Vendor(t.Context(), "licenses.vector.com")
		return ok && vendor == "vector-de" && !former
	}, 20*time.Second, 10*time.Millisecond, "a list is used for a second")
}

// whiteLabel gives a vendor a verified host.
func whiteLabel(c *shardtest.Trio, vendor core.VendorID, host string) {
	c.T.Helper()
	ctx, s := c.T.Context(), c.Shards[0]
	_, _, err := shard.DoDirectory(ctx, s, directory.OpVendorSet, &directory.SetVendor{ID: vendor, Set: directory.VendorHost, Settings: directory.VendorSettings{Host: host}})
	require.NoError(c.T, err)
	_, _, err = shard.DoDirectory(ctx, s, directory.OpVendorHost, &directory.VerifyVendorHost{ID: vendor, Host: host})
	require.NoError(c.T, err)
}

// TestHostsCostOneReadASecond checks how often the directory is asked, however many names are.
func TestHostsCostOneReadASecond(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var reads []bool // whether the leader was asked
	shardtest.DirectoryQuery(s, directory.QueryVendorHosts, func(*fsm.Nothing) directory.VendorHosts {
		reads = append(reads, s.AtLeader)
		return directory.VendorHosts{Items: []directory.WhiteLabel{{Host: "other", VendorID: "rival"}, {Host: "known", VendorID: "vector"}, {Host: "third", VendorID: "third"}}}
	})
	synctest.Test(t, func(t *testing.T) {
		hosts := NewHosts(s.Shard)
		ask := func(names ...string) []bool {
			reads = nil
			for _, name := range names {
				vendor, ok := hosts.Vendor(t.Context(), name)
				require.Equal(t, [2]bool{name == "known", name == "known"}, [2]bool{ok, vendor == "vector"})
			}
			return reads
		}
		require.Equal(t, []bool{false}, ask("known", "known"))
		require.Equal(t, []bool{true}, ask("a", "b", "known"))
		time.Sleep(time.Second)
		require.Empty(t, ask("c", "known"))
		time.Sleep(time.Millisecond)
		hosts.reading.Lock()
		require.Empty(t, ask("known"), "another request is reading")
		hosts.reading.Unlock()
		require.Equal(t, []bool{false}, ask("known"))
		hosts.Forget()
		require.Equal(t, []bool{false, true}, ask("d"))
		hosts.read(t.Context(), true)
		hosts.read(t.Context(), false)
		require.Len(t, reads, 2, "requests that waited for that read share it")

		time.Sleep(2 * time.Second)
		s.Leaderless(shard.DirectoryGroup)
		begun := time.Now()
		require.Equal(t, []bool{false}, ask("e", "known", "f"), "known hosts outlive a read that fails")
		require.InDelta(t, time.Second, time.Since(begun), float64(100*time.Millisecond), "the leader is waited for once")

		time.Sleep(2 * time.Second)
		s.Before = func(cluster.GroupID, bool) error { hosts.Forget(); return nil }
		require.Equal(t, []bool{false}, ask("known"))
		require.Nil(t, hosts.now.Load(), "a list that was read during a change is not kept")
	})
	_, known := NewHosts(shardtest.NewScript(t).Shard).Vendor(t.Context(), "known")
	require.False(t, known, "before the node has joined")
}
