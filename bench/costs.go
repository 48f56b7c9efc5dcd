//go:build linux

package bench

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

// costs are the resources that a cluster has used since it was started.
type costs struct {
	allocations, allocatedBytes float64 // heap allocations of all nodes
	diskBytes                   float64 // written by all nodes
	wireBytes                   float64 // sent over this machine's loopback
	// commands proposed, and log entries that contained them
	commands, entries float64
	operations        float64 // completed by the callers

	cpuSeconds []float64 // by node
}

// costs reads what the subject has used so far, or zeros if that is unknown.
func (s *subject) costs(ctx context.Context) (costs, error) {
	if s.rig == nil {
		return costs{}, nil
	}
	return s.rig.costs(ctx)
}

func (c *rig) costs(ctx context.Context) (sum costs, err error) {
	if sum.wireBytes, err = loopbackBytes(); err != nil {
		return sum, err
	}
	if sum.diskBytes, err = diskBytes(); err != nil {
		return sum, err
	}
	for _, s := range c.servers {
		metrics, err := c.metrics(ctx, s)
		if err != nil {
			return sum, err
		}
		sum.cpuSeconds = append(sum.cpuSeconds, load.CPUSeconds([]int{s.PID()}))
		sum.allocations += metrics["go_memstats_mallocs_total"]
		sum.allocatedBytes += metrics["go_memstats_alloc_bytes_total"]
		sum.commands += metrics["cloudlicenses_commands_total"]
		sum.entries += metrics["cloudlicenses_log_entries_total"]
	}
	return sum, nil
}

// since returns the costs per operation between two readings.
func (c costs) since(before costs) map[string]float64 {
	figures := map[string]float64{}
	operations := c.operations - before.operations
	if operations == 0 || c.allocations == 0 {
		return figures
	}
	per := func(name string, after, before float64) {
		if d := after - before; d > 0 {
			figures[name] = d / operations
		}
	}
	per("allocations_per_operation", c.allocations, before.allocations)
	per("allocated_bytes_per_operation", c.allocatedBytes, before.allocatedBytes)
	per("disk_bytes_per_operation", c.diskBytes, before.diskBytes)
	per("wire_bytes_per_operation", c.wireBytes, before.wireBytes)
	busiest := 0.0
	for i, seconds := range before.cpuSeconds {
		busiest = max(busiest, c.cpuSeconds[i]-seconds)
	}
	per("busiest_node_cpu_us_per_operation", busiest*1e6, 0)
	if entries := c.entries - before.entries; entries > 0 {
		figures["commands_per_log_entry"] = (c.commands - before.commands) / entries
	}
	return figures
}

// metrics reads a node's /metrics, summing each metric over all of its labels.
func (c *rig) metrics(ctx context.Context, s *server) (map[string]float64, error) {
	text, err := c.admin(s).Fetch(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	sums := map[string]float64{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "#") {
			continue
		}
		series, value, _ := strings.CutLast(line, " ")
		name, _, _ := strings.Cut(series, "{")
		if v, err := strconv.ParseFloat(value, 64); err == nil {
			sums[name] += v
		}
	}
	return sums, lines.Err()
}

// procField reads the number that follows a name in /proc/PID/file.
func procField(pid int, file, name string) (float64, error) {
	path := fmt.Sprintf("/proc/%d/%s", pid, file)
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			return strconv.ParseFloat(strings.Fields(rest)[0], 64)
		}
	}
	return 0, fmt.Errorf("%s has no %s", path, name)
}

// sectorBytes is the unit of /proc/diskstats, regardless of the disk's sector size.
const sectorBytes = 512

// diskBytes returns the number of bytes written to the machine's disks since it was
// booted. A process's write_bytes is no use: the kernel counts every page of the folio
// that a write touches, which can be a few MiB for a log record of 300 bytes.
func diskBytes() (sum float64, err error) {
	b, err := os.ReadFile("/proc/diskstats")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		fields := strings.Fields(line)
		if len(fields) < 10 {
			continue
		}
		// Skip partitions and mapped devices, which would be counted twice.
		if _, err := os.Stat("/sys/block/" + fields[2] + "/device"); err != nil {
			continue
		}
		sectors, err := strconv.ParseFloat(fields[9], 64)
		if err != nil {
			return 0, err
		}
		sum += sectors * sectorBytes
	}
	return sum, nil
}

// loopbackBytes returns the number of bytes sent over loopback since the machine was
// booted.
func loopbackBytes() (float64, error) {
	b, err := os.ReadFile("/proc/net/dev")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		name, rest, ok := strings.Cut(strings.TrimSpace(line), ":")
		if fields := strings.Fields(rest); ok && name == "lo" && len(fields) > 8 {
			return strconv.ParseFloat(fields[8], 64)
		}
	}
	return 0, errors.New("/proc/net/dev knows no loopback")
}
