package tracing

import (
	"encoding/hex"

	"go.opentelemetry.io/otel/trace"
)

// ParentBytes is the length of a traceparent of version 00 (W3C Trace Context, 3.2), in
// lower-case hex:
//
//	00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
//	   trace id                         span id          flags; bit 0: sampled
const ParentBytes = 55

// Parent reads a traceparent. For one that is missing or malformed the result is not valid.
// Unlike OpenTelemetry's propagator, it allocates nothing.
func Parent(header []byte) trace.SpanContext {
	if len(header) < ParentBytes || header[2] != '-' || header[35] != '-' || header[52] != '-' {
		return trace.SpanContext{}
	}
	var version, flags [1]byte
	var parent trace.SpanContextConfig
	if !unhex(version[:], header[:2]) || !unhex(parent.TraceID[:], header[3:35]) ||
		!unhex(parent.SpanID[:], header[36:52]) || !unhex(flags[:], header[53:55]) || version[0] == 0xff {
		return trace.SpanContext{}
	}
	if len(header) > ParentBytes && (version[0] == 0 || header[ParentBytes] != '-') {
		return trace.SpanContext{} // only later versions may have more fields
	}
	parent.TraceFlags, parent.Remote = trace.TraceFlags(flags[0])&trace.FlagsSampled, true
	return trace.NewSpanContext(parent)
}

// unhex decodes lower-case hex.
func unhex(to, text []byte) bool {
	for _, c := range text {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	_, err := hex.Decode(to, text)
	return err == nil
}

// AppendParent appends the traceparent that makes a sampled span the parent.
func AppendParent(b []byte, span trace.SpanContext) []byte {
	traceID, spanID := span.TraceID(), span.SpanID()
	b = hex.AppendEncode(append(b, "00-"...), traceID[:])
	b = hex.AppendEncode(append(b, '-'), spanID[:])
	return append(b, "-01"...)
}
