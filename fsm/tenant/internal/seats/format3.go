package seats

// isRoughPreview reports whether a request is a preview of format 3. That overlooks people who have left and fallbacks within
// one pool, and doesn't say when a pool is too small.
func (d Decider) isRoughPreview(preview bool) bool { return preview && d.Format < 4 }
