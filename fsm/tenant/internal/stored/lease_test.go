package stored

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

func TestLeaseWithoutAVersionIsStoredAsBefore(t *testing.T) {
	fields := reflect.TypeFor[Lease]()
	require.Equal(t, "Version", fields.Field(fields.NumField()-1).Name, "encode leaves the last field out")
	plain := &Lease{ID: 7, User: "ann"}
	require.Equal(t, txn.Append(nil, plain, 2), plain.Encode(nil, fsm.LatestFormat))

	var read Lease
	plain.Version = "1.2"
	require.NoError(t, txn.Decode(&read, plain.Encode(nil, fsm.LatestFormat)))
	require.Equal(t, *plain, read)
}
