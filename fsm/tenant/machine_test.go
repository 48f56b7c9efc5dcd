package tenant_test

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestCommandThatMakesNoSenseEndsTheMachine: replicas that went on without it would differ.
func TestCommandThatMakesNoSenseEndsTheMachine(t *testing.T) {
	tick, found := encode(license.OpTick.Op, "", 0, &license.Tick{}), encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1})
	for says, command := range map[string][]byte{
		"(empty)":                   {},
		"(op 255): unknown command": encode(255, "", 0, nil),
		"(Tick): the header":        encode(license.OpTick.Op, "acme", 1, &license.Tick{}),
		"(PutTenant): the header":   encode(license.OpTenant.Op, "", 0, &license.PutTenant{}),
		"(Tick): bytes left":        slices.Concat(tick, []byte{0}),
		"(PutTenant): bytes left":   slices.Concat(found, []byte{0}),
		"(Logout): bytes left":      append(encode(license.OpLogout.Op, "acme", 1, &license.Logout{}), 0),
	} {
		m, err := tenant.Open(tenant.Config{Dir: "data", FS: vfs.NewMem(), Store: fastStore(), Group: 1, Sealer: testSealer{}})
		require.NoError(t, err)
		_, err = m.Apply(1, epochStart, [][]byte{found, command}, false)
		require.ErrorContains(t, err, "entry 1, command 1 "+says)
		_, later := m.Apply(2, epochStart, [][]byte{tick}, false)
		require.Equal(t, err, later)
		_, later = m.Snapshot()
		require.Equal(t, err, later)
		require.Zero(t, m.AppliedIndex())
		_ = m.Close() // it may tell of the failure again
	}
}

func TestEntryIsAppliedOnce(t *testing.T) {
	d := newDesk(t, "acme")
	_, err := d.m.Apply(d.index, d.now, nil, false)
	require.ErrorContains(t, err, "has applied 2 already")
}

func TestFormatRisesWithTheLog(t *testing.T) {
	d := firstFormatDesk(t)
	require.EqualValues(t, fsm.FirstFormat, d.m.Format())
	d.apply(encode(license.OpTick.Op, "", 0, &license.Tick{}))
	d.pass(second) // in the first format
	require.EqualValues(t, fsm.LatestFormat, d.m.Format())
}

func TestQueriesThatCannotBeAnswered(t *testing.T) {
	d := newDesk(t, "acme")
	for _, query := range [][]byte{
		nil, encode(255, "acme", 1, nil), encode(license.QueryKeys.Op, "acme", 1, nil),
		encodeIn(fsm.LatestFormat+1, license.QueryHash.Op, "", 0, nil),
	} {
		_, err := d.m.Query(query)
		require.ErrorContains(t, err, "undecodable query")
	}
	require.NoError(t, d.m.Close())
	for op, body := range map[fsm.Op]msgp.Marshaler{
		license.QueryLogLengths.Op: &license.ListLogLengths{}, license.QueryUse.Op: &license.SumUse{}, license.QueryDelivery.Op: &license.GetDelivery{},
		license.QueryDue.Op: &license.ListDue{Lane: license.LaneMail}, license.QueryDeadMails.Op: &license.ListDeadMails{}, license.QueryOutboxState.Op: nil,
		license.QueryConcerns.Op: &license.ListConcerns{}, license.QueryDataKeys.Op: &license.ListDataKeys{},
	} {
		_, err := d.m.Query(encode(op, "", 0, body))
		require.ErrorIs(t, err, fsm.ErrClosed, op)
	}
	require.Empty(t, inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{}).Logs)
	require.Equal(t, core.NotFound, inquire(d.of(""), license.QueryPage, &license.GetPage{Attempt: license.Attempt{TenantID: "acme", Epoch: 2}, Number: 1}).Code)
}

// TestCommandsOfAnotherEpochDoNothing, and say so.
func TestCommandsOfAnotherEpochDoNothing(t *testing.T) {
	d := newDesk(t, "acme")
	before := hashOf(t, d.m).Hash
	byName := []fsm.Op{license.OpTenant.Op, license.OpRemoveTenant.Op, license.OpPutSignUp.Op, license.OpTrySignUp.Op}
	for _, s := range samples() {
		if s.ofTenant && !slices.Contains(byName, s.op) {
			require.Equal(t, core.StalePlacement, codeOf(t, d.apply(encode(s.op, "acme", 2, s.body))[0]), s.name)
		}
	}
	require.Equal(t, before, hashOf(t, d.m).Hash)
}
