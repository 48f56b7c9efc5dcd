package guard

import (
	"bytes"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Refusal is the reason why the guard ends a connection.
type Refusal struct {
	Status int
	Code   core.Code
	Detail string // for a human reader

	response []byte // the complete response, if it is already encoded
}

// OpenBodyTooLarge is the detail of a refusal for core.MaxOpenBodyBytes.
const OpenBodyTooLarge = "the body is larger than 16 KiB, the limit where no API key or session is needed"

func malformed(detail string) *Refusal {
	return &Refusal{Status: 400, Code: core.MalformedRequest, Detail: detail}
}

// All refusals by the guard, allocated once so that refusing is cheap.
var (
	refuseClosed     = &Refusal{}
	refuseHeaderSize = &Refusal{Status: 431, Code: core.MalformedRequest, Detail: "request line and headers are larger than 16 KiB"}
	refuseBodySize   = &Refusal{Status: 413, Code: core.BodyTooLarge, Detail: "the body is larger than 1 MiB"}
	refuseOpenBody   = &Refusal{Status: 413, Code: core.BodyTooLarge, Detail: OpenBodyTooLarge}
	refuseListBody   = &Refusal{Status: 413, Code: core.BodyTooLarge, Detail: "the body is larger than 8 MiB"}
	refuseSlowHead   = &Refusal{Status: 408, Code: core.MalformedRequest, Detail: "the headers did not arrive in time"}
	refuseVersion    = &Refusal{Status: 505, Code: core.MalformedRequest, Detail: "only HTTP/1.1 is spoken here"}

	refusePlain       = malformed("this port speaks HTTPS, and the request came as plain HTTP: use https://")
	refuseBareLF      = malformed("a line ends in LF without CR")
	refuseControl     = malformed("a NUL or a bare CR in the headers")
	refuseRequestLine = malformed("the request line is not METHOD SP target SP HTTP/1.1")
	refuseTarget      = malformed("the request target is neither a path nor an absolute URL")
	refuseTargetHost  = malformed("the request target names another host than the Host header")
	refusePath        = malformed("the path has empty, dot or percent-encoded separator segments")
	refuseFolded      = malformed("a folded header line")
	refuseHeaderName  = malformed("a header line without a valid name")
	refuseHost        = malformed("exactly one Host header with a host name is needed")
	refuseTwice       = malformed("Authorization and Idempotency-Key may be given once")
	refuseLength      = malformed("Content-Length must be one decimal number, given once")
	refuseCoding      = malformed("Transfer-Encoding may only be chunked, given once")
	refuseBoth        = malformed("both Content-Length and Transfer-Encoding")
	refuseChunk       = malformed("a chunk is not framed as RFC 9112 section 7.1 says")
	refuseTrailer     = malformed("trailer fields are not accepted")
)

// framing says how the end of a request's body is determined.
type framing struct {
	length  int64
	chunked bool
}

// headEnd returns the length of the header that b starts with, including the empty line, or 0
// if it is incomplete. *from is where to continue the search.
func headEnd(b []byte, from *int) (int, *Refusal) {
	start := *from
	for {
		i := bytes.IndexByte(b[start:], '\n')
		if i < 0 {
			*from = start
			return 0, nil
		}
		if i == 0 || b[start+i-1] != '\r' {
			return 0, refuseBareLF
		}
		if i == 1 {
			if start == 0 {
				return 0, refuseRequestLine
			}
			return start + 2, nil
		}
		start += i + 1
	}
}

// parseHead checks a complete header (RFC 9112) and returns the framing of the body. It renames each
// Content-Type but the last.
func parseHead(head []byte) (framing, *Refusal) {
	if bytes.IndexByte(head, 0) >= 0 || bytes.Count(head, crByte) != bytes.Count(head, lfByte) {
		return framing{}, refuseControl
	}
	line, rest := cutLine(head)
	target, old, r := requestLine(line)
	if r != nil {
		return framing{}, r
	}
	var f fields
	for len(rest) > 2 {
		line, rest = cutLine(rest)
		if r := f.add(line); r != nil {
			return framing{}, r
		}
	}
	switch {
	case f.hasHost:
		r = CheckTarget(target, f.host)
	case old && target[0] == '/': // Host is only required since HTTP/1.1 (RFC 9112, 3.2)
		r = CheckTarget(target, []byte("-"))
	default:
		r = refuseHost
	}
	if r != nil {
		return framing{}, r
	}
	switch {
	case f.chunked && (f.hasLength || old):
		return framing{}, refuseBoth
	case f.length > core.MaxBodyBytes && !mayBeList(head):
		return framing{}, refuseBodySize
	}
	return framing{length: f.length, chunked: f.chunked}, nil
}

// mayBeList reports whether it is for Listener.ByHead to say if a request's body is too large.
func mayBeList(head []byte) bool { return bytes.HasPrefix(head, []byte("PUT ")) }

// TooLarge returns the refusal of a body of more than maxBody bytes.
func TooLarge(maxBody int64) *Refusal {
	switch {
	case maxBody < core.MaxBodyBytes:
		return refuseOpenBody
	case maxBody == core.MaxListBodyBytes:
		return refuseListBody
	}
	return refuseBodySize
}

var crByte, lfByte = []byte{'\r'}, []byte{'\n'}

// cutLine splits off the first line, without its CRLF; b must contain one.
func cutLine(b []byte) (line, rest []byte) {
	i := bytes.IndexByte(b, '\n')
	return b[:i-1], b[i+1:]
}

// requestLine checks the method and version; old means HTTP/1.0.
func requestLine(line []byte) (target []byte, old bool, r *Refusal) {
	method, rest, ok := bytes.Cut(line, []byte{' '})
	if !ok || !isToken(method) {
		return nil, false, refuseRequestLine
	}
	target, version, ok := bytes.Cut(rest, []byte{' '})
	if !ok || len(target) == 0 || len(version) != 8 || string(version[:5]) != "HTTP/" {
		return nil, false, refuseRequestLine
	}
	switch string(version[5:]) {
	case "1.1":
		return target, false, nil
	case "1.0":
		return target, true, nil
	}
	if version[5] < '0' || version[5] > '9' || version[6] != '.' || version[7] < '0' || version[7] > '9' {
		return nil, false, refuseRequestLine
	}
	return nil, false, refuseVersion
}

// fields are the header fields that determine framing, destination, caller and intent.
// Duplicates are refused, since two parsers may pick different ones.
type fields struct {
	host      []byte
	typeName  []byte // of the last Content-Type, in the header
	length    int64
	hasHost   bool
	hasLength bool
	hasKey    bool // Authorization
	hasIntent bool // Idempotency-Key
	chunked   bool
}

// add checks one header line.
func (f *fields) add(line []byte) *Refusal {
	if line[0] == ' ' || line[0] == '\t' {
		return refuseFolded
	}
	colon := bytes.IndexByte(line, ':')
	if colon <= 0 || !isToken(line[:colon]) {
		return refuseHeaderName
	}
	name := line[:colon]
	switch len(name) {
	case len("Host"):
		if EqualFold(name, "host") {
			if f.hasHost {
				return refuseHost
			}
			f.host, f.hasHost = bytes.Trim(line[colon+1:], " \t"), true
		}
	case len("Content-Type"):
		// Some programs add theirs to the one that their HTTP library sends. The last one counts, as in
		// HTTP/2, but fasthttp would refuse two that differ.
		if EqualFold(name, "content-type") {
			copy(f.typeName, "X-Superseded")
			f.typeName = name
		}
	case len("Authorization"):
		if EqualFold(name, "authorization") {
			if f.hasKey {
				return refuseTwice
			}
			f.hasKey = true
		}
	case len("Idempotency-Key"):
		if EqualFold(name, "idempotency-key") {
			if f.hasIntent {
				return refuseTwice
			}
			f.hasIntent = true
		}
	case len("Content-Length"):
		if EqualFold(name, "content-length") {
			n, ok := parseLength(bytes.Trim(line[colon+1:], " \t"))
			if f.hasLength || !ok {
				return refuseLength
			}
			f.length, f.hasLength = n, true
		}
	case len("Transfer-Encoding"):
		if EqualFold(name, "transfer-encoding") {
			if f.chunked || !EqualFold(bytes.Trim(line[colon+1:], " \t"), "chunked") {
				return refuseCoding
			}
			f.chunked = true
		}
	}
	return nil
}

func parseLength(b []byte) (int64, bool) {
	if len(b) == 0 || len(b) > 18 {
		return 0, false
	}
	var n int64
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	return n, true
}

// validHost reports whether b may be a Host: a name or address, optionally with a port.
func validHost(b []byte) bool {
	for _, c := range b {
		if !isAlnum(c) && c != '.' && c != '-' && c != ':' && c != '_' && c != '[' && c != ']' {
			return false
		}
	}
	return len(b) > 0
}

// CheckTarget accepts a path, or an absolute URL whose authority equals the Host.
func CheckTarget(target, host []byte) *Refusal {
	if !validHost(host) {
		return refuseHost
	}
	if len(target) == 0 {
		return refuseTarget
	}
	for _, c := range target {
		if c <= ' ' || c >= 0x7f || c == '#' {
			return refuseTarget
		}
	}
	if target[0] != '/' {
		for _, scheme := range [...]string{"http://", "https://"} {
			if len(target) > len(scheme) && EqualFold(target[:len(scheme)], scheme) {
				rest := target[len(scheme):]
				end := bytes.IndexAny(rest, "/?")
				if end < 0 {
					end = len(rest)
				}
				if !bytes.EqualFold(rest[:end], host) {
					return refuseTargetHost
				}
				return checkPath(rest[end:])
			}
		}
		return refuseTarget
	}
	return checkPath(target)
}

// checkPath refuses a path that has different segments once decoded, or that fasthttp would
// normalize to a different one.
func checkPath(p []byte) *Refusal {
	if q := bytes.IndexByte(p, '?'); q >= 0 {
		p = p[:q]
	}
	segment, dots := 0, 0 // length and dots of the current segment, decoded
	for i := 0; i < len(p); i++ {
		c, coded := p[i], false
		if c == '%' {
			if i+2 >= len(p) {
				return refusePath
			}
			hi, lo := unhex(p[i+1]), unhex(p[i+2])
			if hi > 15 || lo > 15 {
				return refusePath
			}
			c, coded = hi<<4|lo, true
			i += 2
		}
		switch {
		case c == '\\' || c < ' ' || c == 0x7f || (coded && (c == '/' || c == '%')):
			return refusePath
		case c == '/':
			if i > 0 && (segment == 0 || isDots(segment, dots)) {
				return refusePath
			}
			segment, dots = 0, 0
		case c == '.':
			segment++
			dots++
		default:
			segment++
		}
	}
	if isDots(segment, dots) {
		return refusePath
	}
	return nil
}

func isDots(length, dots int) bool { return length == dots && (dots == 1 || dots == 2) }

func isAlnum(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// tokenBytes are the characters of a token (RFC 9110 section 5.6.2).
var tokenBytes = func() (t [256]bool) {
	for c := range 256 {
		t[c] = isAlnum(byte(c)) || (c != 0 && bytes.IndexByte([]byte("!#$%&'*+-.^_`|~"), byte(c)) >= 0)
	}
	return t
}()

func isToken(b []byte) bool {
	for _, c := range b {
		if !tokenBytes[c] {
			return false
		}
	}
	return len(b) > 0
}

// EqualFold compares ASCII text, ignoring case; lower must be in lower case.
func EqualFold(b []byte, lower string) bool {
	if len(b) != len(lower) {
		return false
	}
	for i, c := range b {
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		if c != lower[i] {
			return false
		}
	}
	return true
}

// unhex returns the value of a hexadecimal digit, or 255.
func unhex(c byte) byte {
	switch {
	case c >= '0' && c <= '9':
		return c - '0'
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10
	case c >= 'A' && c <= 'F':
		return c - 'A' + 10
	}
	return 255
}
