package problem

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Type describes a code to clients.
type Type struct {
	Code       core.Code
	Status     int
	RetryAfter int // seconds after which the same request may succeed; 0: it won't
	Title      string
	detail     string // of a refusal that has none of its own; empty: the title
	meaning    string // what happened; the page of the problem's type has this and toDo
	toDo       string // who should do what, and whether to retry
}

// Retryable reports whether the same request may succeed later.
func (p *Type) Retryable() bool { return p.RetryAfter > 0 }

// Types lists every public code once. The metrics use the same order.
var Types = [...]Type{
	{
		core.MalformedRequest, 400, 0, "Malformed request",
		"",
		"The request can't be read: its head, its query or its JSON is not well-formed, or has a member that this call does not know.",
		"Correct the request as the detail says; openapi.yaml describes each body.",
	},
	{
		core.Unauthenticated, 401, 0, "Not authenticated",
		"the API key is not known to the tenant: check LICENSE_API_KEY, or generate a new key",
		"The call needs an API key or a session, and none that is valid came with it.",
		"Send Authorization: Bearer with a key of this host's tenant or vendor, or log in again.",
	},
	{
		core.KeyExpired, 401, 0, "API key expired",
		"the API key has expired: generate a new one",
		"The API key is past its expiry date.",
		"Generate a new key in the portal, or rotate keys before they expire.",
	},
	{
		core.KeyRevoked, 401, 0, "API key revoked",
		"the API key was revoked: generate a new one",
		"The API key was revoked.",
		"Ask an administrator of the tenant for a new key.",
	},
	{
		core.PlanLimitExceeded, 402, 0, "Plan limit exceeded",
		"",
		"The tenant's plan allows fewer vendors or seats than this would need, or does not have the feature.",
		"Change to a larger plan, or end licenses that are no longer needed; limits says what is in use.",
	},
	{
		core.WrongTenant, 403, 0, "API key of another tenant",
		"",
		"The API key belongs to another tenant than the host.",
		"Use the URL of the tenant that the key was generated for.",
	},
	{
		core.MissingScope, 403, 0, "API key lacks the scope",
		"the API key was generated without the scope this call needs",
		"The API key was generated without the scope that this call needs.",
		"Generate a key with that scope: license:checkout to use licenses, license:return to return them, metrics:read to read metrics.",
	},
	{
		core.HostnameNotAllowed, 403, 0, "Hostname not allowed",
		"the API key is restricted to other hostnames than the one in X-Hostname: ask an administrator",
		"The API key is restricted to other hostnames than the one in X-Hostname.",
		"Run the program on an allowed machine, or have an administrator change the key's restrictions.",
	},
	{
		core.IPNotAllowed, 403, 0, "IP address not allowed",
		"the API key can't be used from this network: check your VPN, or ask an administrator",
		"The API key is restricted to networks that don't include the caller's address.",
		"Call from an allowed network, or have an administrator change the key's restrictions.",
	},
	{
		core.ClientCertificateRequired, 403, 0, "Client certificate required",
		"the API key is bound to a client certificate, and none was shown: use HTTPS and a certificate of the tenant's CA",
		"The API key is bound to a client certificate, and none was shown.",
		"Call over HTTPS with a client certificate of the tenant's CA or, if it has none of its own, the cluster's.",
	},
	{
		core.ClientCertificateMismatch, 403, 0, "Client certificate does not match",
		"the API key is bound to a client certificate of another common name",
		"The client certificate has expired, is revoked, is of a CA that doesn't count, or has another name than the API key is bound to; detail says which.",
		"Use the certificate that the key is bound to, or have an administrator change the key's restrictions.",
	},
	{
		core.FingerprintBlocked, 403, 0, "Application fingerprint blocked",
		"",
		"The program's fingerprint is blocked by the tenant.",
		"Ask an administrator of the tenant to allow it.",
	},
	{
		core.ForbiddenRole, 403, 0, "Role not sufficient",
		"",
		"The user's role does not allow this.",
		"Ask an owner or administrator to do it, or for another role.",
	},
	{
		core.VendorMismatch, 403, 0, "Vendor does not match the key",
		"",
		"The key or session belongs to a different vendor than the one in X-Vendor-ID or the hostname.",
		"Leave X-Vendor-ID out, or use a key of that vendor.",
	},
	{
		core.SeatNotAllowed, 403, 0, "Not allowed to use the product",
		"",
		"The tenant's seat rules close the product to this user, host, project or API key, or the license is for other named users.",
		"Ask an administrator of the tenant to change the seat rules or the named users.",
	},
	{
		core.VerificationFailed, 403, 0, "Verification failed",
		"",
		"The registration, or the token that its domain is verified by, is not valid or has expired.",
		"Register again, and publish the TXT record that the reply shows.",
	},
	{
		core.NotFound, 404, 0, "Not found",
		"",
		"The path or the object doesn't exist, or the object belongs to another account.",
		"Check the path, the host and the id.",
	},
	{
		core.ProductNotFound, 404, 0, "Product not found",
		"your company has no license for this product, or none from this vendor",
		"The tenant has no license of this product.",
		"Check product_id (and vendor_id); GET /api/v1/licenses lists what there is.",
	},
	{
		core.LeaseNotFound, 404, 0, "Lease not found",
		"this API key holds no such lease",
		"The API key holds no such lease.",
		"Use the key that took the lease; one that ended more than 24 hours ago is forgotten.",
	},
	{
		core.TenantNotFound, 404, 0, "Tenant not found",
		"there is no such tenant",
		"No tenant has this hostname, or its domain is not verified yet.",
		"Check the host's name; a new tenant has to finish its sign-up first.",
	},
	{
		core.MethodNotAllowed, 405, 0, "Method not allowed",
		"",
		"The path is served, but not for this method.",
		"Use a method that the Allow header names.",
	},
	{
		core.UnsupportedMediaType, 415, 0, "Unsupported media type",
		"",
		"The body is of a type that the call does not take.",
		"Send JSON, with Content-Type: application/json.",
	},
	{
		core.MisdirectedRequest, 421, 0, "Misdirected request",
		"",
		"The TLS server name of the connection is not the request's host.",
		"Open a connection for each host; a proxy in between must keep the two alike.",
	},
	{
		core.OpportunityConflict, 409, 0, "Opportunity was generated with another body",
		"",
		"A license was generated for this opportunity and product before, with another body.",
		"Amend that license, or use another opportunity.",
	},
	{
		core.LicenseUnavailable, 409, 0, "No license available",
		"fewer seats are free than were asked for, and the license has no overage; a seat comes free when a lease is returned or expires",
		"Fewer seats are free than were asked for, and the license has no overage.",
		"Wait for a seat with wait_seconds, or ask the vendor for more seats.",
	},
	{
		core.OverageMaxExceeded, 409, 0, "Maximum overage exceeded",
		"fewer seats are free than were asked for, overage included; a seat comes free when a lease is returned or expires",
		"Fewer seats are free than were asked for, overage included.",
		"Wait for a seat with wait_seconds, or ask the vendor for more seats.",
	},
	{
		core.OverageDeclined, 409, 0, "Overage declined",
		"no committed seat is available, and overage is declined by allow_overage or by your company's overage rules",
		"No committed seat is available, and the checkout or the company's overage rules decline overage.",
		"Wait for a committed seat, or allow overage in the request and in the portal, under Costs → Overage rules.",
	},
	{
		core.OverageCapReached, 409, 0, "Overage cap reached",
		"no committed seat is available, and more overage would exceed this month's cap",
		"No committed seat is available, and more overage would exceed this month's cap.",
		"Wait for a committed seat, or ask an administrator to raise the cap under Costs → Overage rules.",
	},
	{
		core.AlreadyExists, 409, 0, "Already exists",
		"",
		"A license for that period, or a tenant, vendor, user or product with that name, already exists.",
		"Use the existing one, or choose another name or period.",
	},
	{
		core.VerificationPending, 409, 0, "Verification pending",
		"",
		"The domain's TXT record is not there yet, or the sign-up is not finished.",
		"Publish the record exactly as it was shown, and verify again after some minutes.",
	},
	{
		core.LicenseNotActive, 409, 0, "License not active",
		"the license is suspended, revoked, or outside its contract's dates",
		"The license is suspended, revoked, or outside its contract's dates.",
		"Ask the vendor of the license.",
	},
	{
		core.RegionUnavailable, 409, 0, "Region not available",
		"",
		"No nodes of the cluster are in that region.",
		"Choose another region.",
	},
	{
		core.SeatLimitReached, 409, 0, "Seat limit reached",
		"",
		"The user, group, host, project or API key holds as many seats as the tenant's seat rules allow.",
		"Return one of those seats, wait for it with wait_seconds, or ask an administrator of the tenant to raise the limit.",
	},
	{
		core.BorrowNotAllowed, 409, 0, "Borrowing not allowed",
		"",
		"The license can't be borrowed from, not for so long, or the remaining seats stay for those who are online.",
		"Borrow for a shorter time or later, as the detail says, or check a seat out while online.",
	},
	{
		core.LeaseBorrowed, 403, 0, "Lease is borrowed",
		"the lease is borrowed, and its token may still be in use without a network: only its holder can end it early",
		"A borrowed lease can't be released, or returned as crashed: its token would stay valid while somebody else has the seat.",
		"Ask its user to return it, or wait until it expires.",
	},
	{
		core.TicketExpired, 410, 0, "Ticket expired",
		"the ticket is no longer in the queue: check out again without ticket_id",
		"The ticket was not continued in time, its offer was not taken, or it has left the queue.",
		"Check out again without ticket_id, which joins the queue at its end.",
	},
	{
		core.LeaseExpired, 410, 0, "Lease expired",
		"the lease was not kept alive and has expired: check out again",
		"The lease was not kept alive in time, and its seat is free again.",
		"Check out again; send heartbeats every heartbeat_seconds.",
	},
	{
		core.LeaseReleased, 410, 0, "Lease released",
		"the lease has ended: it was returned, or released by an administrator; check out again",
		"The lease was returned, or an administrator released it.",
		"Check out again.",
	},
	{
		core.BodyTooLarge, 413, 0, "Body too large",
		"",
		"The body is larger than 1 MiB, or than 16 KiB where neither a key nor a session is needed.",
		"Split the request: a batch takes up to 1,000 operations.",
	},
	{
		core.InvalidField, 422, 0, "Invalid field",
		"",
		"A field, parameter or header has an invalid value.",
		"Correct the fields that errors lists.",
	},
	{
		core.InvalidEntitlement, 422, 0, "Invalid entitlement",
		"",
		"Total, committed and overage seats do not fit together.",
		"Keep to 0 ≤ commit ≤ total ≤ commit + overage.",
	},
	{
		core.VersionNotAllowed, 422, 0, "Version not allowed",
		"",
		"The license does not cover this version of the product, or the client library is older than the vendor allows.",
		"Use a version that the license covers, or update the library.",
	},
	{
		core.IdempotencyKeyReused, 422, 0, "Idempotency-Key reused with another body",
		"the Idempotency-Key belongs to a checkout with another body: use a new key for a new checkout",
		"The Idempotency-Key belongs to a checkout with another body.",
		"Use a new key for each new checkout, and the same one only to repeat it.",
	},
	{
		core.RateLimited, 429, 1, "Rate limited",
		"too many requests: wait for as many seconds as Retry-After says; heartbeats and returns never count",
		"The key or the tenant asks more often than its limit allows.",
		"Wait for as many seconds as Retry-After says; heartbeats and returns never count.",
	},
	{
		core.LoginLocked, 429, 60, "Login locked",
		"",
		"Too many attempts to log in failed.",
		"Wait for as many seconds as Retry-After says, or ask for a new password.",
	},
	{
		core.Internal, 500, 0, "Internal error",
		"the request failed; the log has its request_id",
		"The request failed for a reason inside the platform.",
		"Try again. If it keeps failing, give the operator the request_id.",
	},
	{
		core.NoLeader, 503, 1, "No leader at the moment",
		"no leader is reachable; nothing was done",
		"No leader of the tenant's group is reachable at the moment; nothing was done.",
		"Try again after a second: a new leader is elected by itself.",
	},
	{
		core.Overloaded, 503, 1, "Overloaded",
		"the server is busy, and nothing was changed: try again in a moment",
		"Too many requests are waiting; nothing was done.",
		"Try again after a second, and send fewer requests.",
	},
	{
		core.TenantMoving, 503, 1, "Tenant is moving",
		"the tenant is moving to another group; ask again",
		"The tenant is being moved to other nodes.",
		"Try again after a second.",
	},
	{
		core.StorageFull, 503, 10, "Storage full",
		"the server's disk is full, so nothing was changed. Reading still works",
		"The nodes' disks are full; nothing was done.",
		"Try again later; operators have to make room.",
	},
	{
		core.NotCaughtUp, 503, 1, "Replica has not caught up",
		"the replica did not reach X-Min-Index in time, or the request needs a newer release on every node",
		"The node has not applied what X-Min-Index names in time; or the cluster is being upgraded, and what was asked for needs the newer release on every node.",
		"Try again, or use another node. During an upgrade, wait until it is finished.",
	},
	{
		core.OutcomeUnknown, 503, 1, "Outcome unknown",
		"the write may have happened: retry with the same Idempotency-Key",
		"The cluster did not answer in time, so the write may or may not have happened.",
		"Repeat it with the same Idempotency-Key; it takes effect once.",
	},
}

var problemTypeIndex = func() map[core.Code]int {
	m := make(map[core.Code]int, len(Types))
	for i := range Types {
		m[Types[i].Code] = i
	}
	return m
}()

// TypeOf returns the index of a code in Types; unknown codes are internal
// errors.
func TypeOf(code core.Code) int {
	if i, ok := problemTypeIndex[code]; ok {
		return i
	}
	return problemTypeIndex[core.Internal]
}
