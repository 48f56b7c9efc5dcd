package node

import (
	"bytes"
	"io"
	"log/slog"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/loglimit"
)

// OpenLog returns the logger of a process, which limits lines that are alike, and the end of what
// it has written to w.
func OpenLog(w io.Writer, level slog.Level) (*slog.Logger, *LogTail) {
	tail := &LogTail{}
	return slog.New(loglimit.New(slog.NewJSONHandler(io.MultiWriter(tail, w), &slog.HandlerOptions{Level: level}))), tail
}

// FlushLog has a logger of OpenLog say how many lines it has left out, before the process ends.
func FlushLog(logger *slog.Logger) {
	if limited, ok := logger.Handler().(*loglimit.Handler); ok {
		limited.Flush()
	}
}

// logTailBytes is how much of its log a node keeps in memory.
const logTailBytes = 256 << 10

// LogTail keeps the last lines that were written to it.
type LogTail struct {
	mu   sync.Mutex
	text []byte
}

// Write implements io.Writer.
func (t *LogTail) Write(line []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.text)+len(line) > 2*logTailBytes {
		t.text = append(t.text[:0], lastLines(t.text)...)
	}
	t.text = append(t.text, line...)
	return len(line), nil
}

// lines returns the last whole lines.
func (t *LogTail) lines() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return bytes.Clone(lastLines(t.text))
}

func lastLines(text []byte) []byte {
	if len(text) <= logTailBytes {
		return text
	}
	text = text[len(text)-logTailBytes:]
	return text[bytes.IndexByte(text, '\n')+1:]
}
