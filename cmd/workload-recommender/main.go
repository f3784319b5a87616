// Command workload-recommender learns what workloads really use, and what size each container should have.
package main

import (
	"os"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/controller/program"
)

func main() {
	o, err := parse(os.Args[1:])
	if err == nil {
		err = run(ctrl.SetupSignalHandler(), o)
	}
	os.Exit(program.ExitCode("workload-recommender", err, os.Stdout, os.Stderr))
}
