//go:build !plant

package plant

// On reports whether the named bug is planted; in this build, never.
func On(string) bool { return false }

// ShortOf returns the value at which a counter starts; in this build, zero.
func ShortOf[T ~int64 | ~uint32 | ~uint64](_, _ T) T { return 0 }
