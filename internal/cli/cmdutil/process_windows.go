package cmdutil

// DisableCoreDumps does nothing on Windows.
func DisableCoreDumps() error { return nil }
