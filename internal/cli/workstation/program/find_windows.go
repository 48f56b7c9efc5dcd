package program

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
)

// Find returns why a program can't be started, as far as that shows without trying. So a typing error takes no seat.
func Find(args []string) error {
	_, err := findProgram(args)
	return err
}

// findProgram returns the command that cmd.exe would run, which looks in the current folder first.
func findProgram(args []string) (*exec.Cmd, error) {
	path, err := exec.LookPath(args[0])
	if err == nil || errors.Is(err, exec.ErrDot) {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return nil, err
	}
	program := &exec.Cmd{Path: path, Args: args, SysProcAttr: &syscall.SysProcAttr{}}
	if kind := strings.ToLower(filepath.Ext(path)); kind == ".bat" || kind == ".cmd" {
		system, err := windows.GetSystemDirectory()
		if err != nil {
			return nil, err
		}
		program.Path, program.SysProcAttr.CmdLine = filepath.Join(system, "cmd.exe"), batchLine(path, args[1:])
	}
	return program, nil
}

// batchLine is the command line that runs a batch file. The usual quoting is not that of cmd.exe, which would take
// the argument R&D.prj for two commands.
func batchLine(path string, args []string) string {
	words := []string{`"` + path + `"`}
	for _, arg := range args {
		if arg == "" || strings.ContainsAny(arg, " \t\"&|<>^") {
			arg = `"` + strings.ReplaceAll(arg, `"`, `""`) + `"`
		}
		words = append(words, arg)
	}
	return `cmd.exe /s /c "` + strings.Join(words, " ") + `"`
}
