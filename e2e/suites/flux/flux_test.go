// Package flux is about a provider's repository, gitops/fleet, applied by Flux's own controllers.
package flux

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// applied bounds how long a commit may take until all that it brings is ready; it is no measurement.
const applied = 8 * time.Minute

// example is the region of gitops/fleet that is there first.
const example, second = "us-1", "us-2"

// A provider's repository brings up a region, and one more file a second one: kinds, then programs, then tenants, then scalers that act. What those decide
// outlives each time that Flux applies Git again, and a bad commit is reverted while the tenant serves.
func TestFluxBringsUpRegions(t *testing.T) {
	s := scenario.NewOwn(t)
	t.Cleanup(func() { restore(s) })
	installFlux(s)
	if err := install.Load(s.Context(), s.Cluster, progress.New(os.Stderr)); err != nil {
		t.Fatal(err)
	}
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	r := newRepository(s, filepath.Join(checkout, "gitops", "fleet"), "metapilot-crds", "metapilot", "region")
	r.git("rm", "-r", "--force", "--quiet", "regions/eu-1") // its tenants are large
	r.push("The example")
	s.ApplyIn(home, root(s))
	awaitRelease(s, example+"-general-autopilot")
	mustBeInOrder(s, "metapilot-crds", "metapilot", example+"-general", example+"-general-autopilot")

	file := r.begin(second)
	r.push("A second region")
	awaitRelease(s, second+"-general-autopilot")
	mustBeInOrder(s, second+"-general", second+"-general-autopilot")
	tenant := hosted.In(s, second+"-general", "first")
	tenant.CreateMarker("probe")
	awaitDecision(tenant)
	prober := hosted.Probe(tenant)
	sizeStays(tenant)
	badCommitIsReverted(r, tenant, file)
	tenant.AwaitMarker("probe")
	prober.MustHaveSeenNoFailure(200)
}

// begin has the command-line program write the file of a region. Its tenant can be reached from here, and a policy wants two API servers for it.
func (r *repository) begin(region string) (file string) {
	r.Helper()
	out, err := hosted.Metapilot(r.Context(), r.Scenario, "gitops", "init-region", region, "--repository", r.folder, "--environment", "staging", "--product", "general=1.36")
	if err != nil {
		r.Fatalf("metapilot gitops init-region: %v: %s", err, out)
	}
	file = "regions/" + region + "/region.yaml"
	r.replace(file, "      first: {}\n", fmt.Sprintf(`      first: {spec: {expose: {type: NodePort, hostname: %q}}}
    policies:
      two: {components: [{name: kube-apiserver, replicas: {min: 2, max: 2}}]}
`, hosted.NodeAddress(r.Scenario)))
	return file
}

// awaitDecision waits until the scaler has given the tenant a second API server, which it may do only when the region's last release has let it.
func awaitDecision(tc *hosted.Tenant) {
	tc.Helper()
	tc.Eventually("the scaler has decided on two API servers", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, "{.spec.sizing}")
		return err == nil && strings.Contains(out, `"replicas":2`), fmt.Sprint(out, err)
	})
	tc.AwaitTwoAPIServers()
}

// sizeStays has Flux apply the region again and again, also after somebody has changed what Git says, and looks at every version of the tenant meanwhile.
func sizeStays(tc *hosted.Tenant) {
	tc.Helper()
	seen := &bytes.Buffer{}
	ctx, stop := context.WithCancel(tc.Context())
	watch := tc.Cluster.Kubectl(ctx, "--namespace", tc.Namespace, "get", "tenantcluster", tc.Name, "--watch", "-o", `jsonpath={.spec.sizing.apiServer.replicas}{"\n"}`)
	watch.Stdout = seen
	if err := watch.Start(); err != nil {
		tc.Fatal(err)
	}
	for range 3 {
		applyAgain(tc.Scenario, second+"-general")
	}
	tc.Kubectl("label", "tenantcluster", tc.Name, "region=elsewhere", "--overwrite")
	applyAgain(tc.Scenario, second+"-general")
	if region := tc.Get("{.metadata.labels.region}"); region != second {
		tc.Errorf("Flux has left the label region=%s, and Git says %s", region, second)
	}
	stop()
	watch.Wait()
	versions := strings.Fields(seen.String())
	if len(versions) < 3 || slices.ContainsFunc(versions, func(n string) bool { return n != "2" }) {
		tc.Errorf("the number of API servers that the scaler has decided on was, version by version: %q", seen)
	}
}

// badCommitIsReverted pushes a flag that no API server knows. The release fails without a rollback, which would undo
// the commit for the cell's other tenants. After git revert, the tenant has the pods that it had before.
func badCommitIsReverted(r *repository, tc *hosted.Tenant, file string) {
	tc.Helper()
	pods := tc.Identities()
	r.replace(file, "first: {spec: {", "first: {spec: {apiServer: {extraArgs: [{name: event-tll, value: 2h}]}, ")
	r.push("A typo")
	release := second + "-general"
	awaitCondition(r.Scenario, release, "Released", "False UpgradeFailed")
	if flags := tc.Get("{.spec.apiServer.extraArgs}"); !strings.Contains(flags, "event-tll") {
		tc.Errorf("the failed release was rolled back: the tenant has the flags %q", flags)
	}
	r.git("revert", "--no-edit", "HEAD")
	r.publishAll()
	awaitRelease(r.Scenario, release)
	if flags := tc.Get("{.spec.apiServer.extraArgs}"); flags != "" {
		tc.Errorf("after the revert the tenant still has the flags %s", flags)
	}
	tc.AwaitReady()
	if now := tc.Identities(); now != pods {
		tc.Errorf("a bad commit and its revert changed the tenant's pods from %s to %s", pods, now)
	}
}
