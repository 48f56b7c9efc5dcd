package agent

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const endsTomorrow = `{"grace_ends_at":"2000-01-02T00:00:00Z","license_ends_at":"2000-01-02T00:00:00Z"}`

// allotToTheEnd loads an allotment that lasts as long as its license.
func (s *testSite) allotToTheEnd(id string, life time.Duration) []Allotment {
	held, err := s.load(encode(allotmentFile{
		Tokens:  []string{signToken(serverKey, s.claims(id, 1, life))},
		Notices: map[string]Notice{id: {Shortened: true, LicenseEndsAt: stamp(time.Now().Add(life))}},
	}))
	require.NoError(s.t, err)
	return held
}

func TestASiteTellsOfItsLicensesEnd(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		require.True(t, s.allotToTheEnd("lease-1", 24*time.Hour)[0].Shortened)
		s.crash()
		lease := s.do(201, opCheckout, oneSeat)
		require.Equal(t, endsTomorrow, lease.only(ofLicenses...).String())
		require.Equal(t, endsTomorrow, s.do(200, opHeartbeat, about(lease)).only(ofLicenses...).String())
		s.allot("lease-1", 1, 48*time.Hour) // a refill after a renewal
		require.Nil(t, s.do(200, opHeartbeat, about(lease)).only(ofLicenses...))
	})
}

func TestRelayPassesTheEndOn(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		const ends = `{"grace_ends_at":"2000-01-04T00:00:00Z","license_ends_at":"2000-01-04T00:00:00Z"}`
		lease := relay.do(201, opCheckout, oneSeat)
		require.Nil(t, lease.only(ofLicenses...))
		s.allotToTheEnd("lease-2", 72*time.Hour)
		require.Equal(t, ends, relay.do(200, opHeartbeat, about(lease)).only(ofLicenses...).String())
		second := relay.do(201, opCheckout, oneSeat)
		require.Equal(t, ends, second.only(ofLicenses...).String())

		way.set(0, away)
		for _, l := range []object{lease, second} {
			alone := relay.post(opHeartbeat, about(l))
			require.Equal(t, []string{"true", ends}, []string{alone.header.Get(headerAlone), alone.body.only(ofLicenses...).String()})
		}
	})
}

// After the grace the relay passes the refusal on, promises nothing more, and asks nothing by itself.
func TestRelayAfterTheGrace(t *testing.T) {
	withRelay(t, func(t *testing.T, _ *testSite, way *tap, relay *door) {
		lease := relay.do(201, opCheckout, oneSeat)
		way.set(0, saying(409, `{"code":"license_not_active","detail":"it is revoked"}`))
		require.Equal(t, "it is revoked", relay.do(409, opHeartbeat, about(lease)).text("detail"))
		after(4 * time.Minute)
		require.Len(t, way.seen(), 1)
		way.set(0, away)
		require.Equal(t, "500 internal", relay.post(opHeartbeat, about(lease)).outcome())
	})
}
