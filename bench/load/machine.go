//go:build linux

package load

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Machine describes the machine of a run.
type Machine struct {
	CPU    string `json:"cpu"`
	Cores  int    `json:"cores"`
	Memory int64  `json:"memory_bytes"`
	Kernel string `json:"kernel"`
}

// String describes the machine in a line, such as "AMD EPYC, 2 cores, Linux 6.1.0".
func (m Machine) String() string {
	return fmt.Sprintf("%s, %d cores, Linux %s", m.CPU, m.Cores, m.Kernel)
}

// ThisMachine describes this machine; unknown values are left empty.
func ThisMachine() Machine {
	m := Machine{Cores: runtime.NumCPU()}
	if b, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.Lines(string(b)) {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
				m.CPU = strings.TrimSpace(value)
				break
			}
		}
	}
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		m.Memory = int64(info.Totalram) * int64(info.Unit)
	}
	if b, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		m.Kernel = strings.TrimSpace(string(b))
	}
	return m
}

const (
	probeBytes   = 4096
	probeSamples = 200
)

// ProbeFsync measures the disk's cost of a durable append: the median time, in
// microseconds, to write and fdatasync the next 4 KiB of a preallocated file in dir.
func ProbeFsync(dir string) (medianMicros float64, err error) {
	f, err := os.CreateTemp(dir, "fsync-probe-")
	if err != nil {
		return 0, fmt.Errorf("probe of the disk: %w", err)
	}
	defer func() {
		_ = f.Close()
		_ = os.Remove(f.Name())
	}()
	// Write the blocks instead of just allocating them: the first write to a block
	// changes metadata.
	if _, err := f.Write(make([]byte, probeBytes*probeSamples)); err != nil {
		return 0, fmt.Errorf("probe of the disk: %w", err)
	}
	if err := f.Sync(); err != nil {
		return 0, fmt.Errorf("probe of the disk: %w", err)
	}
	page := []byte(strings.Repeat("x", probeBytes))
	waits := make([]float64, 0, probeSamples)
	for i := range probeSamples {
		start := time.Now()
		if _, err := f.WriteAt(page, int64(i)*probeBytes); err != nil {
			return 0, fmt.Errorf("probe of the disk: %w", err)
		}
		if err := unix.Fdatasync(int(f.Fd())); err != nil {
			return 0, fmt.Errorf("probe of the disk: %w", err)
		}
		waits = append(waits, float64(time.Since(start))/float64(time.Microsecond))
	}
	slices.Sort(waits)
	return waits[len(waits)/2], nil
}

// clockTick is USER_HZ, the unit of CPU times in /proc; it is 100 on every Linux platform
// that Go supports.
const clockTick = 100

// cpuUsed returns the CPU time used so far by the servers including their descendants, by
// this process, and by the whole machine.
func cpuUsed(servers []int) usage {
	var self unix.Rusage
	used := usage{machine: machineBusy()}
	if unix.Getrusage(unix.RUSAGE_SELF, &self) == nil {
		used.client = float64(self.Utime.Nano()+self.Stime.Nano()) / 1e9
	}
	if len(servers) == 0 {
		return used
	}
	all := processes()
	children := map[int][]int{}
	for pid, p := range all {
		children[p.parent] = append(children[p.parent], pid)
	}
	for left := slices.Clone(servers); len(left) > 0; {
		pid := left[0]
		left = append(left[1:], children[pid]...)
		used.servers += ownSeconds(pid) + float64(all[pid].childTicks)/clockTick
	}
	return used
}

// ownSeconds returns the CPU time of a process's threads, or 0 if it has ended. It reads the clock that
// clock_getcpuclockid(3) names, since /proc rounds to ticks.
func ownSeconds(pid int) float64 {
	const scheduled = 2 // the kernel's CPUCLOCK_SCHED
	var used unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|scheduled), &used) != nil {
		return 0
	}
	return float64(used.Nano()) / 1e9
}

// machineBusy returns the non-idle CPU seconds of all cores since the machine was booted,
// or 0 if unknown.
func machineBusy() float64 {
	b, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0
	}
	first, _, _ := strings.Cut(string(b), "\n")
	return parseBusy(first)
}

// parseBusy parses the line "cpu user nice system idle iowait irq softirq steal …" of
// /proc/stat, see proc(5).
func parseBusy(line string) float64 {
	const idle, iowait, steal = 4, 5, 8 // field positions
	fields := strings.Fields(line)
	busy := 0.0
	for i := 1; i < len(fields) && i <= steal; i++ {
		if i == idle || i == iowait {
			continue
		}
		n, err := strconv.ParseFloat(fields[i], 64)
		if err != nil {
			return 0
		}
		busy += n
	}
	return busy / clockTick
}

// CPUSeconds returns the CPU time used so far by processes and all of their descendants.
func CPUSeconds(pids []int) float64 { return cpuUsed(pids).servers }

// process is the relevant part of /proc/PID/stat.
type process struct {
	parent int
	// childTicks is the CPU time of children that have exited.
	childTicks int64
}

// processes returns all of the machine's processes.
func processes() map[int]process {
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is well-formed
	all := make(map[int]process, len(paths))
	for _, path := range paths {
		b, err := os.ReadFile(path)
		if err != nil {
			continue // exited meanwhile
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		if err != nil {
			continue
		}
		if p, ok := parseStat(string(b)); ok {
			all[pid] = p
		}
	}
	return all
}

// parseStat parses these fields, see proc(5): 4 ppid, 16 cutime and
// 17 cstime. The second field, the name, is in parentheses and may contain anything.
func parseStat(line string) (p process, ok bool) {
	_, rest, ok := strings.Cut(line[max(strings.LastIndexByte(line, ')'), 0):], ") ")
	fields := strings.Fields(rest) // starting with field 3
	if !ok || len(fields) < 15 {
		return p, false
	}
	parent, err := strconv.Atoi(fields[1])
	if err != nil {
		return p, false
	}
	p.parent = parent
	for _, field := range fields[13:15] {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return p, false
		}
		p.childTicks += n
	}
	return p, true
}
