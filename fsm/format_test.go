package fsm

import (
	"fmt"
	"io"
	"reflect"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
)

// seat and order are what msgp generates for types with a field of a later format.
type seat struct {
	Name  string
	Floor int64 `since:"3"`
}

func (s *seat) MarshalMsg(b []byte) ([]byte, error) {
	b = msgp.AppendArrayHeader(b, 2)
	return msgp.AppendInt64(msgp.AppendString(b, s.Name), s.Floor), nil
}

type counted struct{ Count int64 }

type order struct {
	counted `msg:",flatten"`
	Seats   []seat
	Best    seat
	Last    *seat
	Note    []byte `since:"2"`
}

func (o *order) MarshalMsg(b []byte) ([]byte, error) {
	b = msgp.AppendArrayHeader(b, 5)
	b = msgp.AppendArrayHeader(msgp.AppendInt64(b, o.Count), uint32(len(o.Seats)))
	for i := range o.Seats {
		b, _ = o.Seats[i].MarshalMsg(b)
	}
	b, _ = o.Best.MarshalMsg(b)
	if o.Last == nil {
		b = msgp.AppendNil(b)
	} else {
		b, _ = o.Last.MarshalMsg(b)
	}
	return msgp.AppendBytes(b, o.Note), nil
}

// TestNarrow encodes a message for nodes that don't know its newest fields.
func TestNarrow(t *testing.T) {
	o := &order{counted{7}, []seat{{"a", 1}, {"b", 0}}, seat{"c", 2}, nil, []byte("n")}
	whole, err := o.MarshalMsg(nil)
	require.NoError(t, err)
	for f, want := range map[Format]string{
		1: "\x94\x07\x92\x91\xa1a\x91\xa1b\x91\xa1c\xc0",
		2: "\x95\x07\x92\x91\xa1a\x91\xa1b\x91\xa1c\xc0\xc4\x01n",
		3: string(whole),
	} {
		n := narrower{format: f}
		rest, err := n.tuple(tupleOf(reflect.TypeOf(o)), whole)
		require.NoError(t, err)
		require.Empty(t, rest)
		require.Equal(t, want, string(n.out), "format %d", f)
	}
	b, err := Append([]byte("before "), o, 1)
	require.NoError(t, err)
	require.Equal(t, "before \x94\x07\x92\x91\xa1a\x91\xa1b\x91\xa1c\xc0", string(b))
	b, err = Append([]byte("before "), o, LatestFormat)
	require.NoError(t, err)
	require.Equal(t, "before "+string(whole), string(b))
	b, err = Append([]byte("before "), msgp.Raw("\xa1a"), 1)
	require.NoError(t, err)
	require.Equal(t, "before \xa1a", string(b), "the same in every format")
}

func TestNeeds(t *testing.T) {
	require.Equal(t, Format(1), Needs(&order{counted: counted{1}, Seats: []seat{{"a", 0}}, Note: []byte{}}))
	require.Equal(t, Format(2), Needs(&order{Note: []byte("n")}))
	require.Equal(t, Format(3), Needs(&order{Seats: []seat{{"a", 0}, {"a", 1}}}))
	require.Equal(t, Format(3), Needs(&order{Seats: []seat{{"a", 1}, {"a", 0}}, Best: seat{Name: "b"}, Note: []byte("n")}))
	require.Equal(t, FirstFormat, Needs(new(Nothing)))
	require.Equal(t, Format(3), Needs(&order{Best: seat{Floor: 1}}))
	require.Equal(t, Format(3), Needs(&order{Last: &seat{Floor: 1}}))
}

func TestFormatCheck(t *testing.T) {
	require.NoError(t, LatestFormat.Check())
	require.ErrorIs(t, (LatestFormat + 1).Check(), ErrNewer)
}

// TestFormatIsKept: a folder's format only rises, and a release without it refuses the folder.
func TestFormatIsKept(t *testing.T) {
	fs, owner := vfs.NewMem(), new(idleOwner)
	open := func(kind string) (*Store, error) {
		return OpenStore(StoreConfig{Dir: "data", FS: fs, Kind: kind, Options: Options{WriteEvery: -1, FlushEvery: -1}})
	}
	for i, raised := range []Format{FirstFormat, LatestFormat, FirstFormat, LatestFormat + 1} {
		s, err := open("kind/8")
		require.NoError(t, err)
		before := s.Format()
		require.Equal(t, []Format{FirstFormat, FirstFormat, LatestFormat, LatestFormat}[i], before)
		kind, err := s.read([]byte("\x00kind"))
		require.Equal(t, []any{fmt.Sprint("kind/", 7+before, " group 0"), nil, before}, []any{string(kind), err, s.written})
		s.Start(owner)
		owner.Lock()
		if err := s.Raise(raised); raised > LatestFormat {
			require.ErrorIs(t, err, ErrNewer)
		} else {
			require.NoError(t, err)
		}
		require.Equal(t, max(before, min(raised, LatestFormat)), s.Format())
		s.SetApplied(uint64(i + 1))
		owner.Unlock()
		require.NoError(t, s.Close())
	}
	_, err := open("kind/7")
	require.ErrorIs(t, err, ErrNewer, "it is of format 3 of this one")
	_, err = open(fmt.Sprint("kind/", 8+LatestFormat))
	require.ErrorIs(t, err, ErrForeign)
}

// TestTupleOf: a type varies with the format if any field of it does, not only the last.
func TestTupleOf(t *testing.T) {
	require.NotNil(t, tupleOf(reflect.TypeFor[struct {
		Best seat
		Name string
	}]()))
	require.Nil(t, tupleOf(reflect.TypeFor[struct{ Name, Note string }]()))
}

// visit has a later field that has later ones itself, and an embedded struct that is encoded as one field.
type visit struct {
	counted
	Seat seat `since:"2"`
}

func TestLaterFieldIsLeftOutWhole(t *testing.T) {
	for f, want := range map[Format]string{1: "\x91\x91\x07", 2: "\x92\x91\x07\x91\xa1a"} {
		n := narrower{format: f}
		rest, err := n.tuple(tupleOf(reflect.TypeFor[visit]()), []byte("\x92\x91\x07\x92\xa1a\x01"))
		require.NoError(t, err)
		require.Equal(t, []string{want, ""}, []string{string(n.out), string(rest)})
	}
	require.Equal(t, FirstFormat, Needs((*order)(nil)))
}

// garbled is a message with a field of a later format, whose encoding is given.
type garbled struct {
	Encoding []byte `since:"2"`
}

func (g *garbled) MarshalMsg(b []byte) ([]byte, error) {
	if g.Encoding == nil {
		return b, io.ErrShortWrite
	}
	return append(b, g.Encoding...), nil
}

func TestWhatCannotBeNarrowed(t *testing.T) {
	_, err := Append(nil, new(garbled), 1)
	require.Equal(t, io.ErrShortWrite, err)
	_, err = Append(nil, &garbled{[]byte("\x91")}, 1)
	require.ErrorContains(t, err, "encode *fsm.garbled in format 1")
	b, err := Append(nil, &garbled{[]byte("\x91")}, LatestFormat)
	require.Equal(t, []any{"\x91", nil}, []any{string(b), err}, "nothing is left out of it")

	whole, err := (&order{Seats: []seat{{"a", 1}}, Note: []byte("n")}).MarshalMsg(nil)
	require.NoError(t, err)
	for size := range whole {
		_, err := (&narrower{format: 1}).tuple(tupleOf(reflect.TypeFor[order]()), whole[:size])
		require.Error(t, err, size)
	}
	require.Panics(t, func() {
		describe(reflect.TypeFor[struct {
			Name string `since:"256"`
		}]())
	})
}

func TestNothingTakesNoBytes(t *testing.T) {
	written, err := new(Nothing).MarshalMsg([]byte("header"))
	require.NoError(t, err)
	rest, err := new(Nothing).UnmarshalMsg(written)
	require.Equal(t, []any{"header", nil}, []any{string(rest), err})
}
