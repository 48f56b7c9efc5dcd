package server

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// availableMemory returns the machine's memory or the tightest limit of the process's cgroups,
// in bytes; 0 if neither is known.
func availableMemory() int64 {
	var info unix.Sysinfo_t
	var total int64
	if err := unix.Sysinfo(&info); err == nil {
		total = int64(info.Totalram) * int64(info.Unit)
	}
	for _, path := range cgroupLimitFiles() {
		data, err := os.ReadFile(path)
		if err != nil {
			continue
		}
		// "max" (v2) does not parse; "no limit" in v1 exceeds any real size.
		limit, err := strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
		if err == nil && limit > 0 && (total == 0 || limit < total) {
			total = limit
		}
	}
	return total
}

// cgroupLimitFiles lists the files with the memory limits that apply to this process, for
// cgroup v2 and v1.
func cgroupLimitFiles() []string {
	const mount = "/sys/fs/cgroup"
	data, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil
	}
	var files []string
	for line := range strings.Lines(string(data)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		root, name := mount, "memory.max"
		if strings.Contains(parts[1], "memory") {
			root, name = filepath.Join(mount, "memory"), "memory.limit_in_bytes"
		} else if parts[1] != "" {
			continue
		}
		for dir := filepath.Clean("/" + parts[2]); ; dir = filepath.Dir(dir) {
			files = append(files, filepath.Join(root, dir, name))
			if dir == "/" {
				break
			}
		}
	}
	return files
}
