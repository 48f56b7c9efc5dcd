package directory

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
)

// keptRecords is a sink that keeps what is set.
type keptRecords struct {
	discard
	values map[string][]byte
}

func (k keptRecords) Set(key, value []byte) { k.values[string(key)] = value }

func TestRenameRegion(t *testing.T) {
	disk := keptRecords{values: map[string][]byte{}}
	s := newState(disk)
	rename := func(from, to string) string { return outcome(s.renameRegion(&RenameRegion{From: from, To: to})) }
	require.Equal(t, "not_found", rename("eu", "west"))
	peopled(s)
	s.cluster.Groups[0].Nodes = []string{"replaced"}
	s.createTenant(&CreateTenant{ID: "ford", Region: "us", Plan: "free"})
	require.Empty(t, outcome(s.register(&Register{ID: "globex", Company: "G", Domain: "globex.example", Region: "eu", Plan: "free", Groups: []uint32{1}})))

	require.Equal(t, `already_exists regions_have_groups "eu" "us"`, rename("eu", "us"))
	require.Empty(t, rename("eu", "eu"))
	for range 2 {
		require.Empty(t, rename("eu", "west"))
	}
	require.Equal(t, []string{"west", "west", "west", "west", "us", "us"}, []string{
		s.cluster.Groups[1].Region, s.tenants["mercedes"].Region, s.vendors["vector-de"].Region, s.registrations.byID["globex"].Region,
		s.cluster.Groups[2].Region, s.tenants["ford"].Region,
	})
	require.Equal(t, `already_exists region_name_taken "eu" "west"`, rename("us", "eu"))

	s.admitNode(&AdmitNode{ID: "replaced"})
	s.admitNode(&AdmitNode{ID: "new"})
	s.records(func(key []byte, record msgp.Marshaler) {
		if key[0] != kindMeta {
			require.Equal(t, s.encoded(record), disk.values[string(key)], "%q", key)
		}
	})
	require.Empty(t, rename("west", "north"))
	for node, want := range map[string]string{"away": "north", "replaced": "north", "new": "eu"} {
		require.Equal(t, want, s.cluster.RegionOf(node, "eu"), node)
	}
	require.Empty(t, rename("north", "eu"))
	for _, name := range []string{"eu", "west", "north"} {
		require.Equal(t, "eu", s.cluster.RegionOf("away", name))
	}
	s.succeed(&SucceedCluster{From: "c-1", ClusterID: "c-2", Groups: s.cluster.Groups})
	require.Equal(t, "west", s.cluster.RegionOf("away", "west"), "a restored cluster has new nodes")
}
