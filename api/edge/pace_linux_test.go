package edge

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestANodeSaysThatItIsShortOfProcessorTime takes connections from a real queue, on a virtual clock. Each has waited
// for longer than the one before it took, so the queue never runs empty.
func TestANodeSaysThatItIsShortOfProcessorTime(t *testing.T) {
	const each, perMinute = 200 * time.Millisecond, 300
	s := tenantsCall().server
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	for range 2 * perMinute {
		conn, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		defer conn.Close()
	}
	time.Sleep(2 * each) // the system's clock times their wait
	requireShort := func(t *testing.T, want int) {
		require.Len(t, s.PaceNotes(), want)
		families, err := s.cfg.Metrics.Gather()
		require.NoError(t, err)
		values := map[string]float64{}
		for _, family := range families {
			values[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue()
		}
		require.InDelta(t, want, values["cloudlicenses_http_short_of_cpu"], 0)
	}
	synctest.Test(t, func(t *testing.T) {
		paced := s.Paced(ln, func(int) {})
		serve := func(n int) {
			for range n {
				conn, err := paced.Accept()
				require.NoError(t, err)
				require.NoError(t, conn.Close())
				time.Sleep(each)
			}
		}
		serve(perMinute / 2)
		requireShort(t, 0)
		serve(perMinute)
		requireShort(t, 1)
		time.Sleep(time.Minute)
		requireShort(t, 0)
	})
}
