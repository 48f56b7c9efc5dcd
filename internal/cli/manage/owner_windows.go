package manage

// needOwner passes on Windows, where no node runs.
func needOwner(string) error { return nil }
