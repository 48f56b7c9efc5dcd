package license

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// OpReplaceDataKey replaces an account's data key. What lies under the old one is encrypted anew by
// each replica on its own.
var OpReplaceDataKey = Command[ReplaceDataKey, Ack]{Op: 140, Since: 2}

// ReplaceDataKey has the new data key, wrapped.
//
//msgp:tuple ReplaceDataKey
type ReplaceDataKey struct {
	DataKey []byte
}

// The command and the query by which the key of --kek-file is replaced. Every data key gets a successor
// that is wrapped with the new one.
var (
	OpDataKeys    = Command[PutDataKeys, Ack]{Op: 142, Since: 2}
	QueryDataKeys = Query[ListDataKeys, DataKeys]{Op: 142, Since: 2}
)

// DataKey is the key that the records of an account are encrypted with, or those of the group itself.
//
//msgp:tuple DataKey
type DataKey struct {
	Number  uint32        // the account's in the group; 0: the group
	Account core.TenantID // empty: the group
	Wrapped []byte        // empty: the group's first key, which is derived and not stored
}

// NewDataKey replaces a data key, unless it is no longer Old.
//
//msgp:tuple NewDataKey
type NewDataKey struct {
	Number   uint32
	Old, New []byte // wrapped
}

// PutDataKeys replaces data keys. What lies under the old ones is encrypted anew by each replica on its
// own. Idempotent.
//
//msgp:tuple PutDataKeys
type PutDataKeys struct {
	Keys []NewDataKey
}

// ListDataKeys queries up to Limit data keys that this replica has on its disk, in order of Number.
//
//msgp:tuple ListDataKeys
type ListDataKeys struct {
	From  uint32
	Limit int64
}

// DataKeys is a page of data keys.
//
//msgp:tuple DataKeys
type DataKeys struct {
	Code core.Code
	Keys []DataKey
	Next uint32 // where the next page begins; 0: this was the last
	// Replacing means that the replica may still have records under keys that were replaced.
	Replacing    bool
	AppliedIndex uint64
}
