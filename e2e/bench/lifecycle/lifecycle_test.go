// Package lifecycle measures a tenant with a real worker from its creation to its wake-up. It is a test, so that it
// shares its steps with the workers suite; it runs only with -out.
package lifecycle

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

var out = flag.String("out", "", "folder for lifecycle.json")

const (
	spec     = "  networkPolicy: {}\n  encryption: {}\n"
	wakeRuns = 3
	settle   = 2 * time.Minute
)

func TestLifecycle(t *testing.T) {
	if *out == "" {
		t.Skip("a benchmark: run make bench-lifecycle")
	}
	s := scenario.NewOwn(t)
	idle, wake := createAndWake(s)
	c := joined.New(s, "v1.35.4", spec)
	c.Deploy()
	c.MustWork()
	upgrade := c.Upgrade(component.DefaultVersion)
	memory := idleMemory(idle)
	rotation := c.RotateCA()
	c.MustWork()
	const retried = "of %d writes and reads, each retried three times within 2 s; the operator is killed in each phase"
	rows := []bench.Row{
		bench.AtMost("upgrade_failed_requests", "requests", float64(upgrade.Failed), 0, fmt.Sprintf(retried, upgrade.Sent)),
		bench.AtMost("ca_rotation_failed_requests", "requests", float64(rotation.Failed), 0, fmt.Sprintf(retried, rotation.Sent)),
		conformance(t),
		bench.AtMost("join_to_ready_seconds", "s", c.JoinTime.Seconds(), 60, "from the start of kubeadm join to a Ready node"),
	}
	if err := bench.Write(os.Stdout, *out, "lifecycle", slices.Concat(rows, wake, []bench.Row{memory})); err != nil {
		t.Fatal(err)
	}
}

// createAndWake times both for several tenants, one at a time, and keeps the last tenant.
func createAndWake(s *scenario.Scenario) (tc *hosted.Tenant, rows []bench.Row) {
	var creations, wakes []float64
	for i := range wakeRuns {
		if tc != nil {
			s.Kubectl("delete", "tenantcluster", tc.Name)
		}
		start := time.Now()
		tc = hosted.New(s, fmt.Sprint("idle-", i), joined.Spec+spec)
		creations = append(creations, time.Since(start).Seconds())
		tc.CreateMarker("data")
		s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":{"hibernate":true}}`)
		await(tc, "{.status.hibernation.phase}", "Hibernated")
		start = time.Now()
		s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":{"hibernate":false}}`)
		await(tc, `{.status.conditions[?(@.type=="Available")].status} `+
			`{.status.conditions[?(@.type=="ControlPlaneComponentsHealthy")].status}`, "True True")
		wakes = append(wakes, time.Since(start).Seconds())
		tc.AwaitMarker("data")
	}
	create, wake := bench.Median(creations), bench.Median(wakes)
	how := fmt.Sprintf("median of %d, until the API and both controllers work", wakeRuns)
	return tc, []bench.Row{
		bench.AtMost("wake_over_create_ratio", "ratio", wake/create, 1, how),
		bench.Plain("wake_seconds", "s", wake, how).Beside("creating a tenant", create),
	}
}

func await(tc *hosted.Tenant, jsonpath, want string) {
	tc.Eventually(jsonpath+" is "+want, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		got, err := tc.Field(ctx, jsonpath)
		return got == want, fmt.Sprint(got, err)
	})
}

// idleMemory sums the working sets of all containers of a tenant without nodes.
func idleMemory(tc *hosted.Tenant) bench.Row {
	time.Sleep(time.Until(tc.Pods(tc.Context(), "kube-apiserver")[0].CreationTimestamp.Add(settle)))
	var total float64
	var names []string
	for _, node := range tc.Cluster.Nodes {
		var summary struct {
			Pods []struct {
				PodRef     struct{ Namespace string }
				Containers []struct {
					Name   string
					Memory struct{ WorkingSetBytes float64 }
				}
			}
		}
		raw := tc.Kubectl("get", "--raw", "/api/v1/nodes/"+node.Name+"/proxy/stats/summary")
		if err := json.Unmarshal([]byte(raw), &summary); err != nil {
			tc.Fatal(err)
		}
		for _, pod := range summary.Pods {
			for _, c := range pod.Containers {
				if mib := c.Memory.WorkingSetBytes / (1 << 20); pod.PodRef.Namespace == tc.Home {
					total, names = total+mib, append(names, fmt.Sprintf("%s %.0f", c.Name, mib))
				}
			}
		}
	}
	tc.Kubectl("delete", "tenantcluster", tc.Name, "--wait=false")
	slices.Sort(names)
	return bench.AtMost("idle_tenant_mib", "MiB", total, 450, "working set with tunnel and encryption: "+strings.Join(names, ", "))
}

// conformance repeats the result of make conformance, which would double the time of this benchmark.
func conformance(t *testing.T) bench.Row {
	rows, err := bench.Read(*out, "conformance")
	if err != nil {
		t.Fatal(err)
	}
	if len(rows) == 0 {
		return bench.Row{Metric: "conformance_failed", Unit: "tests", Aim: "<= 0", How: "not measured: run make conformance first"}
	}
	rows[0].How = "from the last make conformance: " + rows[0].How
	return rows[0]
}
