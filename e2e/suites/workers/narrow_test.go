package workers

import (
	"context"
	"io"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// narrowOperator limits the master-operator's access to Secrets until the test ends.
func narrowOperator(s *scenario.Scenario) {
	s.Helper()
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(io.Discard))
	if err != nil {
		s.Fatal(err)
	}
	values, err := helm.Values(s.Context(), install.Namespace, charts.Metapilot)
	if err != nil {
		s.Fatal(err)
	}
	narrow := func(on bool) {
		values["masterOperator"].(map[string]any)["labeledFleetNamespaces"] = on
		if err := helm.Upgrade(context.WithoutCancel(s.Context()), install.Namespace, charts.Metapilot, charts.Metapilot, values); err != nil {
			s.Error(err)
		}
	}
	s.Cleanup(func() { narrow(false) })
	narrow(true)
	out, _ := s.TryKubectl(s.Context(), "auth", "can-i", "get", "secrets", "--namespace=kube-system",
		"--as=system:serviceaccount:"+install.Namespace+":master-operator")
	if out != "no\n" {
		s.Fatalf("may the master-operator read Secrets of kube-system: %q", out)
	}
}
