package complete

import (
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestUpgradeToNewestVersions(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.NewOf(s, "newest", component.DefaultVersion, "  encryption: {}\n  apiGateway: {}\n  etcd: {members: 3}")
	tc.CreateMarker("probe")
	prober := hosted.Probe(tc)
	for _, version := range []string{component.NextVersion, component.NewestVersion} {
		s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p",
			fmt.Sprintf(`{"spec":{"version":%q,"etcd":{"version":%q}}}`, version, component.NewestEtcdVersion))
		s.Kubectl("wait", "tenantcluster/"+tc.Name, "--for=jsonpath={.status.version}="+version, "--timeout=8m")
		awaitUpgradeState(tc, version+" Completed")
		tc.AwaitReady()
		if served, err := tc.API.Discovery().ServerVersion(); err != nil || served.GitVersion != version {
			t.Errorf("the API server has version %v: %v", served, err)
		}
	}
	prober.Stop()
	prober.MustHaveSeenNoFailure(100)
	if etcd := s.Kubectl("get", "etcdcluster", tc.Name, "-o", "jsonpath={.status.version}"); !strings.HasSuffix(component.NewestEtcdVersion, etcd) {
		t.Errorf("the members run etcd %s", etcd)
	}

	s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":{"etcd":{"version":"v3.6.14"}}}`)
	awaitUpgradeState(tc, component.NewestVersion+" Preflight blocked by Flags")
	tc.AwaitMarker("probe")
}
