package etcdrestore_test

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// dryRun expects a dry run to end with a reason and a part of its message, and to leave no preflight pod.
func (f *fixture) dryRun(name, reason, message string) {
	f.t.Helper()
	if got := f.finish(f.request(name, v1alpha1.EtcdRestoreSpec{Empty: true, DryRun: true}), reason); !strings.Contains(got, message) {
		f.t.Errorf("the dry run %s reports %q, want %q", name, got, message)
	}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		var pods corev1.PodList
		if err := f.List(ctx, &pods, client.MatchingLabels{agentrun.InstanceLabel: name}); err != nil || len(pods.Items) == 0 {
			return err
		}
		return fmt.Errorf("pod %s is left", pods.Items[0].Name)
	})
}

// checkInvalidSpec expects a dry run to fail if a cluster that has no StatefulSet would not start with its spec.
func (f *fixture) checkInvalidSpec(owner client.Object, field string) {
	set := func(etcd string) { f.patch(owner, fmt.Sprintf(`{"spec": {%q: %s}}`, field, etcd)) }
	version := fmt.Sprintf(`"version": %q`, etcdtest.Version(f.t)) // No other has an image.
	set(`{` + version + `, "extraArgs": [{"name": "max-txn-op", "value": "1"}]}`)
	f.dryRun("bad-flag", "WorkloadMissing", "has no flag --max-txn-op")
	set(`{"extraArgs": [{"name": "max-txn-ops", "value": "many"}]}`)
	f.dryRun("bad-value", "PreflightFailed", `invalid value "many" for flag -max-txn-ops`)
	set(`{"extraArgs": null, "version": "v3.7.99"}`)
	f.dryRun("no-image", "WorkloadMissing", "no image is configured for etcd v3.7.99")
	set(`{` + version + `}`)
	f.dryRun("valid", "DryRunSucceeded", "")
}

// checkTenantImage expects an image that a tenant's author chose not to run outside the tenant's namespace. With the bad
// value, a preflight pod would fail the dry run.
func (f *fixture) checkTenantImage(tenant client.Object) {
	f.patch(tenant, `{"spec": {"etcd": {"image": "example.invalid/etcd", "extraArgs": [{"name": "max-txn-ops", "value": "many"}]}}}`)
	f.dryRun("own-image", "DryRunSucceeded", "image example.invalid/etcd was not tried")
}

// checkUntriedTemplate gives a cluster that has never served a StatefulSet, as a restore of only its credentials does.
func (f *fixture) checkUntriedTemplate() {
	set := f.statefulSet()
	set.Spec.Replicas, set.Spec.Template.Spec.Containers[0].Args = new(int32(0)), []string{"--max-txn-ops=few"}
	f.create(set)
	f.dryRun("untried", "PreflightFailed", `invalid value "few"`)
	must(f.t, f.Delete(f.t.Context(), set))
}
