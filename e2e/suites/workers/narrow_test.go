package workers

import (
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// narrowOperator limits the master-operator's access to Secrets until the test ends.
func narrowOperator(s *scenario.Scenario) {
	s.Helper()
	hosted.SetOperatorValue(s, "labeledFleetNamespaces", true)
	out, _ := s.TryKubectl(s.Context(), "auth", "can-i", "get", "secrets", "--namespace=kube-system",
		"--as=system:serviceaccount:"+install.Namespace+":master-operator")
	if out != "no\n" {
		s.Fatalf("may the master-operator read Secrets of kube-system: %q", out)
	}
}
