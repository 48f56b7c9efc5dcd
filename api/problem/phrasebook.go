package problem

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Handlers and machines word their refusals in English, for programs and their authors. For a
// request that names a language, the finished problem is reworded from a phrasebook, so no check
// has to know who reads it. TestProblemsHaveGerman keeps the German one complete.

// phrase is a text of a problem, and what is said in its place.
type phrase struct{ english, said string }

// phrasebook rewords texts. In the English of a phrase, %d stands for a number and %s for any text,
// but in a short phrase, which might fit other sentences too, only for a word or a list of words.
// What is said has a %s for each, in the same order.
type phrasebook struct {
	exact     map[string]string
	patterns  []phrasePattern   // the longest first
	arguments map[string]string // words that are replaced where they are an argument
	or        string            // before the last word of a list
}

type phrasePattern struct {
	english *regexp.Regexp
	said    []string // the parts around the arguments
}

// shortPhrase is the length, in bytes, below which a phrase is short.
const shortPhrase = 20

const (
	numberPattern = `(\d+)`
	listPattern   = `([^\s,]+(?:, [^\s,]+)*(?: or \S+)?)`
	textPattern   = `(.+?)`
)

func newPhrasebook(phrases []phrase, arguments map[string]string, or string) *phrasebook {
	b := &phrasebook{exact: make(map[string]string), arguments: arguments, or: or}
	slices.SortStableFunc(phrases, func(a, b phrase) int { return cmp.Compare(len(b.english), len(a.english)) })
	for _, p := range phrases {
		text := textPattern
		if len(p.english) < shortPhrase {
			text = listPattern
		}
		quoted := regexp.QuoteMeta(p.english)
		if source := strings.NewReplacer("%d", numberPattern, "%s", text).Replace(quoted); source != quoted {
			b.patterns = append(b.patterns, phrasePattern{regexp.MustCompile("^" + source + "$"), strings.Split(p.said, "%s")})
		} else if p.said != "" {
			b.exact[p.english] = p.said
		}
	}
	return b
}

// find returns what is said in place of a text, if the book has it.
func (b *phrasebook) find(english string) (string, bool) {
	if said, ok := b.exact[english]; ok {
		return said, true
	}
	for _, p := range b.patterns {
		found := p.english.FindStringSubmatch(english)
		if len(found) < len(p.said) {
			continue
		}
		var said strings.Builder
		said.WriteString(p.said[0])
		for i, part := range p.said[1:] {
			said.WriteString(cmp.Or(b.arguments[found[i+1]], strings.Replace(found[i+1], " or ", b.or, 1)))
			said.WriteString(part)
		}
		return said.String(), true
	}
	return english, false
}

// Say returns what is said in place of a text, or the text itself. A nil book rewords nothing.
func (b *phrasebook) Say(english string) string {
	if b == nil {
		return english
	}
	said, _ := b.find(english)
	return said
}

// reword returns the detail and the field errors of a problem. Problems are shared, so p is left alone.
func (b *phrasebook) reword(p *Problem, detail string) (string, Fields) {
	if b == nil {
		return detail, p.Invalid
	}
	invalid := slices.Clone(p.Invalid)
	for i := range invalid {
		invalid[i].Detail = b.Say(invalid[i].Detail)
	}
	if len(invalid) == 1 && strings.HasSuffix(detail, ": "+p.Invalid[0].Detail) { // it names the field as programs do
		detail = "the body has invalid fields"
	}
	return b.Say(detail), invalid
}

var germanBook = sync.OnceValue(func() *phrasebook {
	phrases := slices.Clone(germanDetails)
	for i := range Types {
		m := &Types[i]
		phrases = append(phrases, phrase{m.Title, germanTypes[m.Code].title}, phrase{m.detail, germanTypes[m.Code].detail})
	}
	for why, said := range germanWords {
		phrases = append(phrases, phrase{Words[why], said})
	}
	slices.SortFunc(phrases, func(a, b phrase) int { return cmp.Compare(a.english, b.english) }) // the same on every node
	return newPhrasebook(phrases, germanArguments, " oder ")
})

var plainBook = sync.OnceValue(func() *phrasebook { return newPhrasebook(slices.Clone(plainDetails), nil, " or ") })

// phrasebookOf returns the book for a request that names the language, or nil.
func phrasebookOf(asked core.Language) *phrasebook {
	switch asked {
	case core.German:
		return germanBook()
	case core.English:
		return plainBook()
	}
	return nil
}

// Say returns a detail in a language.
func Say(language core.Language, english string) string { return phrasebookOf(language).Say(english) }
