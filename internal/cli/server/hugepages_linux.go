package server

import (
	"bytes"
	"os"
	"runtime/debug"
	"strings"

	"golang.org/x/sys/unix"
)

// The first hugeHeap bytes of the heap get huge pages. They are reserved in pieces, as the kernel refuses one that exceeds its memory.
const (
	hugeHeap  = 1 << 30
	hugePiece = 64 << 20
)

// preferHugePages asks for transparent huge pages on systems that give them only on request. With thousands of tenants, a
// node otherwise waits for the page tables at most accesses to a tenant's state.
//
// Go has no setting for this. But it never unmaps its heap and uses the lowest addresses first, so the advice for memory that is
// freed without having been touched holds for what is allocated later.
func preferHugePages(memory int64) {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	overcommit, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
	if !bytes.Contains(mode, []byte("[madvise]")) || bytes.HasPrefix(overcommit, []byte("2")) || strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return
	}
	var pieces [][]byte
	for range min(hugeHeap, memory/4) / hugePiece {
		pieces = append(pieces, make([]byte, hugePiece))
	}
	for _, piece := range pieces {
		_ = unix.Madvise(piece, unix.MADV_HUGEPAGE) // the node works without
	}
	debug.FreeOSMemory()
}
