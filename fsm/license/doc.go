// Package license defines the messages of the tenant machine (package tenant): its commands
// and queries, with their payloads and results.
//
// A message is a msgpack tuple. Its codec is generated from its type; run `make generate`
// after a change.
package license

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file=. -o=codecs_gen.go -io=false -tests=false
//msgp:limit arrays:65536 maps:0
//msgp:ignore Command Query InvoiceMessage Terms
//msgp:shim AmendFields as:uint32 using:uint32/AmendFields mode:cast
//msgp:shim Changed as:uint8 using:uint8/Changed mode:cast
//msgp:shim RatePolicy as:uint8 using:uint8/RatePolicy mode:cast
//msgp:shim RequestStatus as:string using:string/RequestStatus mode:cast
//msgp:shim Restricted as:uint8 using:uint8/Restricted mode:cast
//msgp:shim RuleParts as:uint8 using:uint8/RuleParts mode:cast
//msgp:shim RuleKind as:string using:string/RuleKind mode:cast
//msgp:shim Trait as:string using:string/Trait mode:cast
//msgp:shim News as:uint8 using:uint8/News mode:cast
//msgp:shim cloudlicenses.AlertID as:uint64 using:uint64/cloudlicenses.AlertID mode:cast
//msgp:shim cloudlicenses.AlertRule as:string using:string/cloudlicenses.AlertRule mode:cast
//msgp:shim cloudlicenses.AlertStatus as:string using:string/cloudlicenses.AlertStatus mode:cast
//msgp:shim cloudlicenses.BillingCycle as:string using:string/cloudlicenses.BillingCycle mode:cast
//msgp:shim cloudlicenses.ClientCAID as:string using:string/cloudlicenses.ClientCAID mode:cast
//msgp:shim cloudlicenses.Code as:string using:string/cloudlicenses.Code mode:cast
//msgp:shim cloudlicenses.CostAxis as:string using:string/cloudlicenses.CostAxis mode:cast
//msgp:shim cloudlicenses.Currency as:string using:string/cloudlicenses.Currency mode:cast
//msgp:shim cloudlicenses.DeliveryState as:string using:string/cloudlicenses.DeliveryState mode:cast
//msgp:shim cloudlicenses.DisabledReason as:string using:string/cloudlicenses.DisabledReason mode:cast
//msgp:shim cloudlicenses.EndReason as:uint8 using:uint8/cloudlicenses.EndReason mode:cast
//msgp:shim cloudlicenses.EndpointFormat as:string using:string/cloudlicenses.EndpointFormat mode:cast
//msgp:shim cloudlicenses.EndpointID as:string using:string/cloudlicenses.EndpointID mode:cast
//msgp:shim cloudlicenses.EventKind as:string using:string/cloudlicenses.EventKind mode:cast
//msgp:shim cloudlicenses.FingerprintID as:uint64 using:uint64/cloudlicenses.FingerprintID mode:cast
//msgp:shim cloudlicenses.FingerprintMode as:string using:string/cloudlicenses.FingerprintMode mode:cast
//msgp:shim cloudlicenses.FingerprintStatus as:string using:string/cloudlicenses.FingerprintStatus mode:cast
//msgp:shim cloudlicenses.KeyID as:string using:string/cloudlicenses.KeyID mode:cast
//msgp:shim cloudlicenses.Layer as:string using:string/cloudlicenses.Layer mode:cast
//msgp:shim cloudlicenses.LeaseID as:uint64 using:uint64/cloudlicenses.LeaseID mode:cast
//msgp:shim cloudlicenses.LeaseType as:string using:string/cloudlicenses.LeaseType mode:cast
//msgp:shim cloudlicenses.LicenseID as:string using:string/cloudlicenses.LicenseID mode:cast
//msgp:shim cloudlicenses.LicenseStatus as:string using:string/cloudlicenses.LicenseStatus mode:cast
//msgp:shim cloudlicenses.OverageUnit as:uint8 using:uint8/cloudlicenses.OverageUnit mode:cast
//msgp:shim cloudlicenses.Plan as:string using:string/cloudlicenses.Plan mode:cast
//msgp:shim cloudlicenses.ProductID as:string using:string/cloudlicenses.ProductID mode:cast
//msgp:shim cloudlicenses.Language as:string using:string/cloudlicenses.Language mode:cast
//msgp:shim cloudlicenses.Role as:string using:string/cloudlicenses.Role mode:cast
//msgp:shim cloudlicenses.Scope as:uint8 using:uint8/cloudlicenses.Scope mode:cast
//msgp:shim cloudlicenses.Share as:uint8 using:uint8/cloudlicenses.Share mode:cast
//msgp:shim cloudlicenses.TenantID as:string using:string/cloudlicenses.TenantID mode:cast
//msgp:shim cloudlicenses.TenantStatus as:string using:string/cloudlicenses.TenantStatus mode:cast
//msgp:shim cloudlicenses.TokenPurpose as:string using:string/cloudlicenses.TokenPurpose mode:cast
//msgp:shim cloudlicenses.UserID as:string using:string/cloudlicenses.UserID mode:cast
//msgp:shim cloudlicenses.UserStatus as:string using:string/cloudlicenses.UserStatus mode:cast
//msgp:shim cloudlicenses.VendorID as:string using:string/cloudlicenses.VendorID mode:cast
