package keys

// equalLower reports whether text equals lower, ignoring the case of ASCII letters. There is
// no Unicode case folding: the Kelvin sign does not match "k".
func equalLower(text, lower string) bool {
	if len(text) != len(lower) {
		return false
	}
	for i := range len(text) {
		c := text[i]
		if c >= 'A' && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != lower[i] {
			return false
		}
	}
	return true
}
