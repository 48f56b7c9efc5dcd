// Code generated from api/openapi.yaml by clients/generate. DO NOT EDIT.

package com.cloudlicenses;

/**
 * An exception for each error code of the API, such as {@link LicenseUnavailable}. A code that this
 * version does not know is a plain {@link RefusedException}.
 */
public final class Refused {
  private Refused() {}

  static RefusedException of(Problem problem) {
    return switch (problem.code()) {
      case "malformed_request" -> new MalformedRequest(problem);
      case "unauthenticated" -> new Unauthenticated(problem);
      case "key_expired" -> new KeyExpired(problem);
      case "key_revoked" -> new KeyRevoked(problem);
      case "plan_limit_exceeded" -> new PlanLimitExceeded(problem);
      case "wrong_tenant" -> new WrongTenant(problem);
      case "missing_scope" -> new MissingScope(problem);
      case "hostname_not_allowed" -> new HostnameNotAllowed(problem);
      case "ip_not_allowed" -> new IpNotAllowed(problem);
      case "client_certificate_required" -> new ClientCertificateRequired(problem);
      case "client_certificate_mismatch" -> new ClientCertificateMismatch(problem);
      case "fingerprint_blocked" -> new FingerprintBlocked(problem);
      case "forbidden_role" -> new ForbiddenRole(problem);
      case "vendor_mismatch" -> new VendorMismatch(problem);
      case "verification_failed" -> new VerificationFailed(problem);
      case "not_found" -> new NotFound(problem);
      case "product_not_found" -> new ProductNotFound(problem);
      case "lease_not_found" -> new LeaseNotFound(problem);
      case "tenant_not_found" -> new TenantNotFound(problem);
      case "method_not_allowed" -> new MethodNotAllowed(problem);
      case "unsupported_media_type" -> new UnsupportedMediaType(problem);
      case "misdirected_request" -> new MisdirectedRequest(problem);
      case "opportunity_conflict" -> new OpportunityConflict(problem);
      case "license_unavailable" -> new LicenseUnavailable(problem);
      case "overage_max_exceeded" -> new OverageMaxExceeded(problem);
      case "overage_declined" -> new OverageDeclined(problem);
      case "overage_cap_reached" -> new OverageCapReached(problem);
      case "already_exists" -> new AlreadyExists(problem);
      case "verification_pending" -> new VerificationPending(problem);
      case "license_not_active" -> new LicenseNotActive(problem);
      case "region_unavailable" -> new RegionUnavailable(problem);
      case "lease_expired" -> new LeaseExpired(problem);
      case "lease_released" -> new LeaseReleased(problem);
      case "body_too_large" -> new BodyTooLarge(problem);
      case "invalid_field" -> new InvalidField(problem);
      case "invalid_entitlement" -> new InvalidEntitlement(problem);
      case "version_not_allowed" -> new VersionNotAllowed(problem);
      case "idempotency_key_reused" -> new IdempotencyKeyReused(problem);
      case "rate_limited" -> new RateLimited(problem);
      case "login_locked" -> new LoginLocked(problem);
      case "internal" -> new Internal(problem);
      case "no_leader" -> new NoLeader(problem);
      case "overloaded" -> new Overloaded(problem);
      case "tenant_moving" -> new TenantMoving(problem);
      case "storage_full" -> new StorageFull(problem);
      case "not_caught_up" -> new NotCaughtUp(problem);
      case "outcome_unknown" -> new OutcomeUnknown(problem);
      case "seat_not_allowed" -> new SeatNotAllowed(problem);
      case "seat_limit_reached" -> new SeatLimitReached(problem);
      case "borrow_not_allowed" -> new BorrowNotAllowed(problem);
      case "lease_borrowed" -> new LeaseBorrowed(problem);
      case "ticket_expired" -> new TicketExpired(problem);
      default -> new RefusedException(problem);
    };
  }

  /** The refusal {@code malformed_request}. */
  public static final class MalformedRequest extends RefusedException {
    private static final long serialVersionUID = 1L;

    private MalformedRequest(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code unauthenticated}. */
  public static final class Unauthenticated extends RefusedException {
    private static final long serialVersionUID = 1L;

    private Unauthenticated(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code key_expired}. */
  public static final class KeyExpired extends RefusedException {
    private static final long serialVersionUID = 1L;

    private KeyExpired(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code key_revoked}. */
  public static final class KeyRevoked extends RefusedException {
    private static final long serialVersionUID = 1L;

    private KeyRevoked(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code plan_limit_exceeded}. */
  public static final class PlanLimitExceeded extends RefusedException {
    private static final long serialVersionUID = 1L;

    private PlanLimitExceeded(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code wrong_tenant}. */
  public static final class WrongTenant extends RefusedException {
    private static final long serialVersionUID = 1L;

    private WrongTenant(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code missing_scope}. */
  public static final class MissingScope extends RefusedException {
    private static final long serialVersionUID = 1L;

    private MissingScope(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code hostname_not_allowed}. */
  public static final class HostnameNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private HostnameNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code ip_not_allowed}. */
  public static final class IpNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private IpNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code client_certificate_required}. */
  public static final class ClientCertificateRequired extends RefusedException {
    private static final long serialVersionUID = 1L;

    private ClientCertificateRequired(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code client_certificate_mismatch}. */
  public static final class ClientCertificateMismatch extends RefusedException {
    private static final long serialVersionUID = 1L;

    private ClientCertificateMismatch(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code fingerprint_blocked}. */
  public static final class FingerprintBlocked extends RefusedException {
    private static final long serialVersionUID = 1L;

    private FingerprintBlocked(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code forbidden_role}. */
  public static final class ForbiddenRole extends RefusedException {
    private static final long serialVersionUID = 1L;

    private ForbiddenRole(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code vendor_mismatch}. */
  public static final class VendorMismatch extends RefusedException {
    private static final long serialVersionUID = 1L;

    private VendorMismatch(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code verification_failed}. */
  public static final class VerificationFailed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private VerificationFailed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code not_found}. */
  public static final class NotFound extends RefusedException {
    private static final long serialVersionUID = 1L;

    private NotFound(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code product_not_found}. */
  public static final class ProductNotFound extends RefusedException {
    private static final long serialVersionUID = 1L;

    private ProductNotFound(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code lease_not_found}. */
  public static final class LeaseNotFound extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LeaseNotFound(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code tenant_not_found}. */
  public static final class TenantNotFound extends RefusedException {
    private static final long serialVersionUID = 1L;

    private TenantNotFound(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code method_not_allowed}. */
  public static final class MethodNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private MethodNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code unsupported_media_type}. */
  public static final class UnsupportedMediaType extends RefusedException {
    private static final long serialVersionUID = 1L;

    private UnsupportedMediaType(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code misdirected_request}. */
  public static final class MisdirectedRequest extends RefusedException {
    private static final long serialVersionUID = 1L;

    private MisdirectedRequest(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code opportunity_conflict}. */
  public static final class OpportunityConflict extends RefusedException {
    private static final long serialVersionUID = 1L;

    private OpportunityConflict(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code license_unavailable}. */
  public static final class LicenseUnavailable extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LicenseUnavailable(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code overage_max_exceeded}. */
  public static final class OverageMaxExceeded extends RefusedException {
    private static final long serialVersionUID = 1L;

    private OverageMaxExceeded(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code overage_declined}. */
  public static final class OverageDeclined extends RefusedException {
    private static final long serialVersionUID = 1L;

    private OverageDeclined(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code overage_cap_reached}. */
  public static final class OverageCapReached extends RefusedException {
    private static final long serialVersionUID = 1L;

    private OverageCapReached(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code already_exists}. */
  public static final class AlreadyExists extends RefusedException {
    private static final long serialVersionUID = 1L;

    private AlreadyExists(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code verification_pending}. */
  public static final class VerificationPending extends RefusedException {
    private static final long serialVersionUID = 1L;

    private VerificationPending(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code license_not_active}. */
  public static final class LicenseNotActive extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LicenseNotActive(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code region_unavailable}. */
  public static final class RegionUnavailable extends RefusedException {
    private static final long serialVersionUID = 1L;

    private RegionUnavailable(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code lease_expired}. */
  public static final class LeaseExpired extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LeaseExpired(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code lease_released}. */
  public static final class LeaseReleased extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LeaseReleased(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code body_too_large}. */
  public static final class BodyTooLarge extends RefusedException {
    private static final long serialVersionUID = 1L;

    private BodyTooLarge(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code invalid_field}. */
  public static final class InvalidField extends RefusedException {
    private static final long serialVersionUID = 1L;

    private InvalidField(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code invalid_entitlement}. */
  public static final class InvalidEntitlement extends RefusedException {
    private static final long serialVersionUID = 1L;

    private InvalidEntitlement(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code version_not_allowed}. */
  public static final class VersionNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private VersionNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code idempotency_key_reused}. */
  public static final class IdempotencyKeyReused extends RefusedException {
    private static final long serialVersionUID = 1L;

    private IdempotencyKeyReused(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code rate_limited}. */
  public static final class RateLimited extends RefusedException {
    private static final long serialVersionUID = 1L;

    private RateLimited(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code login_locked}. */
  public static final class LoginLocked extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LoginLocked(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code internal}. */
  public static final class Internal extends RefusedException {
    private static final long serialVersionUID = 1L;

    private Internal(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code no_leader}. */
  public static final class NoLeader extends RefusedException {
    private static final long serialVersionUID = 1L;

    private NoLeader(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code overloaded}. */
  public static final class Overloaded extends RefusedException {
    private static final long serialVersionUID = 1L;

    private Overloaded(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code tenant_moving}. */
  public static final class TenantMoving extends RefusedException {
    private static final long serialVersionUID = 1L;

    private TenantMoving(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code storage_full}. */
  public static final class StorageFull extends RefusedException {
    private static final long serialVersionUID = 1L;

    private StorageFull(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code not_caught_up}. */
  public static final class NotCaughtUp extends RefusedException {
    private static final long serialVersionUID = 1L;

    private NotCaughtUp(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code outcome_unknown}. */
  public static final class OutcomeUnknown extends RefusedException {
    private static final long serialVersionUID = 1L;

    private OutcomeUnknown(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code seat_not_allowed}. */
  public static final class SeatNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private SeatNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code seat_limit_reached}. */
  public static final class SeatLimitReached extends RefusedException {
    private static final long serialVersionUID = 1L;

    private SeatLimitReached(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code borrow_not_allowed}. */
  public static final class BorrowNotAllowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private BorrowNotAllowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code lease_borrowed}. */
  public static final class LeaseBorrowed extends RefusedException {
    private static final long serialVersionUID = 1L;

    private LeaseBorrowed(Problem problem) {
      super(problem);
    }
  }

  /** The refusal {@code ticket_expired}. */
  public static final class TicketExpired extends RefusedException {
    private static final long serialVersionUID = 1L;

    private TicketExpired(Problem problem) {
      super(problem);
    }
  }
}
