package edge

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"reflect"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// strictness is how the bodies of management calls are decoded: unknown members are refused, whole
// numbers can be written in any way that JSON has, such as 10.0 or 1e3, and texts are tidied.
var strictness = json.JoinOptions(
	json.RejectUnknownMembers(true),
	json.MatchCaseInsensitiveNames(true),
	json.WithUnmarshalers(json.JoinUnmarshalers(json.UnmarshalFromFunc(wholeNumber[int64]), json.UnmarshalFromFunc(wholeNumber[int]), json.UnmarshalFromFunc(tidyText))),
)

var errWholeNumber = errors.New("must be a whole number")

func wholeNumber[T int | int64](from *jsontext.Decoder, into *T) error {
	if from.PeekKind() != '0' {
		return errors.ErrUnsupported
	}
	text, err := from.ReadValue()
	if err != nil {
		return err
	}
	n, ok := body.Integer(text)
	if !ok {
		return errWholeNumber
	}
	*into = T(n)
	return nil
}

func tidyText(from *jsontext.Decoder, into *string) error {
	if from.PeekKind() != '"' {
		return errors.ErrUnsupported
	}
	text, err := from.ReadToken()
	*into = body.TidyText(text.String())
	return err
}

// Password is a text that is taken as it was typed.
type Password string

// Strictly decodes a JSON object into v.
func Strictly(text []byte, v any) *problem.Problem {
	var reader body.Reader
	reader.Reset(text)
	text = reader.Text()
	reader.Skip()
	reader.End()
	if reader.Failed() {
		return &problem.Problem{Code: core.MalformedRequest, Detail: reader.Problem}
	}
	err := json.Unmarshal(text, v, strictness)
	var misfit *json.SemanticError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &misfit):
		return &problem.Problem{Code: core.MalformedRequest, Detail: err.Error()}
	case errors.Is(err, json.ErrUnknownName):
		return &problem.Problem{Code: core.MalformedRequest, Detail: "unknown member %s", Args: []any{strconv.Quote(misfit.JSONPointer.LastToken())}}
	}
	return problem.InvalidMember(string(misfit.JSONPointer), mustBe(misfit.GoType))
}

// mustBe says in words what a member's value must be.
func mustBe(t reflect.Type) string {
	if t == nil {
		return "has a value of another type"
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch t.Kind() {
	case reflect.String:
		return "must be a string"
	case reflect.Bool:
		return "must be true or false"
	case reflect.Int, reflect.Int64:
		return errWholeNumber.Error()
	case reflect.Slice:
		return "must be a list"
	default:
		return "must be an object"
	}
}

// DecodeOptional is like decode, but permits an empty body.
func (c *Call) DecodeOptional(v any) bool {
	return len(c.HTTP.Request.Body()) == 0 || c.Decode(v)
}

// Decode reads the body. If it returns false, the refusal has been sent.
func (c *Call) Decode(v any) bool {
	if p := Strictly(c.HTTP.Request.Body(), v); p != nil {
		c.Refuse(p)
		return false
	}
	return true
}
