// Command rotation picks the e2e tests that a CI run adds to its smoke tests, and records how long they take.
//
//	rotation pick LIST SEED BUDGET    prints a list for hack/e2e
//	rotation update LIST REPORT...    rewrites the durations from the output of go test -json
package main

import (
	"errors"
	"fmt"
	"os"
)

func main() {
	err := errors.New("usage: rotation pick LIST SEED BUDGET, or rotation update LIST REPORT [REPORT]")
	switch args := os.Args[1:]; {
	case len(args) == 4 && args[0] == "pick":
		err = runPick(os.Stdout, args[1], args[2], args[3])
	case len(args) >= 3 && args[0] == "update":
		err = runUpdate(args[1], args[2:])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "rotation:", err)
		os.Exit(1)
	}
}
