// Command vet runs the checks of `go vet` on packages that it loads from source. With GOOS set, it checks them
// for another system in a fraction of the time of `go vet`, which first compiles all that they import.
package main

import (
	"golang.org/x/tools/go/analysis/multichecker"
	"golang.org/x/tools/go/analysis/suite/vet"
)

func main() { multichecker.Main(vet.Suite...) }
