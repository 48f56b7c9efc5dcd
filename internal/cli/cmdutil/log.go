package cmdutil

import (
	"io"
	"log/slog"
)

// ParseLogLevel parses --log-level.
func ParseLogLevel(s string) (slog.Level, error) {
	var level slog.Level
	switch s {
	case "debug", "info", "warn", "error":
		return level, level.UnmarshalText([]byte(s))
	default:
		return level, Usagef("--log-level %q: want debug, info, warn or error", s)
	}
}

// NewLogger returns a logger that writes JSON lines.
func NewLogger(w io.Writer, level slog.Level) *slog.Logger {
	return slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level}))
}
