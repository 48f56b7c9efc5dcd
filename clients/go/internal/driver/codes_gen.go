// Code generated from api/openapi.yaml. DO NOT EDIT.

package main

import licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"

// codeName returns the name of the constant that a code equals.
func codeName(code licenseclient.Code) string {
	switch code {
	case licenseclient.ErrMalformedRequest:
		return "ErrMalformedRequest"
	case licenseclient.ErrUnauthenticated:
		return "ErrUnauthenticated"
	case licenseclient.ErrKeyExpired:
		return "ErrKeyExpired"
	case licenseclient.ErrKeyRevoked:
		return "ErrKeyRevoked"
	case licenseclient.ErrPlanLimitExceeded:
		return "ErrPlanLimitExceeded"
	case licenseclient.ErrWrongTenant:
		return "ErrWrongTenant"
	case licenseclient.ErrMissingScope:
		return "ErrMissingScope"
	case licenseclient.ErrHostnameNotAllowed:
		return "ErrHostnameNotAllowed"
	case licenseclient.ErrIPNotAllowed:
		return "ErrIPNotAllowed"
	case licenseclient.ErrClientCertificateRequired:
		return "ErrClientCertificateRequired"
	case licenseclient.ErrClientCertificateMismatch:
		return "ErrClientCertificateMismatch"
	case licenseclient.ErrFingerprintBlocked:
		return "ErrFingerprintBlocked"
	case licenseclient.ErrForbiddenRole:
		return "ErrForbiddenRole"
	case licenseclient.ErrVendorMismatch:
		return "ErrVendorMismatch"
	case licenseclient.ErrVerificationFailed:
		return "ErrVerificationFailed"
	case licenseclient.ErrNotFound:
		return "ErrNotFound"
	case licenseclient.ErrProductNotFound:
		return "ErrProductNotFound"
	case licenseclient.ErrLeaseNotFound:
		return "ErrLeaseNotFound"
	case licenseclient.ErrTenantNotFound:
		return "ErrTenantNotFound"
	case licenseclient.ErrMethodNotAllowed:
		return "ErrMethodNotAllowed"
	case licenseclient.ErrUnsupportedMediaType:
		return "ErrUnsupportedMediaType"
	case licenseclient.ErrMisdirectedRequest:
		return "ErrMisdirectedRequest"
	case licenseclient.ErrOpportunityConflict:
		return "ErrOpportunityConflict"
	case licenseclient.ErrLicenseUnavailable:
		return "ErrLicenseUnavailable"
	case licenseclient.ErrOverageMaxExceeded:
		return "ErrOverageMaxExceeded"
	case licenseclient.ErrOverageDeclined:
		return "ErrOverageDeclined"
	case licenseclient.ErrOverageCapReached:
		return "ErrOverageCapReached"
	case licenseclient.ErrAlreadyExists:
		return "ErrAlreadyExists"
	case licenseclient.ErrVerificationPending:
		return "ErrVerificationPending"
	case licenseclient.ErrLicenseNotActive:
		return "ErrLicenseNotActive"
	case licenseclient.ErrRegionUnavailable:
		return "ErrRegionUnavailable"
	case licenseclient.ErrLeaseExpired:
		return "ErrLeaseExpired"
	case licenseclient.ErrLeaseReleased:
		return "ErrLeaseReleased"
	case licenseclient.ErrBodyTooLarge:
		return "ErrBodyTooLarge"
	case licenseclient.ErrInvalidField:
		return "ErrInvalidField"
	case licenseclient.ErrInvalidEntitlement:
		return "ErrInvalidEntitlement"
	case licenseclient.ErrVersionNotAllowed:
		return "ErrVersionNotAllowed"
	case licenseclient.ErrIdempotencyKeyReused:
		return "ErrIdempotencyKeyReused"
	case licenseclient.ErrRateLimited:
		return "ErrRateLimited"
	case licenseclient.ErrLoginLocked:
		return "ErrLoginLocked"
	case licenseclient.ErrInternal:
		return "ErrInternal"
	case licenseclient.ErrNoLeader:
		return "ErrNoLeader"
	case licenseclient.ErrOverloaded:
		return "ErrOverloaded"
	case licenseclient.ErrTenantMoving:
		return "ErrTenantMoving"
	case licenseclient.ErrStorageFull:
		return "ErrStorageFull"
	case licenseclient.ErrNotCaughtUp:
		return "ErrNotCaughtUp"
	case licenseclient.ErrOutcomeUnknown:
		return "ErrOutcomeUnknown"
	}
	return ""
}
