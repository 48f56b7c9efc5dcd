package core

// Language is a language in which the platform writes to people, as its tag of BCP 47. The zero
// value stands for English.
type Language string

// The languages of the portals, mails and problems.
const (
	English Language = "en"
	German  Language = "de"
)

// Valid reports whether l is one of the languages.
func (l Language) Valid() bool { return l == English || l == German }

// In returns the one of two texts, or sets of texts, that is in the language.
func In[T any](l Language, english, german T) T {
	if l == German {
		return german
	}
	return english
}
