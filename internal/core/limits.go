package core

import "time"

// All limits that clients and operators can run into are in this file, each with the refusal
// it causes. The limits of the Raft engine are in cluster/limits.go, and those of the queue and
// of seat rules in seats.go; those that concern a single file only are in that file.
const (
	// MaxBodyBytes bounds a request body (413 body_too_large).
	MaxBodyBytes = 1 << 20
	// MaxOpenBodyBytes bounds it where neither a key nor a session is needed, such as for log-ins
	// and sign-ups.
	MaxOpenBodyBytes = 16 << 10
	// MaxListBodyBytes bounds it for a whole group, or all named users of a product.
	MaxListBodyBytes = 8 << 20
	// MaxHeaderBytes bounds the request line and headers together (431).
	MaxHeaderBytes = 16 << 10
	// MaxCommandBytes bounds one command to a state machine. The largest is a page of a tenant that
	// moves, which has a whole run of audit records; anything larger fails (500).
	MaxCommandBytes = 32 << 20
	// MaxJSONDepth bounds the nesting of a JSON body (400).
	MaxJSONDepth = 32
	// HeaderTimeout is how long a client may take to send its headers.
	HeaderTimeout = 10 * time.Second
	// BodyTimeout is how long a client may take to send a body.
	BodyTimeout = 30 * time.Second
	// IdleTimeout is after how long an idle kept-alive connection is closed, unless --idle-timeout
	// says otherwise. Load balancers keep theirs for up to ten minutes, and a request that meets a
	// closing connection is lost.
	IdleTimeout = 620 * time.Second
	// KeptConnectionBytes is the memory that a node must have for each connection that it keeps for that
	// long: four times what one takes. GuestIdleTimeout is for those that it has no room for.
	KeptConnectionBytes = 256 << 10
	GuestIdleTimeout    = 3 * time.Second
	// MaxAnonymous and MaxAnonymousPerClient bound the connections of a node that have shown
	// neither a valid key nor a session, in all and per client address (IPv6: /64), unless
	// --max-anonymous and --max-anonymous-per-client say otherwise. One more closes the oldest that
	// is idle. While there is room in all, a client's are not closed within HeaderTimeout.
	MaxAnonymous          = 32_768
	MaxAnonymousPerClient = 8192
	// MaxIdleTimeout bounds --idle-timeout.
	MaxIdleTimeout = 24 * time.Hour
	// RequestTimeout is a request's deadline inside the cluster: the time for finding a leader
	// and resolving an unknown outcome.
	RequestTimeout = 5 * time.Second
	// OverloadWait is the average latency, at most doubled, at which an overloaded group is
	// kept by refusing excess requests (503 overloaded). In a slow group requests take longer,
	// since some are always admitted.
	OverloadWait = 300 * time.Millisecond
	// MinIndexWait is how long a read with X-Min-Index waits for its replica to catch up (503
	// not_caught_up).
	MinIndexWait = 2 * time.Second

	// SigningKeyWait is how long a new key for signing tokens is published before it signs: clients
	// use the published keys for an hour (clients/go), and caches may give them some that are
	// minutes old.
	SigningKeyWait = 2 * time.Hour

	// MinFreeDisk is how many bytes must stay free on a node's disk, unless --min-free-disk
	// says otherwise. With less, writes are refused (503 storage_full).
	MinFreeDisk = 256 << 20

	// MaxIDLength bounds each id in a request, in bytes (422).
	MaxIDLength = 100
	// MaxNameLength bounds the names of companies, vendors and products, and a license's
	// version range, in characters (422).
	MaxNameLength = 300
	// MaxTaxIDLength bounds a company's tax id, in bytes (422).
	MaxTaxIDLength = 50
	// MaxLicensePrefix bounds a vendor's license prefix (422), so that license ids stay within
	// MaxIDLength.
	MaxLicensePrefix = 30
	// MaxProducts bounds a vendor's catalog (402 plan_limit_exceeded).
	MaxProducts = 10_000
	// MaxWaitingLicenses bounds a vendor's licenses that wait for their tenant or to be
	// provisioned (402 plan_limit_exceeded).
	MaxWaitingLicenses = 10_000
	// MaxVersionLength bounds a version and a version range, in bytes (422).
	MaxVersionLength = 100
	// MaxURLLength bounds a URL of a setting or webhook, in bytes (422).
	MaxURLLength = 2048
	// MaxBearerToken bounds a webhook's bearer token, in bytes (422).
	MaxBearerToken = 4096
	// MaxUserLength bounds a lease's user, in characters (422).
	MaxUserLength = 256
	// MaxMetadataBytes bounds a checkout's metadata as sent (422).
	MaxMetadataBytes = 4 << 10
	// MaxIdempotencyKeyLength bounds the Idempotency-Key header, in bytes (422).
	MaxIdempotencyKeyLength = 255
	// MaxHeaderFactLength bounds X-Hostname, X-App-Fingerprint and
	// X-Lib-Version, in bytes (422).
	MaxHeaderFactLength = 256
	// MaxBatchOperations bounds POST /api/v1/licenses/batch (422).
	MaxBatchOperations = 1000
	// MaxSeatsPerCheckout bounds a checkout's count (422).
	MaxSeatsPerCheckout = 1_000_000
	// MaxSeats bounds T, C and M of a license (422 invalid_entitlement).
	MaxSeats = 100_000_000

	// MaxPrices bounds the number of price changes of a license (503 overloaded).
	MaxPrices = 1000
	// MaxProvisionedLicenses bounds how many identical licenses an operator can create for a
	// tenant at once (422).
	MaxProvisionedLicenses = 1_000_000
	// RefusedRevisionMemory is how long a tenant's group keeps refusing a license revision
	// that it has refused once: longer than any attempt to deliver it can last.
	// MaxRefusedRevisions bounds how many it remembers; the oldest are dropped first.
	RefusedRevisionMemory = 24 * time.Hour
	MaxRefusedRevisions   = 10_000

	// HourSeriesKept is how long a license's hourly usage is kept, at least; daily and monthly
	// usage is kept forever.
	HourSeriesKept = 400 * 24 * time.Hour
	// MaxAnalyticsHours, MaxAnalyticsDays and MaxAnalyticsMonths bound the period of one
	// analytics reply, by granularity (422).
	MaxAnalyticsHours  = 31 * 24
	MaxAnalyticsDays   = 366
	MaxAnalyticsMonths = 60
	// MaxEventStreams bounds the open event streams of a node (503 overloaded), and
	// MaxTenantStreams those of one tenant on it (429 rate_limited).
	MaxEventStreams  = 5000
	MaxTenantStreams = 1000
	// EventLook is how often a node polls for new events for its streams, and EventHeartbeat
	// how often an idle stream sends a heartbeat.
	EventLook      = 400 * time.Millisecond
	EventHeartbeat = 10 * time.Second
	// MaxEventsAtOnce bounds the lease events that are sent per poll; if there are more, only
	// the newest are. After more than MaxEventsLooked, a stream is told to reload. If a tenant
	// has more than ManyStreams on a node, polls are 1.5 times as far apart and send fewer
	// events.
	MaxEventsAtOnce = 25
	MaxEventsLooked = 500
	ManyStreams     = 100
	// MaxMetricsProducts bounds the products in a tenant's or a vendor's metrics, and
	// MaxNodeMetricsProducts those in a node's. Those that were asked for least are left out.
	MaxMetricsProducts     = MaxProducts
	MaxNodeMetricsProducts = 200
	// MaxHeatmapDays bounds the days of a heat map (422).
	MaxHeatmapDays = 92

	// MinTTL, MaxTTL and DefaultTTL bound how long a lease lives without a heartbeat.
	MinTTL     = 60 * time.Second
	MaxTTL     = 86400 * time.Second
	DefaultTTL = 300 * time.Second

	// DefaultListLimit and MaxListLimit bound the page size of a list.
	DefaultListLimit = 50
	MaxListLimit     = 100
	// MaxSearchLength bounds the characters that a list is searched for (422).
	MaxSearchLength = 300

	// EndedLeaseMemory is how long requests for an ended lease get 410 (or, if it was
	// returned, the same reply again) before they get 404.
	EndedLeaseMemory = 24 * time.Hour
	// IdempotencyAfterEnd is how long an Idempotency-Key outlives its lease.
	IdempotencyAfterEnd = 15 * time.Minute
	// RequestIDMemory is how long a granted checkout can be found by the server's own request
	// id: longer than any request's deadline.
	RequestIDMemory = 60 * time.Second
	// ContinueUseWithin is how long after a lease has expired the same key and user can continue
	// its overage use without a new charge. A Replacement can for EndedLeaseMemory.
	ContinueUseWithin = 10 * time.Minute

	// MaxClockOffset is how far a node's clock may differ from those of most of its peers.
	// Beyond that it neither timestamps entries nor leads.
	MaxClockOffset = 500 * time.Millisecond

	// MaxExportDays bounds the days of an overage export (422).
	MaxExportDays = 3 * 366
	// MaxPDFRows bounds a PDF, which is built in memory: about 340 pages (422). CSV and JSON
	// are not limited.
	MaxPDFRows = 10_000

	// MaxInvoiceLines bounds the lines of one invoice, and MaxInvoiceBytes their encoded size.
	// What exceeds either goes on further invoices for the same customer and month. A command
	// takes no byte string of more than 64 KiB (license.MaxLength).
	MaxInvoiceLines = 200
	MaxInvoiceBytes = 48 << 10

	// MinShareRate and MaxShareRate bound the platform's share of a vendor's overage revenue,
	// in hundredths of a percent (422).
	MinShareRate = 200
	MaxShareRate = 500
	// DefaultShareRate applies to vendors without a rate of their own.
	DefaultShareRate = 250

	// MaxCaps bounds the number of a tenant's monthly overage caps (422).
	MaxCaps = 1000
	// MaxVendorRules bounds the domains whose vendors a tenant accepts, and the products for which it
	// names a vendor (422).
	MaxVendorRules = 1000

	// MaxUsers bounds the users of an account, unless Plan.Limit or an operator says otherwise (402
	// plan_limit_exceeded).
	MaxUsers = 1000
	// MaxEmailLength bounds an e-mail address, in bytes (RFC 5321, 4.5.3.1.3,
	// without its brackets; 422).
	MaxEmailLength = 254
	// MaxPersonNameLength bounds a user's name, in characters (422).
	MaxPersonNameLength = 100
	// MinPasswordLength (in characters) and MaxPasswordBytes bound a password (422).
	MinPasswordLength = 12
	MaxPasswordBytes  = 256
	// MaxPasswordsWaiting bounds the passwords that wait at a node to be hashed, and PasswordWait for
	// how long: one core hashes them all in less. Tenants take turns, and within a tenant client
	// addresses. One more password refuses the latest of those that have most waiting (503 overloaded).
	MaxPasswordsWaiting = 256
	PasswordWait        = 20 * time.Second
	// MaxSSODomains bounds the e-mail domains of a tenant's single sign-on (422).
	MaxSSODomains = 100
	// MaxClientIDLength and MaxClientSecretLength bound a tenant's credentials at its OpenID
	// provider, in bytes (422).
	MaxClientIDLength     = 512
	MaxClientSecretLength = 1024
	// MaxSubjectLength bounds the `sub` claim of an ID token, in bytes (OpenID Connect Core
	// 1.0, 2; 401).
	MaxSubjectLength = 255
	// SSOLoginLife is how long a single sign-on may take (401).
	SSOLoginLife = 10 * time.Minute
	// MaxSSOTabs bounds the single sign-ons that a browser has in progress, each of which is a
	// cookie; a new one beyond that ends the oldest.
	MaxSSOTabs = 10
	// MaxSSOLogins bounds a user's single sign-ons within SSOLoginLife, and uses of passkeys within
	// PasskeyLife (429 rate_limited). They are remembered for that long, so that none can be replayed.
	MaxSSOLogins = 20
	// SSOClockSkew is how far the clock of an OpenID provider may be off when it says at what time
	// somebody has logged in there.
	SSOClockSkew = time.Minute
	// SSOTimeout bounds each request to an OpenID provider, and MaxSSOReply the size of its
	// response (503).
	SSOTimeout  = 4 * time.Second
	MaxSSOReply = 1 << 20
	// SSOProviderLife is how long a provider's metadata is cached, and SSOProviderRetry how
	// long a failure to read it is.
	SSOProviderLife  = 10 * time.Minute
	SSOProviderRetry = 5 * time.Second
	// MaxSSOProviders bounds the providers that a node caches, and MaxSSORequests the
	// concurrent logins that query the same one. MaxSSOWaiting more wait for up to SSOWait, and
	// take turns as passwords do (503 overloaded).
	MaxSSOProviders = 1000
	MaxSSORequests  = 64
	MaxSSOWaiting   = 512
	SSOWait         = 10 * time.Second
	// MaxPasskeys bounds a user's passkeys (402 plan_limit_exceeded).
	MaxPasskeys = 10
	// PasskeyLife is how long a browser and its user may take to answer with a passkey (401).
	PasskeyLife = 5 * time.Minute
	// MaxSessions bounds a user's sessions; a new one beyond that ends the oldest.
	MaxSessions = 20
	// SessionLife is how long a session lasts, and SessionIdle how long without use (401), in a new
	// account (OWASP ASVS 4.0.3, 3.3.2).
	SessionLife = 12 * time.Hour
	SessionIdle = 30 * time.Minute
	// MinSessionLife, MinSessionIdle and MaxSessionLife bound those settings (422).
	MinSessionLife = time.Hour
	MinSessionIdle = 15 * time.Minute
	MaxSessionLife = 24 * time.Hour
	// FreshLogin is how long after logging in, or confirming who they are, users may do what would
	// let a thief of their session keep the account (401).
	FreshLogin = 10 * time.Minute
	// MaxSessionStaleness is how far a replica may be behind and still authenticate the reads
	// of a session while no leader can be reached (503 no_leader).
	MaxSessionStaleness = 15 * time.Minute
	// SessionTouch is the precision of a session's recorded last use, so that not every read
	// causes a write.
	SessionTouch = 5 * time.Minute
	// LoginFailures within LoginWindow for an e-mail address lock out where they came from for
	// LoginLock (429 login_locked): a client address (IPv6: /64), or all browsers that have logged in
	// before. The same limit applies, per node, to attempts to confirm one's identity within a
	// session (429 rate_limited).
	LoginFailures = 5
	LoginWindow   = 15 * time.Minute
	LoginLock     = 15 * time.Minute
	// MaxLoginFailures within LoginWindow lock out every client but such browsers. Together that is
	// 100 guesses an hour, the most that OWASP ASVS 4.0.3, 2.2.1, allows.
	MaxLoginFailures = 20
	// KnownBrowserLife is how long a browser is known after a log-in: browsers keep no cookie for
	// longer (RFC 6265bis, 5.5).
	KnownBrowserLife = 400 * 24 * time.Hour
	// MaxAccountsOfOne bounds the accounts for which the logins of one client address (IPv6: /64)
	// wait in such a queue, since each has a turn of its own (503 overloaded).
	MaxAccountsOfOne = 16
	// MaxLoginGuards bounds the addresses without a user for which a tenant remembers failed
	// logins.
	MaxLoginGuards = 4096
	// MaxAdjustments bounds the adjustments of one overage record (422), and
	// MaxAdjustmentReason the reason for one, in characters (422).
	MaxAdjustments      = 16
	MaxAdjustmentReason = 200
	// MaxVoidReason bounds the reason for voiding an invoice, in characters (422).
	MaxVoidReason = 200
	// MaxNotices bounds the notices to contacts that are waiting for their licenses, per
	// tenant or vendor, and MaxVendorNotices those of one vendor at a tenant (503 overloaded).
	MaxNotices       = 10_000
	MaxVendorNotices = 1000
	// MaxVendorEvents bounds the events queued for a vendor's account; beyond that the oldest
	// are dropped.
	MaxVendorEvents = 10_000
	// BlockedEventPause is the minimum time between two events that tell a vendor that the
	// same tenant has blocked it.
	BlockedEventPause = time.Hour
	// MaxContactMails bounds how many licenses a vendor can generate or provision with a
	// contact to be notified, per node and ContactMailWindow (429 rate_limited).
	MaxContactMails   = 3000
	ContactMailWindow = time.Hour
	// MaxSignUpInvitations bounds how many customers a vendor can invite to sign up, per node and
	// SignUpInvitationWindow (429 rate_limited).
	MaxSignUpInvitations   = 200
	SignUpInvitationWindow = 24 * time.Hour
	// SignUpInvitationPause is how long the same invitation is not sent again.
	SignUpInvitationPause = time.Minute
	// SignUpInvitationLife is how long its link works (404).
	SignUpInvitationLife = 30 * 24 * time.Hour
	// NoticeLife is how long such a notice is kept waiting, as it contains personal data.
	NoticeLife = 365 * 24 * time.Hour
	// MaxNoticeMessage bounds a notification's message, in characters (422).
	MaxNoticeMessage = 2000

	// InviteLife and ResetLife are how long a mailed one-time token works.
	InviteLife = 7 * 24 * time.Hour
	ResetLife  = time.Hour
	// InviteAgain is how soon the same address can be invited again, even if the user was
	// removed in between (429 rate_limited), so that nobody's mailbox is flooded. At most
	// as many can be invited within it as an account can have users, or MaxUsers if that is more.
	InviteAgain = 10 * time.Minute
	// InvitesPerUser bounds an account's invitations, per node and InviteWindow: so many for each user that it can
	// have, or for MaxUsers if that is more (429 rate_limited).
	InvitesPerUser = 2
	InviteWindow   = 24 * time.Hour

	// MaxKeys bounds an account's API keys that are neither revoked nor expired, unless Plan.Limit or an
	// operator says otherwise (402 plan_limit_exceeded).
	MaxKeys = 10_000
	// MaxAppNameLength bounds an API key's app_name, in characters (422).
	MaxAppNameLength = 100
	// MaxKeyDays bounds an API key's expires_in_days (422).
	MaxKeyDays = 3650
	// MaxKeyHostnames and MaxKeyNetworks bound the hostnames and networks that an API key can
	// be restricted to (422).
	MaxKeyHostnames = 100
	MaxKeyNetworks  = 100
	// MaxClientCAs bounds the CAs whose client certificates a tenant accepts (402
	// plan_limit_exceeded), and MaxRevoked the certificates on one revocation list (422).
	MaxClientCAs = 10
	MaxRevoked   = 20_000
	// MaxCertSANs bounds the alternative names of a client certificate (403
	// client_certificate_mismatch), and MaxCertSANLength the one that an API key demands, in bytes
	// (422).
	MaxCertSANs      = 100
	MaxCertSANLength = 512
	// DefaultKeyOverlap and MaxKeyOverlap bound how long the old secret of a rotated key keeps
	// working (422).
	DefaultKeyOverlap = 24 * time.Hour
	MaxKeyOverlap     = 30 * 24 * time.Hour
	// MaxEarlierSecrets bounds the old secrets of a key that still work; one more ends the
	// oldest.
	MaxEarlierSecrets = 4
	// KeyUseTouch is the precision of an API key's and an admin token's recorded last use.
	KeyUseTouch = time.Minute

	// MaxAdminTokens bounds the names of operators' tokens, revoked ones included (402
	// plan_limit_exceeded).
	MaxAdminTokens = 1000
	// MaxCertFiles bounds the files of public certificates in the directory: a host has three.
	// MaxCertFileName and MaxCertFileBytes bound one of them.
	MaxCertFiles     = 30_000
	MaxCertFileName  = 1024
	MaxCertFileBytes = 64 << 10
	// MaxServiceAccounts bounds a tenant's service accounts (402 plan_limit_exceeded). One lasts for
	// DefaultServiceDays, unless its maker says otherwise (401 key_expired).
	MaxServiceAccounts = 100
	DefaultServiceDays = 365
	// OperatorReadSpan is for how long one audit record covers an operator's reads of the same data.
	OperatorReadSpan = time.Hour
	// MaxOpenIDSessions bounds the sessions of those who log in to an operators' token by OpenID; a
	// new one beyond that ends the oldest.
	MaxOpenIDSessions = 100
	// AdminSessionLife is the lifetime of an operator's session.
	AdminSessionLife = 12 * time.Hour

	// DefaultCheckoutsPerMinute and DefaultRequestsPerHour limit API keys that are created
	// without limits of their own (429 rate_limited).
	DefaultCheckoutsPerMinute = 100
	DefaultRequestsPerHour    = 1000
	// MaxRateLimit bounds both of these limits (422).
	MaxRateLimit = 1_000_000
	// TenantCheckoutsPerMinute limits all keys together of a tenant that signed up itself (429
	// rate_limited), and EnterpriseCheckoutsPerMinute while it has that plan, unless an operator
	// has set another limit. Tenants created by an operator have none.
	TenantCheckoutsPerMinute     = 6000
	EnterpriseCheckoutsPerMinute = 120_000

	// MaxAuditExport bounds the records in one CSV export of an audit log; a Link header
	// points to the rest.
	MaxAuditExport = 50_000
	// MaxIntended bounds the actions of an account's users and keys that are in progress in
	// other groups at the same time (503 overloaded).
	MaxIntended = 1000
	// RefusalMinutes is how long refusals are counted by minute, layer and address.
	// RefusalRows bounds the rows per minute, and RefusalTenants the tenants per address;
	// anything beyond that is counted together.
	RefusalMinutes = 15
	RefusalRows    = 1024
	RefusalTenants = 32
	// LimitedMemory is how long after its last refused checkout an API key counts as held back by
	// a rate limit.
	LimitedMemory = 15 * time.Minute
	// ReviewEvery is how often a group's leader reviews what is new in its tenants' audit logs, and
	// ReviewBack how far back the first review of a log begins.
	ReviewEvery = 2 * time.Second
	ReviewBack  = 7 * 24 * time.Hour
	// MaxFingerprints bounds the application fingerprints that a tenant knows. When it is reached,
	// those that nobody has decided about and that weren't used for FingerprintMemory are forgotten;
	// beyond it no more are learned.
	MaxFingerprints   = 200_000
	FingerprintMemory = 90 * 24 * time.Hour
	// MaxFingerprintsWaiting bounds those of them that wait for a decision; the oldest are forgotten.
	MaxFingerprintsWaiting = 10_000
	// MaxFingerprintUses bounds the pairs of key and product that are kept of a fingerprint; the oldest
	// are forgotten.
	MaxFingerprintUses = 10
	// AlertLearning is how long a key teaches what is usual for it, and AlertRecent how old an audit
	// record may be to raise an alert.
	AlertLearning = 24 * time.Hour
	AlertRecent   = time.Hour
	// AlertMemory is how long after its last cause an alert still counts the next one. Then it ends,
	// except that one about a key's new source stays open for SourceAlertLife.
	AlertMemory     = 24 * time.Hour
	SourceAlertLife = 30 * 24 * time.Hour
	// MaxAlerts bounds the alerts that a tenant keeps; the kind that has the most makes room. Only
	// MaxAlertsTold of a kind send messages within an hour.
	MaxAlerts     = 1000
	MaxAlertsTold = 20
	// MaxAddressAlerts bounds the alerts about the new addresses of one key or user, and about one address
	// that is new to many users. The last one counts the rest.
	MaxAddressAlerts = 3
	// A key's checkouts in an hour are unusual beyond MinUnusualRate and UnusualFactor times the most
	// before.
	MinUnusualRate = 60
	UnusualFactor  = 3
	// MaxFacts bounds what a tenant remembers of where its keys are used. Beyond it, everything is
	// forgotten and learned anew.
	MaxFacts = 1_000_000
	// A tenant's own retention of its audit log is within these days.
	MinRetentionDays = 7
	MaxRetentionDays = 36_500
	// MaxReleases bounds the releases that a vendor has registered of a product; the oldest are
	// forgotten. MaxReleaseFiles bounds the programs of one (422).
	MaxReleases     = 50
	MaxReleaseFiles = 20
	// MaxWebhookEndpoints bounds the webhook endpoints of an account (402
	// plan_limit_exceeded).
	MaxWebhookEndpoints = 10
	// MaxPendingDeliveries disables an endpoint when that many deliveries are pending.
	MaxPendingDeliveries = 10_000
	// DeliveryLog is how many completed deliveries of an endpoint are kept.
	DeliveryLog = 100
	// InvoiceMailsAtOnce is how many mails with invoices a seller sends without a pause, and InvoiceMailPause
	// the time between further ones: as many an hour as MaxContactMails. None is dropped for that.
	InvoiceMailsAtOnce = MaxContactMails
	InvoiceMailPause   = ContactMailWindow / MaxContactMails
	// BuyerMailsAtOnce and BuyerMailPause are the same for the invoices of one customer, whatever their
	// addresses. A mail that would wait longer than MaxBuyerMailWait for that is not sent.
	BuyerMailsAtOnce = 50
	BuyerMailPause   = time.Hour
	MaxBuyerMailWait = 7 * 24 * time.Hour
	// MaxDeadMails is how many permanently failed mails a group keeps.
	MaxDeadMails = 1000
	// MaxNotified bounds the recipients of mail about one event.
	MaxNotified = 20
	// ProvisionedMailEvery is how often somebody gets a mail about new licenses.
	ProvisionedMailEvery = 15 * time.Minute
	// WebhookSecretOverlap is how long a webhook's old secret keeps signing alongside the new
	// one; at most MaxWebhookSecrets sign at the same time.
	WebhookSecretOverlap = 24 * time.Hour
	MaxWebhookSecrets    = 5
	// MaxRegistrations bounds the sign-ups from one address (IPv6: /64) at a node within
	// RegistrationWindow, tenants and vendors combined (429 rate_limited).
	MaxRegistrations   = 30
	RegistrationWindow = time.Hour
	// MaxPendingRegistrations bounds the sign-ups awaiting verification, separately for
	// tenants and vendors (503 overloaded).
	MaxPendingRegistrations = 10_000
	// MaxWrongTries and MaxRightTries bound the hourly attempts to verify a sign-up (429
	// rate_limited). Attempts with the right token are counted separately, so that someone
	// guessing can't lock out its owner.
	MaxWrongTries = 20
	MaxRightTries = 120
	// DeletionGrace is how long the deletion of a tenant can be canceled unless configured
	// otherwise; MaxDeletionGrace is the longest configurable time.
	DeletionGrace    = 30 * 24 * time.Hour
	MaxDeletionGrace = 365 * 24 * time.Hour
)
