package cluster

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRaftsLog checks that an operator sees what goes wrong in Raft, but neither elections nor every
// attempt to reach a node that is away.
func TestRaftsLog(t *testing.T) {
	for level, want := range map[slog.Level]string{
		slog.LevelInfo:  "level=WARN msg=\"raft: failed to commit\" err=disk\n",
		slog.LevelDebug: "level=DEBUG msg=\"raft: entering candidate state\"\nlevel=DEBUG msg=\"raft: failed to heartbeat to\" peer=n2 raft_time=1s raft_node=node\nlevel=WARN msg=\"raft: failed to commit\" err=disk\n",
	} {
		var out bytes.Buffer
		logger := newRaftLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		}})))
		logger.Warn("entering candidate state")
		logger.Error("failed to heartbeat to", "peer", "n2", "time", "1s", "node", "node")
		logger.Error("failed to commit", "err", "disk")
		require.Equal(t, want, out.String())
	}
}

func TestTroubleWithPeersIsNoWarning(t *testing.T) {
	var out bytes.Buffer
	logger := newRaftLogger(slog.New(slog.NewTextHandler(&out, nil)))
	for _, what := range []string{
		"heartbeat to", "appendEntries to", "make requestVote RPC", "make requestPreVote RPC", "pipeline appendEntries", "contact quorum of nodes, stepping down",
		"decode incoming command", "accept connection", "send snapshot to",
	} {
		logger.Error("failed to " + what)
	}
	require.Empty(t, out.String())
}

func TestGossipsLog(t *testing.T) {
	for level, want := range map[slog.Level]int{slog.LevelDebug: 2, slog.LevelDebug + 2: 1, slog.LevelDebug + 3: 0, slog.LevelInfo: 0} {
		var out bytes.Buffer
		logger := slog.NewLogLogger(gossipHandler{slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level})}, slog.LevelInfo)
		logger.Print("[WARN] memberlist: refuting")
		logger.Print("[ERR] memberlist: failed")
		require.Equal(t, want, strings.Count(out.String(), "\n"), level)
		require.Equal(t, want > 0, strings.Contains(out.String(), `level=DEBUG+2 msg="[ERR]`), level)
	}
}
