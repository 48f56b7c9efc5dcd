package core

// Salesforce writes the id of a record in two forms: 15 characters, whose case counts, or the same
// with 3 more, which say what is upper case: the first for the first five characters, and so on.
const (
	salesforceShort = 15
	salesforceLong  = 18
	salesforceCases = "ABCDEFGHIJKLMNOPQRSTUVWXYZ012345" // by the bits of upper-case characters, the first being 1
)

// OtherCRMForm returns the other form of a CRM's id of an account or an opportunity; "" if it has
// none.
func OtherCRMForm(id string) string {
	if len(id) != salesforceShort && len(id) != salesforceLong {
		return ""
	}
	short := id[:salesforceShort]
	var bits [salesforceLong - salesforceShort]int
	for i := range len(short) {
		switch c := short[i]; {
		case c >= 'A' && c <= 'Z':
			bits[i/5] |= 1 << (i % 5)
		case (c < 'a' || c > 'z') && (c < '0' || c > '9'):
			return ""
		}
	}
	long := short + string([]byte{salesforceCases[bits[0]], salesforceCases[bits[1]], salesforceCases[bits[2]]})
	switch {
	case len(id) == salesforceShort:
		return long
	case id == long:
		return short
	default:
		return ""
	}
}

// SameCRMID reports whether two ids of a CRM mean the same record.
func SameCRMID(a, b string) bool { return a == b || b != "" && OtherCRMForm(a) == b }
