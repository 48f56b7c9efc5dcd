// Package size limits how large a Go package, a type, all Go code or the manual can grow. It counts what is written by
// hand: neither tests nor generated files, and of Go neither comments nor blank lines.
package size
