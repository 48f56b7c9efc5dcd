//go:build !linux

package slowdisk

import "errors"

// New fails: only Linux can delay another program's calls.
func New() (*Disk, error) { return nil, errors.New("a slow disk needs Linux") }
