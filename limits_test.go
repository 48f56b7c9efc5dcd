package cloudlicenses_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// constants returns the names of a file's constants in lower case, except for those derived
// from another package's.
func constants(t *testing.T, path string) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, d := range file.Decls {
		group, ok := d.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, spec := range group.Specs {
			value := spec.(*ast.ValueSpec)
			borrowed := false
			for _, v := range value.Values {
				ast.Inspect(v, func(n ast.Node) bool {
					of, ok := n.(*ast.Ident)
					borrowed = borrowed || ok && of.Name == "cloudlicenses"
					return true
				})
			}
			for _, name := range value.Names {
				if !borrowed {
					names = append(names, strings.ToLower(name.Name))
				}
			}
		}
	}
	return names
}

// TestLimitsStandOnce checks that no other package redefines a limit of limits.go. The clients
// are separate modules and exempt.
func TestLimitsStandOnce(t *testing.T) {
	limits := make(map[string]bool)
	for _, name := range constants(t, "limits.go") {
		limits[name] = true
	}
	require.NotEmpty(t, limits)
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (path == "clients" || path == "portal" || path == "bench" || path == "test" || strings.HasPrefix(d.Name(), ".") && path != "."):
			return filepath.SkipDir
		case path == "limits.go" || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		for _, name := range constants(t, path) {
			if limits[name] {
				t.Errorf("%s: %s stands in limits.go: use that one", path, name)
			}
		}
		return nil
	}))
}

func requireLimits[T comparable](t *testing.T, limits [][2]T) {
	t.Helper()
	for i, l := range limits {
		require.Equal(t, l[1], l[0], "limit %d of the list", i+1)
	}
}

const day = 24 * time.Hour

// TestPublishedLimits checks the numbers that clients run into and rely on.
// Other tests name the constants, and so follow when one of them changes.
func TestPublishedLimits(t *testing.T) {
	requireLimits(t, [][2]int64{
		{cl.MaxBodyBytes, 1 << 20}, {cl.MaxOpenBodyBytes, 16 << 10}, {cl.MaxHeaderBytes, 16 << 10}, {cl.MaxJSONDepth, 32},
		{cl.MaxMetadataBytes, 4 << 10}, {cl.MaxHeaderFactLength, 256}, {cl.MaxBatchOperations, 1000}, {cl.MaxSearchLength, 300},
		{cl.MaxEmailLength, 254}, {cl.MaxPersonNameLength, 100}, {cl.MinPasswordLength, 12}, {cl.MaxPasswordBytes, 256},
		{cl.MaxAppNameLength, 100}, {cl.MaxKeyDays, 3650}, {cl.MaxCertSANs, 100}, {cl.MaxCertSANLength, 512}, {cl.MaxSSODomains, 100},
		{cl.DefaultCheckoutsPerMinute, 100}, {cl.DefaultRequestsPerHour, 1000}, {cl.TenantCheckoutsPerMinute, 6000},
		{cl.MaxRegistrations, 30}, {cl.MaxContactMails, 3000}, {cl.MaxSignUpInvitations, 200}, {cl.MaxTenantStreams, 1000},
		{cl.MaxAuditExport, 50_000}, {cl.MaxExportDays, 1098}, {cl.MaxPDFRows, 10_000}, {cl.MaxCostMonths, 24}, {cl.MaxBreakdownRows, 5000},
		{cl.DefaultShareRate, 250}, {cl.MaxInvoiceLines, 200}, {cl.MaxDraftDays, 25}, {cl.MaxPaymentDays, 365}, {cl.MaxVoidReason, 200},
		{cl.MaxAdjustmentReason, 200}, {cl.MaxCorrectionText, 200}, {cl.MaxReferenceLength, 100}, {cl.MaxInvoiceNote, 1000},
		{cl.MaxPriority, 100}, {cl.MaxGroupEntries, 10_000}, {cl.MaxTodayOfAKind, 20}, {cl.MaxMetricsProducts, 2000},
		{cl.MaxTaxIDLength, 50}, {cl.MaxNoteLines, 10}, {cl.MaxStreetLines, 3}, {cl.MaxInvoiceBytes, 48 << 10},
		{cl.MaxClientIDLength, 512}, {cl.MaxClientSecretLength, 1024}, {cl.MaxSubjectLength, 255}, {cl.MaxSSOTabs, 10}, {cl.MaxSSOGroups, 500},
	})
	requireLimits(t, [][2]time.Duration{
		{cl.HeaderTimeout, 10 * time.Second}, {cl.BodyTimeout, 30 * time.Second}, {cl.IdleTimeout, 620 * time.Second},
		{cl.RequestTimeout, 5 * time.Second}, {cl.MinIndexWait, 2 * time.Second}, {cl.MaxClockOffset, 500 * time.Millisecond},
		{cl.MinTTL, time.Minute}, {cl.DefaultTTL, 5 * time.Minute}, {cl.DefaultKeyOverlap, day}, {cl.WebhookSecretOverlap, day},
		{cl.ResetLife, time.Hour}, {cl.PasskeyLife, 5 * time.Minute}, {cl.AdminSessionLife, 12 * time.Hour}, {cl.SigningKeyWait, 2 * time.Hour},
		{cl.DeletionGrace, 30 * day}, {cl.NoticeLife, 365 * day}, {cl.RegistrationWindow, time.Hour}, {cl.MaxSessionStaleness, 15 * time.Minute},
		{cl.MaxDeletionGrace, 365 * day}, {cl.KnownBrowserLife, 400 * day}, {cl.ContactMailWindow, time.Hour}, {cl.SignUpInvitationWindow, day},
	})
}

// TestLimitsOfMachinesStay checks the limits by which the state machines decide. Replicas of two releases
// apply the same commands, so one of these can only change along with the format.
func TestLimitsOfMachinesStay(t *testing.T) {
	requireLimits(t, [][2]int64{
		{cl.MaxIDLength, 100}, {cl.MaxNameLength, 300}, {cl.MaxUserLength, 256}, {cl.MaxVersionLength, 100}, {cl.MaxURLLength, 2048},
		{cl.MaxBearerToken, 4096}, {cl.MaxIdempotencyKeyLength, 255}, {cl.DefaultListLimit, 50}, {cl.MaxListLimit, 100},
		{cl.MaxSeats, 100_000_000}, {cl.MaxSeatsPerCheckout, 1_000_000}, {cl.MaxProvisionedLicenses, 1_000_000}, {cl.MaxPrices, 1000},
		{cl.MaxProducts, 10_000}, {cl.MaxWaitingLicenses, 10_000}, {cl.MaxRefusedRevisions, 10_000}, {cl.MaxReleases, 50}, {cl.MaxReleaseFiles, 20},
		{cl.MaxWaiting, 10_000}, {cl.MaxFallbacks, 16}, {cl.MaxBorrowDays, 30}, {cl.MaxNamedUsers, 10_000}, {cl.MaxNamedChangeDays, 3650},
		{cl.MaxFreeMinutes, 1440}, {cl.MaxIncludedUses, 1_000_000_000}, {cl.MaxSeatRules, 1000}, {cl.MaxRuledProducts, 10_000},
		{cl.MaxGroups, 1000}, {cl.MaxGroupPatterns, 5000}, {cl.MaxSharing, 1000}, {cl.MaxSeatRequestsADay, 10}, {cl.MaxSeatRequestsListed, 5000},
		{cl.MaxCaps, 1000}, {cl.MaxVendorRules, 1000}, {cl.MaxBudgets, 2000}, {cl.MaxAdjustments, 16}, {cl.MinShareRate, 200}, {cl.MaxShareRate, 500},
		{cl.MaxCorrections, 10}, {cl.MaxNumberSeries, 1000}, {cl.MaxFirstNumber, 999_999_999_999},
		{cl.MaxKeys, 10_000}, {cl.MaxKeyHostnames, 100}, {cl.MaxKeyNetworks, 100}, {cl.MaxEarlierSecrets, 4}, {cl.MaxRateLimit, 1_000_000},
		{cl.MaxClientCAs, 10}, {cl.MaxRevoked, 20_000}, {cl.MaxAdminTokens, 1000}, {cl.MaxOpenIDSessions, 100}, {cl.MaxIntended, 1000},
		{cl.MaxUsers, 1000}, {cl.MaxSessions, 20}, {cl.MaxPasskeys, 10}, {cl.MaxSSOLogins, 20}, {cl.LoginFailures, 5}, {cl.MaxLoginFailures, 20},
		{cl.MaxLoginGuards, 4096}, {cl.MaxPendingRegistrations, 10_000}, {cl.MaxWrongTries, 20}, {cl.MaxRightTries, 120},
		{cl.MaxNotices, 10_000}, {cl.MaxVendorNotices, 1000}, {cl.MaxNoticeMessage, 2000}, {cl.MaxVendorEvents, 10_000}, {cl.MaxNotified, 20},
		{cl.MaxWebhookEndpoints, 10}, {cl.MaxWebhookSecrets, 5}, {cl.MaxPendingDeliveries, 10_000}, {cl.DeliveryLog, 100}, {cl.MaxDeadMails, 1000},
		{cl.MaxFingerprints, 200_000}, {cl.MaxFingerprintsWaiting, 10_000}, {cl.MaxFingerprintUses, 10}, {cl.MaxFacts, 1_000_000},
		{cl.MaxAlerts, 1000}, {cl.MaxAlertsTold, 20}, {cl.MinUnusualRate, 60}, {cl.UnusualFactor, 3},
		{cl.MaxAnalyticsHours, 744}, {cl.MaxAnalyticsDays, 366}, {cl.MaxAnalyticsMonths, 60}, {cl.MaxHeatmapDays, 92},
		{cl.LostDemandDays, 7}, {cl.ContractEndsDays, 30}, {cl.AnswerDays, 7}, {cl.NearlyUsed, 80},
		{cl.MaxLicensePrefix, 30}, {cl.MaxLicenseOrders, 2000}, {cl.MaxCorrectionMinor, 1e15},
		{cl.MaxCertFiles, 30_000}, {cl.MaxCertFileName, 1024}, {cl.MaxCertFileBytes, 64 << 10},
	})
	requireLimits(t, [][2]time.Duration{
		{cl.MaxTTL, day}, {cl.EndedLeaseMemory, day}, {cl.IdempotencyAfterEnd, 15 * time.Minute}, {cl.RequestIDMemory, time.Minute},
		{cl.ContinueUseWithin, 10 * time.Minute}, {cl.MaxWait, time.Hour}, {cl.TicketLife, time.Minute}, {cl.OfferLife, 30 * time.Second},
		{cl.MaxLinger, 30 * day}, {cl.WatchLife, 7 * day}, {cl.HourSeriesKept, 400 * day}, {cl.RefusedRevisionMemory, day},
		{cl.MaxKeyOverlap, 30 * day}, {cl.KeyUseTouch, time.Minute}, {cl.LimitedMemory, 15 * time.Minute},
		{cl.SessionLife, 12 * time.Hour}, {cl.SessionIdle, 30 * time.Minute}, {cl.FreshLogin, 10 * time.Minute},
		{cl.MinSessionLife, time.Hour}, {cl.MinSessionIdle, 15 * time.Minute}, {cl.MaxSessionLife, day},
		{cl.LoginWindow, 15 * time.Minute}, {cl.LoginLock, 15 * time.Minute}, {cl.SSOLoginLife, 10 * time.Minute}, {cl.SSOClockSkew, time.Minute},
		{cl.InviteLife, 7 * day}, {cl.InviteAgain, 10 * time.Minute}, {cl.SignUpInvitationPause, time.Minute},
		{cl.BlockedEventPause, time.Hour}, {cl.ProvisionedMailEvery, 15 * time.Minute}, {cl.ReviewBack, 7 * day},
		{cl.FingerprintMemory, 90 * day}, {cl.AlertLearning, day}, {cl.AlertRecent, time.Hour}, {cl.AlertMemory, day},
	})
}

// TestLimitsOfANode checks the bounds that operators size their machines by.
func TestLimitsOfANode(t *testing.T) {
	requireLimits(t, [][2]int64{
		{cl.MaxCommandBytes, 2 << 20}, {cl.MinFreeDisk, 256 << 20}, {cl.MaxAnonymous, 32_768}, {cl.MaxAnonymousPerClient, 8192},
		{cl.MaxEventStreams, 5000}, {cl.MaxEventsAtOnce, 25}, {cl.MaxEventsLooked, 500}, {cl.ManyStreams, 100},
		{cl.MaxWaitingRequests, 10_000}, {cl.MaxPasswordsWaiting, 64}, {cl.MaxPasswordsOfOne, 16}, {cl.MaxNodeMetricsProducts, 200},
		{cl.MaxSSOReply, 1 << 20}, {cl.MaxSSOProviders, 1000}, {cl.MaxSSORequests, 8},
		{cl.RefusalMinutes, 15}, {cl.RefusalRows, 1024}, {cl.RefusalTenants, 32},
	})
	requireLimits(t, [][2]time.Duration{
		{cl.MaxIdleTimeout, day}, {cl.OverloadWait, 300 * time.Millisecond}, {cl.ReviewEvery, 2 * time.Second},
		{cl.EventLook, 400 * time.Millisecond}, {cl.EventHeartbeat, 10 * time.Second}, {cl.SessionTouch, 5 * time.Minute},
		{cl.SSOTimeout, 4 * time.Second}, {cl.SSOProviderLife, 10 * time.Minute}, {cl.SSOProviderRetry, 5 * time.Second},
	})
}
