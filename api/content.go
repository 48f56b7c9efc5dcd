package api

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var (
	problemTooLarge = &problem{code: core.BodyTooLarge, detail: bodyTooLarge}
	problemOpenBody = &problem{code: core.BodyTooLarge, detail: guard.OpenBodyTooLarge}
	problemCoding   = &problem{
		code: core.UnsupportedMediaType, detail: "the body has a Content-Encoding other than gzip: send it as it is, or compressed with gzip",
	}
)

// unpack replaces a compressed body by its content.
func (c *call) unpack() *problem {
	r := &c.ctx.Request
	coding := r.Header.ContentEncoding()
	if len(coding) == 0 || len(r.Body()) == 0 {
		return nil
	}
	maxBody := int64(core.MaxBodyBytes)
	if c.route.on.open() {
		maxBody = core.MaxOpenBodyBytes
	}
	plain, p := unpacked(string(coding), r.Body(), maxBody)
	if p == problemCoding {
		c.ctx.Response.Header.Set("Accept-Encoding", "gzip") // RFC 9110, 15.5.16
	}
	if p == nil {
		r.SetBodyRaw(plain)
	}
	return p
}

// unpacked returns the content of a body with the given Content-Encoding, of at most maxBody bytes.
func unpacked(coding string, text []byte, maxBody int64) ([]byte, *problem) {
	switch strings.ToLower(strings.TrimSpace(coding)) {
	case "", "identity":
		return text, nil
	case "gzip", "x-gzip":
	default:
		return nil, problemCoding
	}
	reader, err := gzip.NewReader(bytes.NewReader(text))
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(reader, maxBody+1))
	}
	switch {
	case err != nil:
		return nil, &problem{code: core.MalformedRequest, detail: "the body is not what Content-Encoding says: " + err.Error()}
	case int64(len(text)) > maxBody:
		return nil, &problem{code: core.BodyTooLarge, detail: "once it is unpacked, " + tooLarge(maxBody).detail}
	}
	return text, nil
}

// tooLarge returns the problem of a body of more than maxBody bytes.
func tooLarge(maxBody int64) *problem {
	if maxBody < core.MaxBodyBytes {
		return problemOpenBody
	}
	return problemTooLarge
}

// readBody reads the body of a request on net/http, of at most maxBody bytes. The rest of one that is
// too large is read and dropped, up to a bound: some clients don't read an answer that comes before
// they have sent all.
func readBody(r *http.Request, maxBody int64) ([]byte, *problem) {
	text, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	switch {
	case err != nil:
		return nil, &problem{code: core.MalformedRequest, detail: "the body could not be read"}
	case int64(len(text)) > maxBody:
		if r.ContentLength <= guard.DrainBytes {
			_, _ = io.CopyN(io.Discard, r.Body, guard.DrainBytes)
		}
		return nil, tooLarge(maxBody)
	}
	return text, nil
}
