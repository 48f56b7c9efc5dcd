package acme

import (
	"context"
	"log/slog"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// logCore hands certmagic's log lines to slog, all at the level debug: they tell every step, and
// strangers can cause some of them. What an operator has to know is logged by Certificates.
type logCore struct{ logger *slog.Logger }

func newZap(logger *slog.Logger) *zap.Logger { return zap.New(logCore{logger}) }

// Enabled implements zapcore.Core.
func (c logCore) Enabled(zapcore.Level) bool {
	return c.logger.Enabled(context.Background(), slog.LevelDebug)
}

func attributes(fields []zapcore.Field) []any {
	object := zapcore.NewMapObjectEncoder()
	for _, f := range fields {
		f.AddTo(object)
	}
	all := make([]any, 0, len(fields))
	for _, f := range fields {
		if value, ok := object.Fields[f.Key]; ok {
			all = append(all, slog.Any(f.Key, value))
		}
	}
	return all
}

// With implements zapcore.Core.
func (c logCore) With(fields []zapcore.Field) zapcore.Core {
	return logCore{c.logger.With(attributes(fields)...)}
}

// Check implements zapcore.Core.
func (c logCore) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if c.Enabled(e.Level) {
		return checked.AddCore(e, c)
	}
	return checked
}

// Write implements zapcore.Core.
func (c logCore) Write(e zapcore.Entry, fields []zapcore.Field) error {
	c.logger.Debug("acme: "+e.Message, attributes(fields)...)
	return nil
}

// Sync implements zapcore.Core.
func (logCore) Sync() error { return nil }
