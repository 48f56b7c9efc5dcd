package cmdutil

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w/.,:@%+-][\w/.,:@%+=-]*$`)

// ShellLine returns the line that a POSIX shell reads as these words.
func ShellLine(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted[i] = word
	}
	return strings.Join(quoted, " ")
}

// UserName returns a user's name. For a user without one, as is common in containers, it returns the number and false.
func UserName(uid int) (name string, named bool) {
	id := strconv.Itoa(uid)
	if u, err := user.LookupId(id); err == nil {
		return u.Username, true
	}
	return id, false
}

// GiveFolderLine returns the command line with which root gives a folder to a user. It creates a folder that is missing.
func GiveFolderLine(dir, name string) string {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return ShellLine("install", "-d", "-m", "700", "-o", name, dir)
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil { // chown -R would change only the link
		dir = target
	}
	return ShellLine("chown", "-R", name, dir)
}
