package apitest

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// specimen is a record in which each field has a value of its own: a text is its field's name, and a number is
// one that tells the name.
type specimen struct {
	names map[string]string // by the ways in which a reply may write a number
	flags map[string]reflect.Value
}

func (s *specimen) fill(v reflect.Value, name string) {
	sum := int64(crc32.ChecksumIEEE([]byte(name)))
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[core.Currency]():
		v.SetString("EUR")
	case v.Type() == reflect.TypeFor[[]byte]():
		v.SetBytes([]byte(strconv.Quote(name)))
	case kind == reflect.String && strings.HasSuffix(name, "Attributes"):
		v.SetString(`{"name":"` + name + `"}`)
	case kind == reflect.String && strings.HasSuffix(name, "Weights"):
		v.SetString(name + " 5 <=2027\n")
	case kind == reflect.String:
		v.SetString(name)
	case kind == reflect.Bool:
		v.SetBool(true)
		s.flags[name] = v
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		s.fill(v.Elem(), name)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		s.fill(v.Index(0), name)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Anonymous {
				s.fill(v.Field(i), name)
			} else if f.IsExported() {
				s.fill(v.Field(i), strings.TrimPrefix(name+"."+f.Name, "."))
			}
		}
	case (v.CanInt() || v.CanUint()) && v.Type().Size() > 1: // single bytes are enumerations
		n := sum%9000 + 1000
		if strings.HasSuffix(name, "Millis") {
			n = (sum%100_000 + 1) * 2 * wire.MillisPerDay
			s.names[*wire.TimeText(n)], s.names[*wire.DateText(n)], s.names[*wire.DateText(n - 1)] = name, "day of "+name, "day before "+name
			s.names[strconv.FormatInt(n/1000, 10)] = name + "/1000"
		}
		s.names[strconv.FormatInt(n, 10)], s.names[string(wire.MoneyText(n, "EUR"))] = name, name+" as money"
		v.Set(reflect.ValueOf(n).Convert(v.Type()))
	}
}

var numberOrTime = regexp.MustCompile(`\d{4}-\d\d-\d\d(T[\d:]+Z)?|\d+(\.\d+)?`)

// lines writes a reply with a member on each line, and with names in place of the numbers.
func (s *specimen) lines(t *testing.T, shown any) []string {
	text, err := wire.AppendJSON(nil, shown)
	require.NoError(t, err)
	var all map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(text, &all))
	var lines []string
	for name, value := range all {
		lines = append(lines, name+": "+numberOrTime.ReplaceAllStringFunc(string(value), func(number string) string {
			if name, ok := s.names[number]; ok {
				return "{" + name + "}"
			}
			return number
		}))
	}
	slices.Sort(lines)
	return lines
}

// ViewOf describes how a kind of record is shown: with all fields set, without each of its flags, and empty. adjust
// sets what can't have just any value.
func ViewOf[T, V any](show func(*T) V, adjust ...func(*T)) func(*testing.T) string {
	return func(t *testing.T) string {
		s, record := &specimen{names: map[string]string{}, flags: map[string]reflect.Value{}}, new(T)
		s.fill(reflect.ValueOf(record).Elem(), "")
		for _, a := range adjust {
			a(record)
		}
		full := s.lines(t, show(record))
		var without []string
		for name, flag := range s.flags {
			was := flag.Bool()
			flag.SetBool(!was)
			if other := s.lines(t, show(record)); !slices.Equal(full, other) {
				without = append(without, fmt.Sprintf("if %s is %t: %s", name, !was, differences(full, other)))
			}
			flag.SetBool(was)
		}
		slices.Sort(without)
		empty, err := wire.AppendJSON(nil, show(new(T)))
		require.NoError(t, err)
		return strings.Join(slices.Concat(full, without), "\n") + "\nif empty: " + string(empty) + "\n"
	}
}

func differences(before, after []string) string {
	var all []string
	for _, line := range before {
		name, _, _ := strings.Cut(line, " ")
		if !slices.ContainsFunc(after, func(other string) bool { return strings.HasPrefix(other, name) }) {
			all = append(all, name+" left out")
		}
	}
	return strings.Join(append(all, slices.DeleteFunc(after, func(line string) bool { return slices.Contains(before, line) })...), ", ")
}

// Appended makes a view of a function that appends what stands between two texts.
func Appended[T any](before string, add func([]byte, *T) []byte, after string) func(*T) json.RawMessage {
	return func(record *T) json.RawMessage { return append(add([]byte(before), record), after...) }
}

// Views requires that testdata/views says which field of a record each member of a reply shows.
func Views(t *testing.T, views map[string]func(*testing.T) string) {
	datadriven.RunTest(t, "testdata/views", func(t *testing.T, d *datadriven.TestData) string {
		if view := views[d.Cmd]; view != nil {
			return view(t)
		}
		return "there is no such view"
	})
}
