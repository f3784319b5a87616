package clusterapi

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	skipAnnotation = "machineset.cluster.x-k8s.io/skip-preflight-checks"
	// ownSkipAnnotation repeats the value that we gave skipAnnotation, to distinguish it from a user's.
	ownSkipAnnotation = "metapilot.io/skipped-preflight-checks"
)

// upgradeWaits reports whether spec.version has changed, but the API servers are not being replaced yet. Cluster API
// treats this as a running upgrade, and its preflight checks then block the scale-up and remediation of MachineSets.
func upgradeWaits(tc *v1alpha1.TenantCluster) bool {
	s := &tc.Status
	replacing := len(s.Versions) > 1 || s.Upgrade != nil && s.Upgrade.Phase == v1alpha1.UpgradeAPIServers
	return s.Version != "" && s.Version != tc.Spec.Version && !replacing
}

// checksToSkip lists the preflight checks that a MachineSet would pass against the version that the tenant runs. A
// MachineSet with a newer version skips none, because a kubelet must not be newer than the API servers.
func checksToSkip(tc *v1alpha1.TenantCluster, machineVersion string) string {
	const stable = "ControlPlaneIsStable"
	running, runningErr := version.ParseGeneric(tc.Status.Version)
	machines, err := version.ParseGeneric(machineVersion)
	switch {
	case !upgradeWaits(tc) || runningErr != nil || err != nil || machines.GreaterThan(running):
		return ""
	case machines.EqualTo(running):
		return stable + ",KubeadmVersionSkew,ControlPlaneVersionSkew"
	case machines.Minor() == running.Minor():
		return stable + ",KubeadmVersionSkew"
	}
	return stable
}

// withSkippedChecks returns a MachineSet's annotations with our list replaced. A user's list stays as it is, because
// the MachineDeployment would restore it.
func withSkippedChecks(current map[string]string, checks string) map[string]string {
	next := map[string]string{}
	maps.Copy(next, current)
	if own := next[ownSkipAnnotation]; own != "" && own == next[skipAnnotation] {
		delete(next, skipAnnotation)
	}
	delete(next, ownSkipAnnotation)
	if _, setByUser := next[skipAnnotation]; !setByUser && checks != "" {
		next[skipAnnotation], next[ownSkipAnnotation] = checks, checks
	}
	return next
}

func (r *Reconciler) syncMachineSets(ctx context.Context, tc *v1alpha1.TenantCluster, cluster string) (errs error) {
	if !r.Manage {
		return nil
	}
	sets := &unstructured.UnstructuredList{}
	sets.SetGroupVersionKind(groupVersion.WithKind("MachineSetList"))
	if err := r.Direct.List(ctx, sets, client.InNamespace(tc.Namespace), client.MatchingLabels{NameLabel: cluster}); err != nil {
		return fmt.Errorf("listing the MachineSets of Cluster %s: %w", cluster, err)
	}
	for _, set := range sets.Items {
		machineVersion, _, _ := unstructured.NestedString(set.Object, "spec", "template", "spec", "version")
		annotations := withSkippedChecks(set.GetAnnotations(), checksToSkip(tc, machineVersion))
		if maps.Equal(annotations, set.GetAnnotations()) {
			continue
		}
		after := set.DeepCopy()
		after.SetAnnotations(annotations)
		if err := r.meta().PatchLocked(ctx, &set, after); client.IgnoreNotFound(err) != nil {
			errs = errors.Join(errs, fmt.Errorf("annotating MachineSet %s: %w", set.GetName(), err))
		}
	}
	return errs
}
