package edge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestMembersOfAnotherType(t *testing.T) {
	var in struct {
		Text   **string        `json:"text"`
		Flag   bool            `json:"flag"`
		Number int             `json:"number"`
		List   []int64         `json:"list"`
		Object struct{ A int } `json:"object"`
	}
	for text, want := range map[string]body.FieldError{
		`{"text":1}`: {Pointer: "/text", Detail: "must be a string"}, `{"flag":"true"}`: {Pointer: "/flag", Detail: "must be true or false"},
		`{"number":1.5}`: {Pointer: "/number", Detail: "must be a whole number"}, `{"list":[1,"2"]}`: {Pointer: "/list/1", Detail: "must be a whole number"},
		`{"list":1}`: {Pointer: "/list", Detail: "must be a list"}, `{"object":[]}`: {Pointer: "/object", Detail: "must be an object"},
	} {
		require.Equal(t, []body.FieldError{want}, Strictly([]byte(text), &in).Invalid)
	}
	require.Nil(t, Strictly([]byte(`{"number":2e1,"text":" u\u0308 "}`), &in))
	require.Equal(t, []any{20, "ü"}, []any{in.Number, **in.Text})
	require.Equal(t, &problem.Problem{Code: core.MalformedRequest, Detail: "unknown member %s", Args: []any{`"b"`}}, Strictly([]byte(`{"object":{"b":1}}`), &in))
	require.Equal(t, &problem.Problem{Code: core.MalformedRequest, Detail: "unexpected data after the value at byte 2"}, Strictly([]byte(`{}{}`), &in))
}
