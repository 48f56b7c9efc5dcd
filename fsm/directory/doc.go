// Package directory is the platform's state machine: tenants and the group that holds each,
// vendors, the intents of sagas, and the cluster's wrapped secrets. Its group is small and
// replicated to every node, so that finding a tenant's placement is a local lookup everywhere.
//
// Its messages are msgpack tuples, whose codecs are generated from their types; run
// `make generate` after a change.
package directory

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen codecs_gen.go -file=.
//msgp:ignore Command Query Config Machine Product
//msgp:shim MoveStage as:uint8 using:uint8/MoveStage mode:cast
//msgp:shim NoticePlace as:uint8 using:uint8/NoticePlace mode:cast
//msgp:shim RegistrationStatus as:string using:string/RegistrationStatus mode:cast
//msgp:shim Switch as:uint8 using:uint8/Switch mode:cast
//msgp:shim VendorMember as:uint8 using:uint8/VendorMember mode:cast
//msgp:shim core.Code as:string using:string/core.Code mode:cast
//msgp:shim core.EventKind as:string using:string/core.EventKind mode:cast
//msgp:shim core.ItemKind as:string using:string/core.ItemKind mode:cast
//msgp:shim core.Lapse as:string using:string/core.Lapse mode:cast
//msgp:shim core.LicenseID as:string using:string/core.LicenseID mode:cast
//msgp:shim core.LicenseStatus as:string using:string/core.LicenseStatus mode:cast
//msgp:shim core.Plan as:string using:string/core.Plan mode:cast
//msgp:shim core.ProductID as:string using:string/core.ProductID mode:cast
//msgp:shim core.TenantID as:string using:string/core.TenantID mode:cast
//msgp:shim core.TenantStatus as:string using:string/core.TenantStatus mode:cast
//msgp:shim core.VendorID as:string using:string/core.VendorID mode:cast
//msgp:shim license.AmendFields as:uint32 using:uint32/license.AmendFields mode:cast
