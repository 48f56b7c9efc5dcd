package txn

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Stretch is how many records a query reads each time it holds the lock, so that long lists
// don't block Apply.
const Stretch = 2048

// MaxScanned limits how many records are examined for one page of a filtered list. The page
// then ends early, and its cursor continues from there.
const MaxScanned = 200_000

// maxPage limits the size of a page, regardless of the requested limit.
const maxPage = 10_000

// PageSize returns the size of a page for a requested limit.
func PageSize(limit int64) int {
	if limit <= 0 {
		return core.DefaultListLimit
	}
	return int(min(limit, maxPage))
}

// ParseCursor parses a decimal cursor. An empty one is the beginning.
func ParseCursor(text string) (uint64, bool) {
	if text == "" {
		return 0, true
	}
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// ReadCost is the work budget needed to read or write a record on disk, for parts that work in steps.
const ReadCost = 50
