package problem

import (
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Message is a text that can be said in any language. As in gettext, its key is its English for programs and their
// authors, with a %s or %d for each argument. A key without arguments is said as it is, whatever it contains.
type Message struct {
	Key string
	// Args are numbers and words, or texts that are translated themselves: errors, Messages and OneOf.
	Args []any
}

// Errorf returns an error that can be translated.
func Errorf(key string, args ...any) error { return Message{key, args} }

// Error returns the English for programs.
func (m Message) Error() string { return m.In("") }

// In returns the text for a request that names a language. One that names none gets the English for programs.
func (m Message) In(language core.Language) string { return catalogOf(language).say(m.Key, m.Args) }

// OneOf is an argument that lists alternatives: "a, b or c".
type OneOf []string

// catalog has the texts of one language by their keys. What it lacks is said in English.
// A text takes the first of its key's arguments, in their order, with a %s for each.
type catalog struct {
	texts map[string]string
	words map[string]string // arguments that are translated
	or    string            // before the last of OneOf
}

func (c *catalog) say(key string, args []any) string {
	text := key
	if translated := c.texts[key]; translated != "" {
		text = translated
	}
	if len(args) == 0 {
		return text
	}
	var said strings.Builder
	for _, arg := range args {
		at := strings.IndexByte(text, '%')
		if at < 0 || at+2 > len(text) {
			break
		}
		said.WriteString(text[:at] + c.argument(arg))
		text = text[at+2:]
	}
	return said.String() + text
}

func (c *catalog) argument(arg any) string {
	switch arg := arg.(type) {
	case Message:
		return c.say(arg.Key, arg.Args)
	case core.WordedError:
		return c.say(arg.Words())
	case error:
		return c.say(arg.Error(), nil)
	case OneOf:
		if last := len(arg) - 1; last > 0 {
			return strings.Join(arg[:last], ", ") + c.or + arg[last]
		}
		return strings.Join(arg, "")
	}
	word := fmt.Sprint(arg)
	if translated, ok := c.words[word]; ok {
		return translated
	}
	return word
}

var (
	forPrograms = &catalog{or: " or "}
	english     = &catalog{texts: plainDetails, or: " or "}
	// TestProblemsHaveGerman keeps this one complete.
	german = sync.OnceValue(func() *catalog {
		texts := maps.Clone(germanDetails)
		for i := range Types {
			t, said := &Types[i], germanTypes[Types[i].Code]
			texts[t.Title], texts[t.detail] = said.title, said.detail
		}
		for why, said := range germanWords {
			texts[Words[why]] = said
		}
		return &catalog{texts: texts, words: germanArguments, or: " oder "}
	})
)

func catalogOf(language core.Language) *catalog {
	switch language {
	case core.German:
		return german()
	case core.English:
		return english
	}
	return forPrograms
}
