package loglimit

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// output is a log that can be read while a timer writes to it.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(line)
}

func (o *output) count(part string) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Count(o.text.String(), part)
}

func TestAThousandAlike(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out output
		h := New(slog.NewJSONHandler(&out, nil))
		defer h.Flush()
		logger := slog.New(h).With("node", "n1")
		for i := range 1000 {
			logger.Warn("it failed", "tenant", "acme", "group", 2, "attempt", i)
		}
		require.Equal(t, Whole, out.count("\n"))

		logger.With("tenant", "other").Warn("it failed", "group", 2)
		logger.Error("it failed", "tenant", "acme", "group", 2)
		logger.Warn("something else", "tenant", "acme", "group", 2)
		logger.Debug("not asked for")
		require.Equal(t, Whole+3, out.count("\n"), "these are not alike")

		time.Sleep(time.Minute - 1) // of the test's own clock
		synctest.Wait()
		require.Zero(t, out.count("more"))
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		require.Equal(t, 1, out.count(`"level":"WARN","msg":"it failed: and 900 more like it in the last minute","node":"n1","group":2,"tenant":"acme","more":900}`))
		logger.Warn("it failed", "tenant", "acme", "group", 2)
		require.Equal(t, Whole+5, out.count("\n"), "the next minute begins anew")
	})
}

func TestSubjectsOfDerivedLoggers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out output
		h := New(slog.NewJSONHandler(&out, nil))
		logger := slog.New(h).With("node", "n1", "vendor", "v").With("tenant", "t").WithGroup("request")
		flood := func(lines int) {
			for range lines {
				logger.Info("refused", "id", 1)
			}
		}
		flood(100)
		require.Equal(t, 100, out.count(`"node":"n1","vendor":"v","tenant":"t","request":{"id":1}}`))
		time.Sleep(30 * time.Second)
		h.Flush()
		flood(101)
		time.Sleep(45 * time.Second)
		require.Zero(t, out.count("more"), "the new window has a whole minute")
		time.Sleep(30 * time.Second)
		require.Equal(t, 1, out.count(`"node":"n1","tenant":"t","vendor":"v","more":1}`))
	})
}

func TestKindsAreBounded(t *testing.T) {
	var out output
	h := New(slog.NewJSONHandler(&out, nil))
	logger := slog.New(h).With("node", "n1")
	for i := range 5 * maxKinds {
		logger.Info("refused", "tenant", strconv.Itoa(i))
	}
	require.Equal(t, maxKinds+Whole, out.count("\n"))
	for i := range 5 * maxKinds {
		logger.Info("message " + strconv.Itoa(i))
	}
	require.Len(t, h.counts.seen, 2*maxKinds+1)
	logger.Info("refused", "tenant", "0")
	require.Equal(t, 2, out.count(`"tenant":"0"`), "a kind that is known stays apart")
	h.Flush()
	require.Equal(t, 1, out.count(`"msg":"refused: and 3900 more like it in the last minute","node":"n1","more":3900}`))
	require.Equal(t, 1, out.count(`"msg":"various lines: and 3901 more`))
}
