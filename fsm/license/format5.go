package license

// MaxLength bounds each list and byte string in a command up to format 5, except in Page and PutClientCRL. A node of
// release 1.1.0 stops at an entry with a longer one, so the leader refuses such a command. Results and records have no such limit.
const MaxLength = 64 << 10
