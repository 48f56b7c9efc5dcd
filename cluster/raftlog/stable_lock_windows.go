package raftlog

import "os"

// lockedByBolt returns false: nodes don't run on Windows, only the commands that ask them.
func lockedByBolt(*os.File) bool { return false }
