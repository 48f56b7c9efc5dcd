// Command report reads the output of `go test -json` and prints each package's result, the output of
// failed tests, the skipped tests and the totals. It fails if a test failed, if none of a package ran,
// or if one that its arguments name didn't run. With NO_SKIP set it also fails if one was skipped.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// event is described by `go doc test2json`.
type event struct{ Action, Package, Test, Output string }

func main() {
	if err := report(os.Stdin, os.Stdout, os.Getenv("NO_SKIP") != "", os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

func report(in io.Reader, out io.Writer, noSkip bool, wanted []string) error {
	var failed, skipped []string
	missing := slices.Clone(wanted)
	passed := 0
	output := map[string][]string{} // of the tests and packages that are running
	for events := json.NewDecoder(in); ; {
		var e event
		if err := events.Decode(&e); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		name := e.Package + " " + e.Test
		lines := output[name]
		missing = slices.DeleteFunc(missing, func(test string) bool { return test == e.Test })
		switch {
		case e.Action == "build-output":
			_, _ = fmt.Fprint(out, e.Output)
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			output[name] = append(lines, e.Output)
		case e.Action == "pass" && e.Test == "":
			_, _ = fmt.Fprint(out, lines[len(lines)-1]) // "ok", with the time
			// Go also says so if the pattern matches a test, which then passes, but none of its subtests.
			if slices.Contains(lines, "testing: warning: no tests to run\n") {
				missing = append(missing, e.Package)
			}
		case e.Action == "pass":
			passed++
			delete(output, name)
		case e.Action == "skip" && e.Test != "":
			skipped = append(skipped, strings.Join(lines, ""))
			delete(output, name)
		case e.Action == "fail":
			failed = append(failed, name)
			// A panic or a timeout ends a package while some of its tests are running.
			for running, lines := range output {
				if running == name || e.Test == "" && strings.HasPrefix(running, name) {
					_, _ = fmt.Fprint(out, strings.Join(lines, ""))
					delete(output, running)
				}
			}
		}
	}
	_, _ = fmt.Fprintf(out, "%s%d passed, %d failed, %d skipped\n", strings.Join(skipped, ""), passed, len(failed), len(skipped))
	switch {
	case len(failed) > 0:
		return errors.New(strings.Join(failed, "\n        "))
	case noSkip && len(skipped) > 0:
		return errors.New("tests were skipped")
	case len(missing) > 0:
		return errors.New("no test ran for " + strings.Join(missing, ", "))
	case passed == 0:
		return errors.New("no test ran")
	}
	return nil
}
