// Codecgen generates the machines' codecs with msgp. Its arguments are the file to write, and then msgp's flags.
//
// The decoders have one limit: a list or byte string is no longer than the bytes that remain of its message. So they take
// whatever an encoder has written, and a short message can't make them allocate much. msgp itself only compares with constants.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
)

// What msgp writes for a limit.
var (
	constants = regexp.MustCompile(`// Size limits .*\nconst \([^)]*\)\n\n`)
	checks    = regexp.MustCompile(`> z\w+limit(?:Arrays|Maps) \{(\s+)err = msgp\.ErrLimitExceeded`)
)

func main() {
	if err := generate(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "codecgen:", err)
		os.Exit(1)
	}
}

func generate(args []string) error {
	if len(args) == 0 {
		return errors.New("name the file to write")
	}
	file := args[0]
	msgp := exec.CommandContext(context.Background(), "go", "run", "github.com/tinylib/msgp@v1.6.5", "-io=false", "-tests=false", "-d=limit arrays:1 maps:1", "-o="+file)
	msgp.Args, msgp.Stdout, msgp.Stderr = append(msgp.Args, args[1:]...), os.Stdout, os.Stderr
	if err := msgp.Run(); err != nil {
		return err
	}
	code, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	code = checks.ReplaceAll(constants.ReplaceAll(code, nil), []byte("> uint32(len(bts)) {${1}err = msgp.ErrShortBytes"))
	return os.WriteFile(file, code, 0o600)
}
