package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
)

// protectClaims makes the API server refuse or allow the deletion of claims, which is the last step of a restore.
// The restore's own dry runs pass, as if the policy had come after them. It makes none for the first claim.
func (s *subject) protectClaims(protect bool) {
	meta := metav1.ObjectMeta{Name: "claims"}
	policy := &admissionregistrationv1.ValidatingAdmissionPolicy{ObjectMeta: meta}
	binding := &admissionregistrationv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta}
	s.must(yaml.UnmarshalStrict([]byte(`
matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [persistentvolumeclaims], operations: [DELETE]}]}
validations: [{expression: "request.dryRun && !request.name.endsWith('-0')", reason: Forbidden}]`), &policy.Spec))
	s.must(yaml.UnmarshalStrict([]byte(`{policyName: claims, validationActions: [Deny]}`), &binding.Spec))
	for _, o := range []client.Object{policy, binding} {
		if protect {
			s.must(client.IgnoreAlreadyExists(s.client.Create(s.t.Context(), o)))
		} else {
			s.must(client.IgnoreNotFound(s.client.Delete(s.t.Context(), o)))
		}
	}
	s.eventually(func(ctx context.Context) error {
		if err := s.client.Delete(ctx, s.claim(0), client.DryRunAll); apierrors.IsForbidden(err) != protect {
			return errors.Join(err, errors.New("the policy has not changed yet"))
		}
		return nil
	})
}

func startUnwantedRestore(s *subject) {
	s.protectClaims(true)
	s.startRestore("mistake", fmt.Sprintf(`"empty": true, "replaceClusterID": %q`, s.before.Identity.ClusterID))
}

func wantFirstVolumeReplaced(s *subject) {
	s.eventually(func(ctx context.Context) error {
		r, claim := s.restore("mistake"), s.claim(0)
		err := errors.Join(s.client.Get(ctx, client.ObjectKeyFromObject(r), r), s.client.Get(ctx, client.ObjectKeyFromObject(claim), claim))
		if claim.Annotations[restoreplan.UIDAnnotation] != string(r.UID) {
			return fmt.Errorf("the volume has its old data: %+v", r.Status)
		}
		return err
	})
	s.awaitReason(v1alpha1.RestoreInProgressCondition, v1alpha1.RestoreSeeding, s.restore("mistake").Name)
	s.awaitCondition(s.owner, v1alpha1.RestoreInProgressCondition, v1alpha1.RestoreSeeding)
	s.kubelet.TakeStarted(s.names.Namespace)
}

// forgetRestore leaves only the volumes to show that a restore was under way.
func forgetRestore(s *subject) {
	s.must(s.client.Delete(s.t.Context(), s.restore("mistake")))
	release := client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`))
	s.must(client.IgnoreNotFound(s.client.Patch(s.t.Context(), s.restore("mistake"), release)))
	recreateCluster(s)
}

// rollBackData has the effect of volumes that were restored from an older snapshot.
func rollBackData(s *subject) {
	s.patchStatus(s.cluster(), fmt.Sprintf(`{"identity": {"revision": %d}}`, s.revision+5))
	s.patch(s.cluster(), `{"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "rollback"}}}`)
}

func wantRollbackReported(s *subject) {
	s.awaitCondition(&v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta()}, v1alpha1.StalledCondition, v1alpha1.DataLostReason)
	s.awaitReason(v1alpha1.StalledCondition, v1alpha1.DataLostReason, fmt.Sprint("went back from revision ", s.revision+5))
	s.awaitSavedLoss(true)
}

func acceptLoss(s *subject) {
	s.patch(s.cluster(), fmt.Sprintf(`{"metadata": {"annotations": {%q: "%s-%d"}}}`,
		v1alpha1.AcceptDataLossAnnotation, s.before.Identity.ClusterID, s.revision+5))
}

func (s *subject) awaitSavedLoss(want bool) {
	s.eventually(func(ctx context.Context) error {
		claim := s.claim(0)
		err := s.client.Get(ctx, client.ObjectKeyFromObject(claim), claim)
		if metav1.HasAnnotation(claim.ObjectMeta, "metapilot.io/data-loss") != want {
			return fmt.Errorf("the claim has the annotations %v", claim.Annotations)
		}
		return err
	})
}

// recreateCluster keeps the volumes. A tenant recreates its own EtcdClusters.
func recreateCluster(s *subject) {
	ctx, ec := s.t.Context(), s.cluster()
	if ec.Spec.Managed == nil {
		s.must(s.client.Delete(ctx, ec))
		return
	}
	s.configure(`{"deletionPolicy": "Retain"}`)
	s.must(s.client.Delete(ctx, ec))
	s.awaitGone(ec.DeepCopy(), &appsv1.StatefulSet{ObjectMeta: s.objectMeta()})
	s.create(&v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta(), Spec: ec.Spec})
}

func wantStopped(s *subject) {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta()}
	s.awaitCondition(ec, v1alpha1.StalledCondition, plan.RestoreAbandonedReason)
	if id := ec.Status.Identity; id == nil || id.ID != s.before.Identity.ID {
		s.t.Errorf("the identity is %+v, want %+v", id, s.before.Identity)
	}
	if started := s.kubelet.TakeStarted(s.names.Namespace); len(started) > 0 {
		s.t.Errorf("%v have started", started)
	}
}
