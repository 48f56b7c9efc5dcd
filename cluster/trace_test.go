package cluster_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// watched is a machine that shows what the log hands to it.
type watched struct {
	cluster.Machine
	commands *sync.Map
}

func (w watched) Apply(e cluster.Entry) ([][]byte, error) {
	for _, c := range e.Commands {
		w.commands.Store(string(c), true)
	}
	return w.Machine.Apply(e)
}

// TestTraceStaysOutsideTheLog forwards traced commands to a leader that traces and to one that does not.
func TestTraceStaysOutsideTheLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{
		"traces":   {"commit", "apply", "propose", "forwarded", "forward"},
		"does not": {"forward"},
	} {
		t.Run(name, func(t *testing.T) {
			spans := tracetest.NewSpanRecorder()
			tracer := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test")
			var commands sync.Map
			r := newRig(t, 3)
			r.change = func(cfg *cluster.Config) {
				if name == "traces" {
					cfg.Tracer = tracer
				}
				open := cfg.NewMachine
				cfg.NewMachine = func(id cluster.GroupID, dir string) (cluster.Machine, error) {
					m, err := open(id, dir)
					return watched{m, &commands}, err
				}
			}
			r.start(r.names...)
			r.ready(r.names...)
			ctx, request := tracer.Start(t.Context(), "request")
			defer request.End()
			require.Eventually(t, func() bool {
				follower := r.names[(slices.Index(r.names, r.leader(1))+1)%3]
				spans.Reset()
				replies, err := r.nodes[follower].ProposeAll(ctx, 1, [][]byte{add("a", 1), add("b", 2)})
				return err == nil && replies[0].LeaderURL != ""
			}, time.Minute, 20*time.Millisecond)

			var names, logged []string
			for _, s := range spans.Ended() {
				names = append(names, s.Name())
			}
			require.Equal(t, want, names)
			for c := range commands.Range {
				logged = append(logged, c.(string))
			}
			require.ElementsMatch(t, []string{"lead", "add a 1", "add b 2"}, logged)
		})
	}
}
