package panics

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// The pause before a job is restarted doubles from firstPause to longestPause.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// Restart calls job, and again after a pause whenever it panics, until it returns or ctx ends.
func Restart(ctx context.Context, log *slog.Logger, name string, job func(context.Context)) {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		began := time.Now()
		if Catch(log, Job, func() error { job(ctx); return nil }, "job", name) == nil {
			return
		}
		if time.Since(began) > longestPause {
			pause = firstPause
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// Jobs runs background jobs and restarts those that panic. It is safe for concurrent use.
type Jobs struct {
	log     *slog.Logger
	ctx     context.Context
	cancel  context.CancelFunc
	mu      sync.Mutex // orders Go and Stop
	running sync.WaitGroup
}

// NewJobs returns a runner without jobs.
func NewJobs(log *slog.Logger) *Jobs {
	ctx, cancel := context.WithCancel(context.Background())
	return &Jobs{log: log, ctx: ctx, cancel: cancel}
}

// Go starts a job, which must return when its context ends. After Stop it does nothing.
func (j *Jobs) Go(name string, job func(context.Context)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.ctx.Err() == nil {
		j.running.Go(func() { Restart(j.ctx, j.log, name, job) })
	}
}

// Stop ends the jobs' context. The channel is closed when all have returned.
func (j *Jobs) Stop() <-chan struct{} {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.cancel()
	stopped := make(chan struct{})
	go func() {
		j.running.Wait()
		close(stopped)
	}()
	return stopped
}
