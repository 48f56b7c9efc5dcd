// Package billing turns records into the amounts of a month: prorated commit fees,
// overage exports as CSV, JSON and PDF, invoices with their credit notes, the platform's
// revenue share and plan fees, and a tenant's costs.
//
// It defines days, months and billing cycles, all rounding of money (exact integers, each
// line rounded once, half away from zero), the wording of lines, and the output formats.
// Its functions are pure: the same records yield the same bytes, on every replica and on
// every day.
//
// It must not depend on the clock, randomness, where records are stored, how they are
// replicated, HTTP, or who may read a statement. Its only inputs are its arguments, and
// its only output is an io.Writer. What a use costs is decided when the seat is granted;
// this package only adds it up.
//
// Amounts in inputs and results are int64 minor units of the accompanying currency. A sum
// that does not fit int64 is ErrOverflow; it never wraps.
package billing
