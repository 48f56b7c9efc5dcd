//go:build unix

package manage

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// needOwner refuses to go on if this process would leave files in a data folder that the folder's node can't open.
// Every command that creates files in a data folder calls it first.
func needOwner(dataDir string) error {
	dir, err := filepath.Abs(dataDir)
	if err != nil {
		return err
	}
	f, me := ownershipOf(dir), os.Geteuid()
	if f.admits(me) {
		return nil
	}
	myName, _ := cmdutil.UserName(me)
	if f.owner == 0 {
		return fmt.Errorf("%s belongs to root, and user %s can't write to it. Run this command as the node's user. If that is %[2]s, first run this as root:\n  %s",
			f.path, myName, cmdutil.GiveFolderLine(dir, myName))
	}
	owner, named := cmdutil.UserName(f.owner)
	sudoUser := owner
	if !named {
		sudoUser = "#" + owner
	}
	program, err := os.Executable() // sudo has its own PATH
	if err != nil {
		program = os.Args[0]
	}
	return fmt.Errorf("%s belongs to user %s, whose node couldn't open files that %s writes. Nothing has changed. Run the command as %[2]s:\n  %[4]s",
		f.path, owner, myName, sudoLine(sudoUser, program, os.Args[1:], os.Environ()))
}

// ownership says whose a data folder is.
type ownership struct {
	path     string // what the owner was read from
	owner    int
	above    bool // the folder is missing or out of reach, and this describes the nearest folder above it
	shared   bool // its mode lets others than the owner write
	writable bool // by this process
}

// ownershipOf takes an absolute path.
func ownershipOf(dir string) ownership {
	at := dir
	var stat syscall.Stat_t
	for syscall.Stat(at, &stat) != nil && at != filepath.Dir(at) {
		at = filepath.Dir(at)
	}
	f := ownership{path: at, owner: int(stat.Uid), above: at != dir, shared: stat.Mode&0o022 != 0, writable: unix.Access(at, unix.W_OK) == nil}
	// A volume's top folder often stays root's, whoever runs the node.
	if identity := filepath.Join(dir, "node.json"); f.owner == 0 && syscall.Stat(identity, &stat) == nil && stat.Uid != 0 {
		f.path, f.owner = identity, int(stat.Uid)
	}
	return f
}

// admits reports whether a user may create files in the folder.
func (f ownership) admits(uid int) bool {
	switch {
	case uid == f.owner:
		return true
	case uid == 0 || !f.writable:
		return false
	case f.owner == 0 || f.above: // such as a Kubernetes volume with fsGroup
		return true
	}
	// Only a file system that maps all users to one, such as NFS with all_squash, lets others write against the mode.
	return !f.shared
}

var urlPassword = regexp.MustCompile(`://[^/:@]*:.*@`)

// sudoLine returns the line that runs a program as another user. It has no secrets: it passes the variables for
// S3 on by name, and leaves out credentials in a URL, which no command reads.
func sudoLine(user, program string, args, environ []string) string {
	words := []string{"sudo", "-u", user}
	var keep []string
	for _, variable := range environ {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			keep = append(keep, name)
		}
	}
	if len(keep) > 0 {
		slices.Sort(keep)
		words = append(words, "--preserve-env="+strings.Join(keep, ","))
	}
	words = append(words, program)
	for _, arg := range args {
		words = append(words, urlPassword.ReplaceAllString(arg, "://"))
	}
	return cmdutil.ShellLine(words...)
}
