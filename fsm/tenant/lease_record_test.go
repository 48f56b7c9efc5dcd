package tenant

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

func TestLeaseWithoutAVersionIsStoredAsBefore(t *testing.T) {
	fields := reflect.TypeFor[leaseRecord]()
	require.Equal(t, "Version", fields.Field(fields.NumField()-1).Name, "encode leaves the last field out")
	plain := &leaseRecord{ID: 7, User: "ann"}
	require.Equal(t, txn.Append(nil, plain, 2), plain.encode(nil, fsm.LatestFormat))

	var read leaseRecord
	plain.Version = "1.2"
	require.NoError(t, txn.Decode(&read, plain.encode(nil, fsm.LatestFormat)))
	require.Equal(t, *plain, read)
}
