package seats

// isRoughPreview reports whether a request is a preview of format 3. Such a preview ignores people who have left and fallbacks within
// one pool, and does not report that a pool is too small.
func (d Decider) isRoughPreview(preview bool) bool { return preview && d.Format < 4 }
