package wire

// Headers of the API, in the canonical form that fasthttp uses.
const (
	HeaderRequestID   = "X-Request-Id"
	HeaderApplied     = "X-Applied-Index"
	HeaderStaleness   = "X-Staleness-Ms"
	HeaderMinIndex    = "X-Min-Index"
	HeaderLeader      = "X-Leader"
	HeaderReplayed    = "Idempotency-Replayed"
	HeaderIdempotency = "Idempotency-Key"
	HeaderHostname    = "X-Hostname"
	HeaderFingerprint = "X-App-Fingerprint"
	HeaderBinary      = "X-App-Binary"
	HeaderMachine     = "X-Machine-Id"
	HeaderAgentKey    = "X-Agent-Key"
	HeaderLibVersion  = "X-Lib-Version"
	HeaderTraceParent = "Traceparent"

	TypeMessagePack = "application/vnd.msgpack"

	TypeJSON    = "application/json"
	TypeProblem = "application/problem+json"
	TypeCSV     = "text/csv"
	TypeLines   = "application/jsonl"
)

// HeaderLanguage asks for a language. Accept-Language does not: many HTTP libraries send the
// system's by themselves, and programs that never asked would find other words in their logs.
const HeaderLanguage = "X-Language"

// On the vendors' host the key or session itself determines the vendor. A key may do
// everything that an administrator of its vendor may, except manage people: users, sessions
// and passwords are reserved for users. One with the scope metrics:read may only read metrics.

// HeaderVendorID names the vendor that a request is for.
const HeaderVendorID = "X-Vendor-Id"
