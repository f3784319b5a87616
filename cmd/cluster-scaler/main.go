// Command cluster-scaler autoscales the components of hosted control planes.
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
	os.Exit(program.ExitCode("cluster-scaler", err, os.Stdout, os.Stderr))
}
