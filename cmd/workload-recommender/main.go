// Command workload-recommender records the resource usage of workloads, and recommends a size for each container.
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
