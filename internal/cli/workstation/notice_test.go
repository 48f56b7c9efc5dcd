package workstation

import (
	"context"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

const licenseOver = `409 {"code":"license_not_active","detail":"the license is revoked"}`

// seeThrough runs a program of an hour against a script, and returns what the user is told and how it has ended.
func seeThrough(t *testing.T, s *clitest.Scripted, onLost string) (string, error) {
	told := &clitest.LockedBuffer{}
	r, lease := runOfCAM(t, s, told)
	r.onLost, r.program = onLost, pretended{time.Hour, make(chan os.Signal, 1)}
	keep, stop := context.WithCancel(t.Context())
	defer stop()
	lease.KeepAlive(keep)
	r.announce(lease)
	err := r.see(keep, stop, lease)
	return told.String(), err
}

func TestRunTellsOfAnEndOnce(t *testing.T) {
	const (
		beat    = `{"lease_id":"lease-1","expires_at":"2026-01-02T03:09:05Z"`
		soon    = `,"license_ends_at":"2000-01-03T00:00:00Z","grace_ends_at":"2000-01-10T00:00:00Z"}`
		revoked = `,"license_ends_at":"2000-01-01T00:04:00Z","grace_ends_at":"2000-01-02T00:04:00Z"}`
		abrupt  = `,"license_ends_at":"2000-01-03T00:00:00Z","grace_ends_at":"2000-01-03T00:00:00Z"}`
		warning = "cloudlicenses: the license of cam ends at 2000-01-03T00:00:00Z; its grace period lasts until 2000-01-10T00:00:00Z\n"
	)
	for _, c := range []struct {
		grant string
		beats []string
		want  string
	}{
		{"}", []string{beat + "}"}, ""},
		{soon, []string{beat + soon}, warning},
		{"}", []string{beat + "}", beat + soon}, warning},
		{soon, []string{beat + "}"}, warning},
		{abrupt, []string{beat + abrupt}, "cloudlicenses: the license of cam ends at 2000-01-03T00:00:00Z; it has no grace period\n"},
		{soon, []string{beat + soon, beat + soon, beat + soon, beat + revoked},
			warning + "cloudlicenses: the license of cam ended at 2000-01-01T00:04:00Z; its grace period lasts until 2000-01-02T00:04:00Z\n"},
		{`,"overage_count":2}`, []string{beat + "}"}, "cloudlicenses: lease-1 takes 2 seats of cam as overage, which can cost extra; --no-overage declines it\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			grant := strings.TrimSuffix(granted(1), "}") + c.grant
			told, err := seeThrough(t, clitest.NewScripted(clitest.Script{clitest.Checkouts: {grant}, clitest.Heartbeats: c.beats, clitest.Returns: {clitest.Receipt}}), lostWarn)
			require.NoError(t, err)
			require.Equal(t, c.want, told)
		})
	}
}

// TestRunAfterTheGrace: the lease is lost when it expires, the user hears why at once, and the server is left alone.
func TestRunAfterTheGrace(t *testing.T) {
	const lost = `^cloudlicenses: lease-1 is not extended, and expires at .*: .*the license is revoked.*\n` +
		`cloudlicenses: lease-1 is lost: .*the license is revoked \(license_not_active.*\n`
	for onLost, want := range map[string]struct {
		told  string
		ended error
		after time.Duration
	}{
		lostWarn: {lost + `cloudlicenses: the program runs without a license: .*the license is revoked.*\n$`, nil, time.Hour},
		lostStop: {lost + "$", cmdutil.StoppedError{Signal: syscall.SIGTERM}, 5 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), licenseOver}, clitest.Heartbeats: {licenseOver}})
			told, err := seeThrough(t, s, onLost)
			require.Equal(t, want.ended, err)
			require.Regexp(t, want.told, told)
			require.Equal(t, want.after, time.Since(s.Began))
			require.LessOrEqual(t, len(s.Changed()), 15)
		})
	}
}
