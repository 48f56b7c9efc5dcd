/* Code generated from api/openapi.yaml by clients/generate. DO NOT EDIT. */
/* clang-format off */
#ifndef CLOUDLICENSES_CODES_H
#define CLOUDLICENSES_CODES_H

/* The codes of refusals, for cloudlicenses_error_is. They are strings, not numbers, so that a
 * program can name a code that is newer than its library. */
#define CLOUDLICENSES_MALFORMED_REQUEST "malformed_request"
#define CLOUDLICENSES_UNAUTHENTICATED "unauthenticated"
#define CLOUDLICENSES_KEY_EXPIRED "key_expired"
#define CLOUDLICENSES_KEY_REVOKED "key_revoked"
#define CLOUDLICENSES_PLAN_LIMIT_EXCEEDED "plan_limit_exceeded"
#define CLOUDLICENSES_WRONG_TENANT "wrong_tenant"
#define CLOUDLICENSES_MISSING_SCOPE "missing_scope"
#define CLOUDLICENSES_HOSTNAME_NOT_ALLOWED "hostname_not_allowed"
#define CLOUDLICENSES_IP_NOT_ALLOWED "ip_not_allowed"
#define CLOUDLICENSES_CLIENT_CERTIFICATE_REQUIRED "client_certificate_required"
#define CLOUDLICENSES_CLIENT_CERTIFICATE_MISMATCH "client_certificate_mismatch"
#define CLOUDLICENSES_FINGERPRINT_BLOCKED "fingerprint_blocked"
#define CLOUDLICENSES_FORBIDDEN_ROLE "forbidden_role"
#define CLOUDLICENSES_VENDOR_MISMATCH "vendor_mismatch"
#define CLOUDLICENSES_VERIFICATION_FAILED "verification_failed"
#define CLOUDLICENSES_NOT_FOUND "not_found"
#define CLOUDLICENSES_PRODUCT_NOT_FOUND "product_not_found"
#define CLOUDLICENSES_LEASE_NOT_FOUND "lease_not_found"
#define CLOUDLICENSES_TENANT_NOT_FOUND "tenant_not_found"
#define CLOUDLICENSES_METHOD_NOT_ALLOWED "method_not_allowed"
#define CLOUDLICENSES_UNSUPPORTED_MEDIA_TYPE "unsupported_media_type"
#define CLOUDLICENSES_MISDIRECTED_REQUEST "misdirected_request"
#define CLOUDLICENSES_OPPORTUNITY_CONFLICT "opportunity_conflict"
#define CLOUDLICENSES_LICENSE_UNAVAILABLE "license_unavailable"
#define CLOUDLICENSES_OVERAGE_MAX_EXCEEDED "overage_max_exceeded"
#define CLOUDLICENSES_OVERAGE_DECLINED "overage_declined"
#define CLOUDLICENSES_OVERAGE_CAP_REACHED "overage_cap_reached"
#define CLOUDLICENSES_ALREADY_EXISTS "already_exists"
#define CLOUDLICENSES_VERIFICATION_PENDING "verification_pending"
#define CLOUDLICENSES_LICENSE_NOT_ACTIVE "license_not_active"
#define CLOUDLICENSES_REGION_UNAVAILABLE "region_unavailable"
#define CLOUDLICENSES_LEASE_EXPIRED "lease_expired"
#define CLOUDLICENSES_LEASE_RELEASED "lease_released"
#define CLOUDLICENSES_BODY_TOO_LARGE "body_too_large"
#define CLOUDLICENSES_INVALID_FIELD "invalid_field"
#define CLOUDLICENSES_INVALID_ENTITLEMENT "invalid_entitlement"
#define CLOUDLICENSES_VERSION_NOT_ALLOWED "version_not_allowed"
#define CLOUDLICENSES_IDEMPOTENCY_KEY_REUSED "idempotency_key_reused"
#define CLOUDLICENSES_RATE_LIMITED "rate_limited"
#define CLOUDLICENSES_LOGIN_LOCKED "login_locked"
#define CLOUDLICENSES_INTERNAL "internal"
#define CLOUDLICENSES_NO_LEADER "no_leader"
#define CLOUDLICENSES_OVERLOADED "overloaded"
#define CLOUDLICENSES_TENANT_MOVING "tenant_moving"
#define CLOUDLICENSES_STORAGE_FULL "storage_full"
#define CLOUDLICENSES_NOT_CAUGHT_UP "not_caught_up"
#define CLOUDLICENSES_OUTCOME_UNKNOWN "outcome_unknown"
#define CLOUDLICENSES_SEAT_NOT_ALLOWED "seat_not_allowed"
#define CLOUDLICENSES_SEAT_LIMIT_REACHED "seat_limit_reached"
#define CLOUDLICENSES_BORROW_NOT_ALLOWED "borrow_not_allowed"
#define CLOUDLICENSES_LEASE_BORROWED "lease_borrowed"
#define CLOUDLICENSES_TICKET_EXPIRED "ticket_expired"

/* Expands X(class, code) for each code. cloudlicenses.hpp declares its exceptions with it. */
#define CLOUDLICENSES_FOR_EACH_CODE(X) \
    X(MalformedRequestError, CLOUDLICENSES_MALFORMED_REQUEST) \
    X(UnauthenticatedError, CLOUDLICENSES_UNAUTHENTICATED) \
    X(KeyExpiredError, CLOUDLICENSES_KEY_EXPIRED) \
    X(KeyRevokedError, CLOUDLICENSES_KEY_REVOKED) \
    X(PlanLimitExceededError, CLOUDLICENSES_PLAN_LIMIT_EXCEEDED) \
    X(WrongTenantError, CLOUDLICENSES_WRONG_TENANT) \
    X(MissingScopeError, CLOUDLICENSES_MISSING_SCOPE) \
    X(HostnameNotAllowedError, CLOUDLICENSES_HOSTNAME_NOT_ALLOWED) \
    X(IpNotAllowedError, CLOUDLICENSES_IP_NOT_ALLOWED) \
    X(ClientCertificateRequiredError, CLOUDLICENSES_CLIENT_CERTIFICATE_REQUIRED) \
    X(ClientCertificateMismatchError, CLOUDLICENSES_CLIENT_CERTIFICATE_MISMATCH) \
    X(FingerprintBlockedError, CLOUDLICENSES_FINGERPRINT_BLOCKED) \
    X(ForbiddenRoleError, CLOUDLICENSES_FORBIDDEN_ROLE) \
    X(VendorMismatchError, CLOUDLICENSES_VENDOR_MISMATCH) \
    X(VerificationFailedError, CLOUDLICENSES_VERIFICATION_FAILED) \
    X(NotFoundError, CLOUDLICENSES_NOT_FOUND) \
    X(ProductNotFoundError, CLOUDLICENSES_PRODUCT_NOT_FOUND) \
    X(LeaseNotFoundError, CLOUDLICENSES_LEASE_NOT_FOUND) \
    X(TenantNotFoundError, CLOUDLICENSES_TENANT_NOT_FOUND) \
    X(MethodNotAllowedError, CLOUDLICENSES_METHOD_NOT_ALLOWED) \
    X(UnsupportedMediaTypeError, CLOUDLICENSES_UNSUPPORTED_MEDIA_TYPE) \
    X(MisdirectedRequestError, CLOUDLICENSES_MISDIRECTED_REQUEST) \
    X(OpportunityConflictError, CLOUDLICENSES_OPPORTUNITY_CONFLICT) \
    X(LicenseUnavailableError, CLOUDLICENSES_LICENSE_UNAVAILABLE) \
    X(OverageMaxExceededError, CLOUDLICENSES_OVERAGE_MAX_EXCEEDED) \
    X(OverageDeclinedError, CLOUDLICENSES_OVERAGE_DECLINED) \
    X(OverageCapReachedError, CLOUDLICENSES_OVERAGE_CAP_REACHED) \
    X(AlreadyExistsError, CLOUDLICENSES_ALREADY_EXISTS) \
    X(VerificationPendingError, CLOUDLICENSES_VERIFICATION_PENDING) \
    X(LicenseNotActiveError, CLOUDLICENSES_LICENSE_NOT_ACTIVE) \
    X(RegionUnavailableError, CLOUDLICENSES_REGION_UNAVAILABLE) \
    X(LeaseExpiredError, CLOUDLICENSES_LEASE_EXPIRED) \
    X(LeaseReleasedError, CLOUDLICENSES_LEASE_RELEASED) \
    X(BodyTooLargeError, CLOUDLICENSES_BODY_TOO_LARGE) \
    X(InvalidFieldError, CLOUDLICENSES_INVALID_FIELD) \
    X(InvalidEntitlementError, CLOUDLICENSES_INVALID_ENTITLEMENT) \
    X(VersionNotAllowedError, CLOUDLICENSES_VERSION_NOT_ALLOWED) \
    X(IdempotencyKeyReusedError, CLOUDLICENSES_IDEMPOTENCY_KEY_REUSED) \
    X(RateLimitedError, CLOUDLICENSES_RATE_LIMITED) \
    X(LoginLockedError, CLOUDLICENSES_LOGIN_LOCKED) \
    X(InternalError, CLOUDLICENSES_INTERNAL) \
    X(NoLeaderError, CLOUDLICENSES_NO_LEADER) \
    X(OverloadedError, CLOUDLICENSES_OVERLOADED) \
    X(TenantMovingError, CLOUDLICENSES_TENANT_MOVING) \
    X(StorageFullError, CLOUDLICENSES_STORAGE_FULL) \
    X(NotCaughtUpError, CLOUDLICENSES_NOT_CAUGHT_UP) \
    X(OutcomeUnknownError, CLOUDLICENSES_OUTCOME_UNKNOWN) \
    X(SeatNotAllowedError, CLOUDLICENSES_SEAT_NOT_ALLOWED) \
    X(SeatLimitReachedError, CLOUDLICENSES_SEAT_LIMIT_REACHED) \
    X(BorrowNotAllowedError, CLOUDLICENSES_BORROW_NOT_ALLOWED) \
    X(LeaseBorrowedError, CLOUDLICENSES_LEASE_BORROWED) \
    X(TicketExpiredError, CLOUDLICENSES_TICKET_EXPIRED)

#endif
