package edge

import "math"

// openFiles returns the largest number: Windows has no such limit.
func openFiles() (uint64, error) { return math.MaxUint64, nil }
