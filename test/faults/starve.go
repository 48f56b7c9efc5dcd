package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// rootKinds need control groups and mounts.
var rootKinds = []faultKind{
	{"starve-one", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.starve(ctx, false) }},
	{"starve-all", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.starve(ctx, true) }},
	{"lost-write-back", 1, (*nemesis).loseWriteBack},
}

// processorGroup returns the control group that this process, and so each of its
// children, has its processor time from.
func processorGroup() (string, error) {
	const root = "/sys/fs/cgroup/cpu"
	groups, err := os.ReadFile("/proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), "cpu") {
			return filepath.Join(root, fields[2]), err
		}
	}
	return "", errors.Join(err, errors.New("no control group shares out processor time"))
}

// starvedPeriod is the time of which the starved get a share, in microseconds.
const starvedPeriod = 100_000

// starve leaves one node, or all of them together, a small share of a processor
// for some seconds.
func (n *nemesis) starve(ctx context.Context, all bool) (strike, error) {
	starved := n.rig.nodes
	s := strike{Target: "all"}
	if !all {
		p, _, err := n.victim(ctx, true)
		if err != nil {
			return s, err
		}
		starved, s.Target = []*process{p}, p.id
	}
	percent := len(starved) * (2 + n.rng.IntN(6))
	s.Detail = fmt.Sprintf("%d%% of a processor", percent)
	home, err := processorGroup()
	if err != nil {
		return s, err
	}
	group := filepath.Join(home, "cloudlicenses-faults-"+strconv.Itoa(os.Getpid()))
	if err := os.Mkdir(group, 0o755); err != nil {
		return s, err
	}
	err = errors.Join(write(group, "cpu.cfs_period_us", starvedPeriod), write(group, "cpu.cfs_quota_us", starvedPeriod*percent/100))
	for _, p := range starved {
		err = errors.Join(err, write(group, "cgroup.procs", p.PID()))
	}
	sleep(ctx, n.between(3*time.Second, 8*time.Second))
	stat, _ := os.ReadFile(filepath.Join(group, "cpu.stat"))
	s.Effective = err == nil && !strings.Contains(string(stat), "nr_throttled 0\n")
	return s, errors.Join(err, release(group))
}

// release puts a group's processes back to where they were and removes it.
func release(group string) error {
	for range 20 {
		pids, err := os.ReadFile(filepath.Join(group, "cgroup.procs"))
		if err != nil {
			return err
		}
		for pid := range strings.FieldsSeq(string(pids)) {
			_ = os.WriteFile(filepath.Join(filepath.Dir(group), "cgroup.procs"), []byte(pid), 0o644) // it may have ended
		}
		if err := os.Remove(group); err == nil {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return fmt.Errorf("%s can't be removed", group)
}

func write(folder, name string, value int) error {
	return os.WriteFile(filepath.Join(folder, name), []byte(strconv.Itoa(value)), 0o644)
}
