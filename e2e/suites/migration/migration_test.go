// Package migration tests migrations, splits and mirrors of etcd clusters that are in use.
package migration

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// patience bounds every wait. It is no measurement.
const patience = 10 * time.Minute

func TestSplitAndHotMigration(t *testing.T) {
	b := newBusyTenant(scenario.NewOwn(t), 20)
	b.createTarget()
	b.etcd("split", b.Name, "pods")
	b.awaitMigration("busy-pods", "Succeeded", "keys were deleted")
	b.etcd("migrate", b.Name, "next", "--soak=0s")
	b.mustHaveComparedObjects(2)
	b.mustHaveKeptLeaders()
	b.mustBeIntact()
}

// NODES sets the number of nodes, and of pods.
func TestLargeTenant(t *testing.T) {
	nodes, err := strconv.Atoi(cmp.Or(os.Getenv("NODES"), "1200"))
	if err != nil || nodes < 1 {
		t.Fatalf("NODES must be a positive number: %v", err)
	}
	b := newBusyTenant(scenario.NewOwn(t), nodes)
	b.createTarget()
	for _, resource := range []string{"leases", "pods"} {
		b.etcd("split", b.Name, resource)
		b.awaitMigration("busy-"+resource, "Succeeded", "keys were deleted")
	}
	b.etcd("migrate", b.Name, "next")
	b.mustHaveComparedObjects(3)
	b.mustHaveKeptLeaders()
	b.mustBeIntact()
}

// Under enforced NetworkPolicies, a split gets its backup, and both a split and a migration are rolled back.
func TestRollbacks(t *testing.T) {
	s := scenario.NewOwn(t)
	s.EnforceNetworkPolicies()
	b := newBusyTenant(s, 20)
	b.createTarget()
	b.backUp()
	b.etcd("split", b.Name, "pods", "--soak=1h")
	b.etcd("restore", b.Name, "--all", "--dry-run")
	b.etcd("split", b.Name, "pods", "--rollback")
	if left := b.Kubectl("--namespace", b.Home, "get", "statefulsets,persistentvolumeclaims", "-o=name") +
		b.Kubectl("get", "etcdclusters", "-o=name"); strings.Contains(left, "-pods") {
		t.Errorf("the split has left some of\n%s", left)
	}
	b.mustNotHaveReportedAnOutage("busy-pods")
	b.etcd("migrate", b.Name, "next")
	b.etcd("migrate", b.Name, "next", "--rollback")
	b.mustHaveKeptLeaders()
	b.mustBeIntact()
}

// createTarget creates the EtcdCluster "next".
func (b *busyTenant) createTarget() {
	b.Helper()
	b.Apply(`{"apiVersion": "metapilot.io/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": "next"},
"spec": {"managed": {"version": "v3.6.14", "members": 1, "deletionPolicy": "Delete"}}}`)
}

func (b *busyTenant) etcd(args ...string) {
	b.Helper()
	mustRunEtcd(b.Scenario, args...)
}

func mustRunEtcd(s *scenario.Scenario, args ...string) {
	s.Helper()
	if _, err := runEtcd(s, args...); err != nil {
		s.Fatal(err)
	}
}

func runEtcd(s *scenario.Scenario, args ...string) (string, error) {
	s.Helper()
	start := time.Now()
	out, err := hosted.Metapilot(s.Context(), s, slices.Concat([]string{"etcd"}, args, []string{"--timeout=" + patience.String()})...)
	s.Logf("metapilot etcd %s took %s:\n%s", strings.Join(args, " "), time.Since(start), out)
	return out, err
}

// awaitMigration waits for a phase in which the message of Ready has a text.
func (b *busyTenant) awaitMigration(name, phase, message string) {
	b.Helper()
	b.Eventually("EtcdMigration "+name+" is "+phase, patience, func(ctx context.Context) (bool, string) {
		out, err := b.TryKubectl(ctx, "get", "etcdmigration", name, `-o=jsonpath={.status.phase} {.status.conditions[?(@.type=="Ready")].message}`)
		return strings.HasPrefix(out, phase+" ") && strings.Contains(out, message), fmt.Sprint(out, err)
	})
}

func (b *busyTenant) mustHaveComparedObjects(migrations int) {
	b.Helper()
	if out := b.Kubectl("get", "etcdmigrations", "-o=jsonpath={.items[*].status.cutover.objects}"); strings.Count(out, "equal: ") != migrations {
		b.Errorf("the comparisons of %d migrations are: %s", migrations, out)
	}
}

func (b *busyTenant) mustNotHaveReportedAnOutage(cluster string) {
	b.Helper()
	events := b.Kubectl("get", "events", "--field-selector=involvedObject.kind=EtcdCluster,involvedObject.name="+cluster)
	if !strings.Contains(events, cluster) || strings.Contains(events, "DataLost") || strings.Contains(events, "NoQuorum") {
		b.Errorf("the events of EtcdCluster %s are:\n%s", cluster, events)
	}
}
