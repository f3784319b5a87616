// Command master-operator runs the operators: it keeps tenants and etcd clusters running.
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
	os.Exit(program.ExitCode("master-operator", err, os.Stdout, os.Stderr))
}
