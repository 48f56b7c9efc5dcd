package panics

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestJobIsRestartedAndWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		var starts []float64
		jobs, began, works, finished := NewJobs(slog.New(slog.NewTextHandler(&log, nil))), time.Now(), make(chan struct{}), false
		jobs.Go("mail", func(ctx context.Context) {
			if starts = append(starts, time.Since(began).Seconds()); len(starts) < 9 {
				panic("planted")
			}
			close(works)
			<-ctx.Done()
			time.Sleep(time.Second)
			finished = true
		})
		<-works
		<-jobs.Stop()
		jobs.Go("late", func(context.Context) { t.Error("a job started after Stop") })
		require.True(t, finished)
		require.Equal(t, []float64{0, 1, 3, 7, 15, 31, 63, 123, 183}, starts)
		require.Regexp(t, `job=mail where=job panic=planted stack=.*jobs_test\.go`, log.String())
	})
}
