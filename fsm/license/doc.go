// Package license defines the messages of the tenant machine (package tenant): its commands
// and queries, with their payloads and results.
//
// A message is a msgpack tuple. Its codec is generated from its type; run `make generate`
// after a change.
package license

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen codecs_gen.go -file=.
//msgp:ignore EntryKind Command Query InvoiceMessage Terms
//msgp:shim AmendFields as:uint32 using:uint32/AmendFields mode:cast
//msgp:shim Changed as:uint8 using:uint8/Changed mode:cast
//msgp:shim Grace as:int32 using:int32/Grace mode:cast
//msgp:shim RatePolicy as:uint8 using:uint8/RatePolicy mode:cast
//msgp:shim RequestStatus as:string using:string/RequestStatus mode:cast
//msgp:shim Restricted as:uint8 using:uint8/Restricted mode:cast
//msgp:shim RuleParts as:uint8 using:uint8/RuleParts mode:cast
//msgp:shim RuleKind as:string using:string/RuleKind mode:cast
//msgp:shim Trait as:string using:string/Trait mode:cast
//msgp:shim BelongingKind as:string using:string/BelongingKind mode:cast
//msgp:shim Claim as:uint8 using:uint8/Claim mode:cast
//msgp:shim Unknown as:string using:string/Unknown mode:cast
//msgp:shim News as:uint8 using:uint8/News mode:cast
//msgp:shim core.AlertID as:uint64 using:uint64/core.AlertID mode:cast
//msgp:shim core.AlertRule as:string using:string/core.AlertRule mode:cast
//msgp:shim core.AlertStatus as:string using:string/core.AlertStatus mode:cast
//msgp:shim core.BillingCycle as:string using:string/core.BillingCycle mode:cast
//msgp:shim core.ClientCAID as:string using:string/core.ClientCAID mode:cast
//msgp:shim core.Code as:string using:string/core.Code mode:cast
//msgp:shim core.Circle as:string using:string/core.Circle mode:cast
//msgp:shim core.CostAxis as:string using:string/core.CostAxis mode:cast
//msgp:shim core.Currency as:string using:string/core.Currency mode:cast
//msgp:shim core.DeliveryState as:string using:string/core.DeliveryState mode:cast
//msgp:shim core.DisabledReason as:string using:string/core.DisabledReason mode:cast
//msgp:shim core.EndReason as:uint8 using:uint8/core.EndReason mode:cast
//msgp:shim core.EndpointFormat as:string using:string/core.EndpointFormat mode:cast
//msgp:shim core.EndpointID as:string using:string/core.EndpointID mode:cast
//msgp:shim core.EventKind as:string using:string/core.EventKind mode:cast
//msgp:shim core.FingerprintID as:uint64 using:uint64/core.FingerprintID mode:cast
//msgp:shim core.FingerprintMode as:string using:string/core.FingerprintMode mode:cast
//msgp:shim core.FingerprintStatus as:string using:string/core.FingerprintStatus mode:cast
//msgp:shim core.KeyID as:string using:string/core.KeyID mode:cast
//msgp:shim core.Layer as:string using:string/core.Layer mode:cast
//msgp:shim core.LeaseID as:uint64 using:uint64/core.LeaseID mode:cast
//msgp:shim core.LeaseType as:string using:string/core.LeaseType mode:cast
//msgp:shim core.LicenseID as:string using:string/core.LicenseID mode:cast
//msgp:shim core.LicenseStatus as:string using:string/core.LicenseStatus mode:cast
//msgp:shim core.OverageUnit as:uint8 using:uint8/core.OverageUnit mode:cast
//msgp:shim core.Plan as:string using:string/core.Plan mode:cast
//msgp:shim core.ProductID as:string using:string/core.ProductID mode:cast
//msgp:shim core.Language as:string using:string/core.Language mode:cast
//msgp:shim core.Role as:string using:string/core.Role mode:cast
//msgp:shim core.Scope as:uint8 using:uint8/core.Scope mode:cast
//msgp:shim core.Share as:uint8 using:uint8/core.Share mode:cast
//msgp:shim core.Size as:uint8 using:uint8/core.Size mode:cast
//msgp:shim core.TenantID as:string using:string/core.TenantID mode:cast
//msgp:shim core.TenantStatus as:string using:string/core.TenantStatus mode:cast
//msgp:shim core.TokenPurpose as:string using:string/core.TokenPurpose mode:cast
//msgp:shim core.UserID as:string using:string/core.UserID mode:cast
//msgp:shim core.UserStatus as:string using:string/core.UserStatus mode:cast
//msgp:shim core.VendorID as:string using:string/core.VendorID mode:cast
