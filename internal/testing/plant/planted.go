//go:build plant

package plant

import "os"

var planted = os.Getenv("CLOUDLICENSES_PLANT")

// On reports whether the named bug is planted.
func On(name string) bool { return planted == name }

var aged = os.Getenv(Aged) != ""

// ShortOf returns the value at which a counter starts: zero, or in an aged process a little short
// of the point where it wraps or expires.
func ShortOf[T ~int64 | ~uint32 | ~uint64](point, by T) T {
	if aged {
		return point - by
	}
	return 0
}
