package charges

import (
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Book is a tenant's overage records, for the duration of a command.
type Book struct {
	*supply.Moment
	Writer
	Tenant     uint32
	Licenses   map[core.LicenseID]*supply.License
	Keys       *keys.Table
	Store      txn.Records
	Budget     *int // the work that is left for the command
	FullBudget int
}

// Writer makes a Book's changes to its tenant.
type Writer interface {
	// NextSequence returns the number for a new overage record.
	NextSequence() uint64
	Put(key []byte, record msgp.Marshaler)
	TouchLicense(*supply.License)
	TouchKey(*keys.Key)
	Audit(*license.Audit)
}

// ReadCost is the work of reading a record.
const ReadCost = 20
