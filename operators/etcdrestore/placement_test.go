package etcdrestore_test

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// checkPlacementIsCorrected removes a node selector that keeps first the prepare pod pending, and then the seed pod.
func (f *fixture) checkPlacementIsCorrected(backup *v1alpha1.EtcdBackup) {
	revision := f.put("placed")
	f.snapshot(backup, revision)
	const placement, template = `{"spec": {"managed": {"placement": %s}}}`, `{"spec": {"template": {"spec": %s}}}`
	const typo, none = `{"nodeSelector": {"pool": "typo"}}`, `{"nodeSelector": null}`
	f.patch(f.cluster(), fmt.Sprintf(placement, typo))
	f.patch(f.statefulSet(), fmt.Sprintf(template, typo))
	restore := f.request("placed", v1alpha1.EtcdRestoreSpec{
		Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, ReplaceClusterID: f.cluster().Status.Identity.ClusterID,
	})
	awaitPod := func(name string) {
		etcdtest.Eventually(f.t, func(ctx context.Context) error {
			return f.Get(ctx, client.ObjectKey{Namespace: fleet, Name: name}, &corev1.Pod{})
		})
		f.await(restore, v1alpha1.UnschedulableReason)
	}
	awaitPod("placed-prepare")
	f.patch(f.cluster(), fmt.Sprintf(placement, none))
	awaitPod("prod-seed")
	f.patch(f.statefulSet(), fmt.Sprintf(template, none))
	f.finish(restore, "Restored")
	f.expect("placed", revision)
}
