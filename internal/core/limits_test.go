package core_test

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

	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
					borrowed = borrowed || ok && of.Name == "core"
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
	t.Chdir("../..")
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (path == "clients" || path == "portal" || path == "bench" || path == "test" || strings.HasPrefix(d.Name(), ".") && path != "."):
			return filepath.SkipDir
		case path == "internal/core/limits.go" || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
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
		{core.MaxBodyBytes, 1 << 20}, {core.MaxOpenBodyBytes, 16 << 10}, {core.MaxHeaderBytes, 16 << 10}, {core.MaxJSONDepth, 32},
		{core.MaxMetadataBytes, 4 << 10}, {core.MaxHeaderFactLength, 256}, {core.MaxBatchOperations, 1000}, {core.MaxSearchLength, 300},
		{core.MaxEmailLength, 254}, {core.MaxPersonNameLength, 100}, {core.MinPasswordLength, 12}, {core.MaxPasswordBytes, 256},
		{core.MaxAppNameLength, 100}, {core.MaxKeyDays, 3650}, {core.MaxCertSANs, 100}, {core.MaxCertSANLength, 512}, {core.MaxSSODomains, 100},
		{core.DefaultCheckoutsPerMinute, 100}, {core.DefaultRequestsPerHour, 1000}, {core.TenantCheckoutsPerMinute, 6000},
		{core.MaxRegistrations, 30}, {core.MaxContactMails, 3000}, {core.MaxSignUpInvitations, 200}, {core.MaxTenantStreams, 1000},
		{core.MaxAuditExport, 50_000}, {core.MaxExportDays, 1098}, {core.MaxPDFRows, 10_000}, {core.MaxCostMonths, 24}, {core.MaxBreakdownRows, 5000},
		{core.DefaultShareRate, 250}, {core.MaxInvoiceLines, 200}, {core.MaxDraftDays, 25}, {core.MaxPaymentDays, 365}, {core.MaxVoidReason, 200},
		{core.MaxAdjustmentReason, 200}, {core.MaxCorrectionText, 200}, {core.MaxReferenceLength, 100}, {core.MaxInvoiceNote, 1000},
		{core.MaxPriority, 100}, {core.MaxGroupEntries, 10_000}, {core.MaxTodayOfAKind, 20}, {core.MaxMetricsProducts, 10_000},
		{core.MaxTaxIDLength, 50}, {core.MaxNoteLines, 10}, {core.MaxStreetLines, 3}, {core.MaxInvoiceBytes, 48 << 10},
		{core.MaxClientIDLength, 512}, {core.MaxClientSecretLength, 1024}, {core.MaxSubjectLength, 255}, {core.MaxSSOTabs, 10}, {core.MaxSSOGroups, 500},
	})
	requireLimits(t, [][2]time.Duration{
		{core.HeaderTimeout, 10 * time.Second}, {core.BodyTimeout, 30 * time.Second}, {core.IdleTimeout, 620 * time.Second},
		{core.RequestTimeout, 5 * time.Second}, {core.MinIndexWait, 2 * time.Second}, {core.MaxClockOffset, 500 * time.Millisecond},
		{core.MinTTL, time.Minute}, {core.DefaultTTL, 5 * time.Minute}, {core.DefaultKeyOverlap, day}, {core.WebhookSecretOverlap, day},
		{core.ResetLife, time.Hour}, {core.PasskeyLife, 5 * time.Minute}, {core.AdminSessionLife, 12 * time.Hour}, {core.SigningKeyWait, 2 * time.Hour},
		{core.DeletionGrace, 30 * day}, {core.NoticeLife, 365 * day}, {core.RegistrationWindow, time.Hour}, {core.MaxSessionStaleness, 15 * time.Minute},
		{core.MaxDeletionGrace, 365 * day}, {core.KnownBrowserLife, 400 * day}, {core.ContactMailWindow, time.Hour}, {core.SignUpInvitationWindow, day},
	})
}

// TestLimitsOfMachinesStay checks the limits by which the state machines decide. Replicas of two releases
// apply the same commands, so one of these can only change along with the format.
func TestLimitsOfMachinesStay(t *testing.T) {
	requireLimits(t, [][2]int64{
		{core.MaxIDLength, 100}, {core.MaxNameLength, 300}, {core.MaxUserLength, 256}, {core.MaxVersionLength, 100}, {core.MaxURLLength, 2048},
		{core.MaxBearerToken, 4096}, {core.MaxIdempotencyKeyLength, 255}, {core.DefaultListLimit, 50}, {core.MaxListLimit, 100},
		{core.MaxSeats, 100_000_000}, {core.MaxSeatsPerCheckout, 1_000_000}, {core.MaxProvisionedLicenses, 1_000_000}, {core.MaxPrices, 1000},
		{core.MaxProducts, 10_000}, {core.MaxWaitingLicenses, 10_000}, {core.MaxRefusedRevisions, 10_000}, {core.MaxReleases, 50}, {core.MaxReleaseFiles, 20},
		{core.MaxWaiting, 10_000}, {core.MaxFallbacks, 16}, {core.MaxBorrowDays, 30}, {core.MaxNamedUsers, 10_000}, {core.EnterpriseSize, 100_000}, {core.MaxSize, 1_000_000},
		{core.MaxLicensedNames, 100_000}, {core.MaxListChange, 1000}, {core.MaxAllGroupEntries, 10_000_000}, {core.MaxListBodyBytes, 8 << 20}, {core.MaxNamedChangeDays, 3650},
		{core.MaxFreeMinutes, 1440}, {core.MaxIncludedUses, 1_000_000_000}, {core.MaxSeatRules, 1000}, {core.MaxRuledProducts, 10_000},
		{core.MaxGroups, 1000}, {core.MaxGroupPatterns, 5000}, {core.MaxSharing, 1000}, {core.MaxSeatRequestsADay, 10}, {core.MaxSeatRequestsListed, 5000},
		{core.MaxCaps, 1000}, {core.MaxVendorRules, 1000}, {core.MaxBudgets, 2000}, {core.MaxAdjustments, 16}, {core.MinShareRate, 200}, {core.MaxShareRate, 500},
		{core.MaxCorrections, 10}, {core.MaxNumberSeries, 1000}, {core.MaxFirstNumber, 999_999_999_999},
		{core.MaxKeys, 10_000}, {core.MaxKeyHostnames, 100}, {core.MaxKeyNetworks, 100}, {core.MaxEarlierSecrets, 4}, {core.MaxRateLimit, 1_000_000},
		{core.MaxClientCAs, 10}, {core.MaxRevoked, 20_000}, {core.MaxAdminTokens, 1000}, {core.MaxOpenIDSessions, 100}, {core.MaxIntended, 1000},
		{core.MaxUsers, 1000}, {core.MaxSessions, 20}, {core.MaxPasskeys, 10}, {core.MaxSSOLogins, 20}, {core.LoginFailures, 5}, {core.MaxLoginFailures, 20},
		{core.MaxLoginGuards, 4096}, {core.MaxPendingRegistrations, 10_000}, {core.MaxWrongTries, 20}, {core.MaxRightTries, 120},
		{core.MaxNotices, 10_000}, {core.MaxVendorNotices, 1000}, {core.MaxNoticeMessage, 2000}, {core.MaxVendorEvents, 10_000}, {core.MaxNotified, 20},
		{core.MaxWebhookEndpoints, 10}, {core.MaxWebhookSecrets, 5}, {core.MaxPendingDeliveries, 10_000}, {core.DeliveryLog, 100}, {core.MaxDeadMails, 1000},
		{core.MaxFingerprints, 200_000}, {core.MaxFingerprintsWaiting, 10_000}, {core.MaxFingerprintUses, 10}, {core.MaxFacts, 1_000_000},
		{core.MaxAlerts, 1000}, {core.MaxAlertsTold, 20}, {core.MinUnusualRate, 60}, {core.UnusualFactor, 3},
		{core.MaxAnalyticsHours, 744}, {core.MaxAnalyticsDays, 366}, {core.MaxAnalyticsMonths, 60}, {core.MaxHeatmapDays, 92},
		{core.LostDemandDays, 7}, {core.ContractEndsDays, 30}, {core.AnswerDays, 7}, {core.NearlyUsed, 80},
		{core.MaxLicensePrefix, 30}, {core.MaxLicenseOrders, 2000}, {core.MaxCorrectionMinor, 1e15},
		{core.MaxCertFiles, 30_000}, {core.MaxCertFileName, 1024}, {core.MaxCertFileBytes, 64 << 10},
	})
	requireLimits(t, [][2]time.Duration{
		{core.MaxTTL, day}, {core.EndedLeaseMemory, day}, {core.IdempotencyAfterEnd, 15 * time.Minute}, {core.RequestIDMemory, time.Minute},
		{core.ContinueUseWithin, 10 * time.Minute}, {core.MaxWait, time.Hour}, {core.TicketLife, time.Minute}, {core.OfferLife, 30 * time.Second},
		{core.MaxLinger, 30 * day}, {core.WatchLife, 7 * day}, {core.HourSeriesKept, 400 * day}, {core.RefusedRevisionMemory, day},
		{core.MaxKeyOverlap, 30 * day}, {core.KeyUseTouch, time.Minute}, {core.LimitedMemory, 15 * time.Minute},
		{core.SessionLife, 12 * time.Hour}, {core.SessionIdle, 30 * time.Minute}, {core.FreshLogin, 10 * time.Minute},
		{core.MinSessionLife, time.Hour}, {core.MinSessionIdle, 15 * time.Minute}, {core.MaxSessionLife, day},
		{core.LoginWindow, 15 * time.Minute}, {core.LoginLock, 15 * time.Minute}, {core.SSOLoginLife, 10 * time.Minute}, {core.SSOClockSkew, time.Minute},
		{core.InviteLife, 7 * day}, {core.InviteAgain, 10 * time.Minute}, {core.SignUpInvitationPause, time.Minute},
		{core.BlockedEventPause, time.Hour}, {core.ProvisionedMailEvery, 15 * time.Minute}, {core.ReviewBack, 7 * day},
		{core.FingerprintMemory, 90 * day}, {core.AlertLearning, day}, {core.AlertRecent, time.Hour}, {core.AlertMemory, day},
	})
}

// TestLimitsOfANode checks the bounds that operators size their machines by.
func TestLimitsOfANode(t *testing.T) {
	requireLimits(t, [][2]int64{
		{core.MaxCommandBytes, 32 << 20}, {core.MinFreeDisk, 256 << 20}, {core.MaxAnonymous, 32_768}, {core.MaxAnonymousPerClient, 8192},
		{core.MaxEventStreams, 5000}, {core.MaxEventsAtOnce, 25}, {core.MaxEventsLooked, 500}, {core.ManyStreams, 100},
		{core.MaxWaitingRequests, 10_000}, {core.MaxPasswordsWaiting, 256}, {core.MaxAccountsOfOne, 16}, {core.MaxNodeMetricsProducts, 200},
		{core.MaxSSOReply, 1 << 20}, {core.MaxSSOProviders, 1000}, {core.MaxSSORequests, 64}, {core.MaxSSOWaiting, 512}, {core.EnterpriseCheckoutsPerMinute, 120_000},
		{core.RefusalMinutes, 15}, {core.RefusalRows, 1024}, {core.RefusalTenants, 32},
	})
	requireLimits(t, [][2]time.Duration{
		{core.MaxIdleTimeout, day}, {core.OverloadWait, 300 * time.Millisecond}, {core.ReviewEvery, 2 * time.Second},
		{core.EventLook, 400 * time.Millisecond}, {core.EventHeartbeat, 10 * time.Second}, {core.SessionTouch, 5 * time.Minute},
		{core.SSOTimeout, 4 * time.Second}, {core.SSOProviderLife, 10 * time.Minute}, {core.SSOProviderRetry, 5 * time.Second},
	})
}
