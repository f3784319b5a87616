package scaler

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// neighbours request half of a node's two cores, and use all that they can get.
const neighbours = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: neighbours}
spec:
  replicas: 4
  selector: {matchLabels: {app: neighbours}}
  template:
    metadata: {labels: {app: neighbours}}
    spec:
      nodeSelector: {kubernetes.io/hostname: node-2}
      terminationGracePeriodSeconds: 1
      containers:
      - {name: spin, image: {{image "workload"}}, imagePullPolicy: Never, args: [spin], resources: {requests: {cpu: 250m}}}
`

// A tenant with the smallest requests keeps its Leases on a saturated node, also while its API server is replaced. The
// new API server gets a boost for its start, which is given back although mode.down is a dry run.
func TestShrunkTenantKeepsItsLeasesOnASaturatedNode(t *testing.T) {
	tc := newSettled(t, "shrunk", "  placement: {nodeSelector: {kubernetes.io/hostname: node-2}}\n")
	// After a day, the size table no longer applies.
	tc.Kubectl("patch", "clusterscaler", tc.Name, "--type=merge", "-p", `{"spec":{"defaults":{"estimators":{"size":{"enabled":false}}}}}`)
	meta, err := tc.Cluster.REST()
	if err != nil {
		t.Fatal(err)
	}
	if err := load.Shrink(t.Context(), meta, client.ObjectKey{Namespace: tc.Namespace, Name: tc.Name}); err != nil {
		t.Fatal(err)
	}
	leaders := tc.leaders()

	tc.Apply(neighbours)
	tc.Kubectl("rollout", "status", "deployment/neighbours")
	tc.awaitRenewals(90 * time.Second)
	t.Logf("usage:\n%s%s", tc.Kubectl("top", "nodes"), tc.Kubectl("top", "pods", "--namespace", tc.Home))

	old := tc.onlyPod(t.Context(), server).UID
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":{"apiServer":{"extraArgs":[{"name":"event-ttl","value":"2h"}]}}}`)
	tc.Eventually("another API server has taken over", 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := tc.Pods(ctx, server)
		return len(pods) == 1 && pods[0].UID != old && scenario.Ready(&pods[0]), podWords(pods)
	})
	tc.awaitRenewals(30 * time.Second)
	if after := tc.leaders(); after != leaders {
		t.Errorf("the leaders changed from\n%s to\n%s", leaders, after)
	}
	boosts := tc.Kubectl("get", "events", "--field-selector", "reason=Boosted,involvedObject.kind=ClusterScaler")
	t.Log(boosts)
	if !strings.Contains(boosts, tc.onlyPod(t.Context(), server).Name) {
		t.Error("the new API server got no boost")
	}

	tc.Kubectl("delete", "deployment", "neighbours")
	tc.awaitServerCPU(func(millicores int64) bool { return millicores < 100 })
}

func (tc scaled) awaitServerCPU(wanted func(millicores int64) bool) {
	tc.Helper()
	tc.Eventually("the API server has the expected CPU request", 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		has := cpu(tc.onlyPod(ctx, server))
		return wanted(has.MilliValue()), has.String() + "\n" + words(tc.records(ctx, server))
	})
}

var leaseNames = []string{"kube-controller-manager", "kube-scheduler"}

// leaders describes who holds the tenant's leader Leases, and in which container.
func (tc scaled) leaders() string {
	tc.Helper()
	var all strings.Builder
	for _, name := range leaseNames {
		lease, err := tc.API.CoordinationV1().Leases(metav1.NamespaceSystem).Get(tc.Context(), name, metav1.GetOptions{})
		if err != nil {
			tc.Fatal(err)
		}
		fmt.Fprintf(&all, "%s: held by %s, %s\n", name, *lease.Spec.HolderIdentity, identity(tc.onlyPod(tc.Context(), name)))
	}
	return all.String()
}

// awaitRenewals waits until both Leases have been renewed after the given time from now.
func (tc scaled) awaitRenewals(after time.Duration) {
	tc.Helper()
	due := time.Now().Add(after)
	for _, name := range leaseNames {
		tc.Eventually("Lease "+name+" is renewed", after+hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			lease, err := tc.API.CoordinationV1().Leases(metav1.NamespaceSystem).Get(ctx, name, metav1.GetOptions{})
			return err == nil && lease.Spec.RenewTime.After(due), fmt.Sprint(err)
		})
	}
}
