package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// Dump calls visit with every record in a machine's folder, which must not be in use. The
// messages of a record are one after the other; what precedes them in an audit block is left out.
func Dump(cfg Config, visit func(key, messages []byte) error) error {
	return fsm.ReadRecords(cfg.store(), func(key, value []byte) error {
		switch key[0] {
		case layout.PrefixAudit:
			value = value[min(len(value), auditlog.HeaderSize):]
		case layout.PrefixAuditRun:
			var err error
			if value, err = audit.Messages(value); err != nil {
				return err
			}
		}
		return visit(key, value)
	})
}

// CommandName returns the name of a command's payload type; empty: there is no such command.
func CommandName(op fsm.Op) string {
	if o := operations[op]; o != nil {
		return o.name
	}
	return ""
}
