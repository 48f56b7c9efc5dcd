//go:build !linux

package slow

import (
	"errors"
	"os"
	"time"
)

var errNeedsLinux = errors.New("only Linux can delay another program's syncs and packets")

// NewDisk fails.
func NewDisk() (*Disk, error) { return nil, errNeedsLinux }

// OpenTun fails.
func OpenTun(string) (*os.File, error) { return nil, errNeedsLinux }

// OpenTap fails.
func OpenTap(string) (*os.File, error) { return nil, errNeedsLinux }

// Carry does nothing, since there are no devices.
func Carry(_, _ *os.File, _ func() time.Duration) {}
