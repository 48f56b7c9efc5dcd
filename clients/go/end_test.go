package licenseclient

import (
	"testing"
	"time"
)

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestLicenseEnd(t *testing.T) {
	const lease = `"lease_id":"lease-1","issued_at":"2000-01-01T00:00:00Z","expires_at":"2000-01-01T00:01:00Z","heartbeat_seconds":20`
	const ends = `,"license_ends_at":"2000-01-03T00:00:00Z","grace_ends_at":"2000-01-10T00:00:00Z"`
	const parts = `,"parts":[{"license_id":"a","count":2,"overage_count":0},{"license_id":"b","count":3,"overage_count":1}]`
	day := func(n int) time.Time { return time.Date(2000, time.January, n, 0, 0, 0, 0, time.UTC) }
	wantParts := []LeasePart{{"a", 2, 0}, {"b", 3, 1}}

	onStage(t, "changes", func(t *testing.T, s *stage) {
		s.script(cue{status: 201, body: "{" + lease + ends + parts + "}"})
		l := mustCheckout(t, s.Client, annsCAD)
		wantEqual(t, l.Parts, wantParts)
		end, changed := l.LicenseEnd()
		wantEqual(t, end, LicenseEnd{At: day(3), GraceEndsAt: day(10)})
		for _, c := range []struct {
			says    string
			want    LicenseEnd
			changes bool
		}{
			{ends, end, false},
			{`,"license_ends_at":"2000-01-01T00:00:00Z","grace_ends_at":"2000-01-02T00:00:00Z"`, LicenseEnd{day(1), day(2)}, true},
			{"", LicenseEnd{}, true},
		} {
			s.script(cue{status: 200, body: "{" + lease + c.says + "}"})
			wantError(t, l.Heartbeat(t.Context()), nil)
			wantEqual(t, isClosed(changed), c.changes)
			end, changed = l.LicenseEnd()
			wantEqual(t, end, c.want)
		}
	})
	onStage(t, "in a batch", func(t *testing.T, s *stage) {
		const beat = `{"status":200,` + lease + ends + `,"shortened":true`
		s.script(results(beat+"}", beat+parts+"}"))
		got, err := s.Batch(t.Context(), []Operation{HeartbeatOp("lease-1", false), HeartbeatOp("lease-1", false)})
		wantError(t, err, nil)
		want := Beat{LeaseID: "lease-1", ExpiresAt: day(1).Add(time.Minute), LicenseEndsAt: day(3), GraceEndsAt: day(10), Shortened: true}
		wantEqual(t, *got[0].Beat, want)
		want.Parts = &wantParts
		wantEqual(t, *got[1].Beat, want)
	})
}

// After its license's grace period a lease lasts until it expires, whatever Options.Grace says.
func TestKeepAliveAfterTheLicense(t *testing.T) {
	over, withGrace := refused(409, ErrLicenseNotActive), func(o *Options) { o.Grace = time.Hour }
	onStage(t, "lost", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		s.script(over)
		lease.KeepAlive(t.Context())
		<-lease.Lost()
		wantEqual(t, s.elapsed(), time.Minute)
		wantError(t, lease.Err(), ErrLeaseLapsed)
		wantError(t, lease.Err(), ErrLicenseNotActive)
		if n := len(s.requests()); n < 8 || n > 13 {
			t.Errorf("%d heartbeats, want one every 4 to 5 s", n)
		}
	}, withGrace)
	onStage(t, "renewed in time", func(t *testing.T, s *stage) {
		lease := s.lease(annsCAD)
		s.script(over, over, extended(time.Now().Add(2*time.Minute), ""), away)
		lease.KeepAlive(t.Context())
		<-lease.Lost()
		wantBetween(t, s.elapsed(), time.Hour+time.Minute, time.Hour+2*time.Minute)
	}, withGrace)
}
