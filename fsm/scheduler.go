package fsm

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
)

// scheduler starts Pebble's compactions.
type scheduler struct{ pebble.CompactionScheduler }

// newScheduler returns one without a timer. The default wakes up ten times a second to check whether more compactions may
// run. With at most one at a time, the next can only begin when one ends.
func newScheduler() scheduler {
	return scheduler{pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()}
}

// Register implements pebble.CompactionScheduler.
func (s scheduler) Register(goroutines int, db pebble.DBForCompaction) {
	s.CompactionScheduler.Register(goroutines, scheduledDB{db})
}

type scheduledDB struct{ pebble.DBForCompaction }

// Schedule skips a compaction that was canceled while it waited, as happens when a store closes. Pebble 2.1.7 still has it as
// its next pick, and panics. By then it has dropped that pick and changed nothing else, and it releases its locks.
func (db scheduledDB) Schedule(grant pebble.CompactionGrantHandle) (started bool) {
	defer func() {
		recovered := recover()
		if recovered == nil {
			return
		}
		if !strings.HasPrefix(fmt.Sprint(recovered), "did not find manual compaction") {
			panic(recovered)
		}
		started = db.Schedule(grant) // nothing else would ask for the next one
	}()
	return db.DBForCompaction.Schedule(grant)
}
