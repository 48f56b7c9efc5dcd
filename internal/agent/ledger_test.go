package agent

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

func TestSiteSurvivesACrash(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		require.EqualValues(t, 0o700, modeOf(t, s.dir))
		require.EqualValues(t, 0o600, modeOf(t, filepath.Join(s.dir, "site.db")))
		_, err := OpenSite(SiteOptions{Dir: s.dir})
		require.EqualError(t, err, "another agent uses "+s.dir)
		fingerprint := s.Fingerprint()
		s.crash()
		require.Equal(t, fingerprint, s.Fingerprint())
		require.NotEqual(t, sitefile.Fingerprint(publicOf(serverKey)), fingerprint, "the seed is not all zeros")

		s.allot("lease-1", 2, time.Hour)
		lease, returned := s.post(opCheckout, oneSeat, headerIdempotency, "k").body, s.do(201, opCheckout, oneSeat)
		s.do(200, opReturn, about(returned))
		after(4 * time.Minute)
		s.crash()
		require.Equal(t, lease, s.post(opCheckout, oneSeat, headerIdempotency, "k").body)
		after(5 * time.Minute)
		s.do(200, opHeartbeat, about(lease))
		s.do(410, opHeartbeat, about(returned))

		after(10*time.Minute + sweepEvery)
		s.crash()
		require.Equal(t, "410 lease_expired", s.post(opHeartbeat, about(lease)).outcome())
		s.do(404, opHeartbeat, about(returned))
	})
}

func TestSiteRemembersTheTime(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		const says = `ERROR msg="nothing is granted until the clock is right" latest_time_seen=`
		require.Empty(t, s.journal.news())
		// remembered starts the site with a clock that is far behind, and returns the latest time that it knows.
		remembered := func(restart func()) []string {
			s.journal.news()
			s.offset.Store(int64(-24 * time.Hour))
			restart()
			return s.journal.news()
		}
		after(15 * time.Second)
		require.Equal(t, []string{says + "2000-01-01T00:00:11.000Z"}, remembered(s.crash))
		after(3 * time.Second)
		require.Equal(t, []string{says + "2000-01-01T00:00:14.000Z"}, remembered(func() { s.close(); s.open(t) }))

		// The server's clock counts too.
		c := s.claims("lease-1", 1, 3*time.Hour)
		c.IssuedAt += 7200
		require.NoError(t, s.loadToken(signToken(serverKey, c)))
		require.Equal(t, []string{says + "2000-01-01T02:00:18.000Z"}, remembered(s.crash))
	})
}

func TestSiteRefusesALedgerThatItCannotRead(t *testing.T) {
	for _, c := range []struct {
		kind  string
		value any
		says  string
	}{
		{"newer", 1, `has a record "newer/" of a later release`},
		{recordLease, "text", `record "lease/": json`},
		{recordKey, []byte("short"), "the agent's key is damaged"},
		{recordAllotment, Allotment{}, "the agent's key is damaged"},
	} {
		dir := t.TempDir()
		l, err := openLedger(dir)
		require.NoError(t, err)
		l.put(c.kind, "", c.value)
		require.NoError(t, l.commit())
		require.Empty(t, l.changed)
		require.NoError(t, l.db.Close())
		for range 2 { // the first attempt leaves no lock
			_, err = OpenSite(SiteOptions{Dir: dir, Log: quiet, Now: time.Now})
			require.ErrorContains(t, err, c.says)
		}
	}
}

func TestLedgerWritesNothingAfterAFailure(t *testing.T) {
	l, err := openLedger(t.TempDir())
	require.NoError(t, err)
	defer l.db.Close()
	l.put(recordLease, string(make([]byte, 1<<16)), 1) // too long for a key
	for _, id := range []string{"a", "b", "c"} {
		l.put(recordLease, id, 1)
	}
	require.Error(t, l.commit())
	require.Error(t, l.commit())
	l.put(recordLease, "d", 1)
	require.Error(t, l.commit())
	require.NoError(t, l.load(func(string, string) any { return nil }), "there is no record")
}
