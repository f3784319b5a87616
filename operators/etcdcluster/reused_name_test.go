package etcdcluster_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// A manifest in Git may outlive the cluster whose data it was allowed to replace.
func TestReusedNameOnAPIServer(t *testing.T) {
	t.Parallel()
	f, kubelet := startOperator(t)
	f.key = client.ObjectKey{Namespace: fleet, Name: "db"}
	create := func() *subject {
		s := &subject{fixture: f, kubelet: kubelet, owner: &v1alpha1.EtcdCluster{ObjectMeta: inFleet("db")}, field: "managed"}
		createOwner(s)
		s.awaitCondition(s.owner, v1alpha1.ReadyCondition, plan.ServingReason)
		s.awaitServing(1)
		return s
	}
	old := create()
	old.must(old.client.Delete(t.Context(), old.owner))
	old.awaitGone(old.owner)

	s, oldID := create(), old.before.Identity.ClusterID
	if s.before.Identity.ClusterID == oldID {
		t.Fatalf("the new cluster has the ID %s of the deleted one", oldID)
	}
	s.startRestore("stale", fmt.Sprintf(`"empty": true, "replaceClusterID": %q`, oldID))
	s.awaitCondition(s.restore("stale"), v1alpha1.ReadyCondition, "ClusterChanged")
	s.awaitServing(1)

	checkSecretIsAdopted(s)
	checkRetainedDataSurvives(s)
}

// checkSecretIsAdopted removes the owner reference, as kubectl delete --cascade=orphan does.
func checkSecretIsAdopted(s *subject) {
	secret := &corev1.Secret{ObjectMeta: inFleet("db-client")}
	s.eventually(func(ctx context.Context) error { return s.client.Get(ctx, client.ObjectKeyFromObject(secret), secret) })
	s.patch(secret, `{"metadata": {"ownerReferences": null}}`)
	s.eventually(func(ctx context.Context) error {
		err := s.client.Get(ctx, client.ObjectKeyFromObject(secret), secret)
		if err == nil && len(secret.OwnerReferences) != 1 {
			return fmt.Errorf("%s has the owners %v", secret.Name, secret.OwnerReferences)
		}
		return err
	})
}

func checkRetainedDataSurvives(s *subject) {
	s.configure(`{"deletionPolicy": "Retain"}`)
	ec := s.cluster()
	s.must(s.client.Delete(s.t.Context(), ec))
	s.awaitGone(ec.DeepCopy(), &appsv1.StatefulSet{ObjectMeta: s.objectMeta()}, s.pod(0))

	s.startRestore("unknown", `"empty": true, "replaceClusterID": "unknown"`)
	s.startRestore("rebuild", `"empty": true`)
	ec.Spec.Managed.InitialData = v1alpha1.InitialDataRestore
	ec.Spec.Managed.ExtraArgs = []v1alpha1.Arg{{Name: "data-dir", Value: "/x"}} // It is invalid, so that no member starts yet.
	s.create(&v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta(), Spec: ec.Spec})
	awaitRestores(s, "has volumes, but no cluster ID")
	s.configure(`{"extraArgs": null}`)
	awaitRestores(s, "and has data with the cluster ID "+s.before.Identity.ClusterID)
	s.awaitServing(1)
}

func awaitRestores(s *subject, message string) {
	for _, r := range []*v1alpha1.EtcdRestore{s.restore("unknown"), s.restore("rebuild")} {
		s.eventually(func(ctx context.Context) error {
			err := s.client.Get(ctx, client.ObjectKeyFromObject(r), r)
			if err == nil && !strings.Contains(fmt.Sprint(r.Status.Conditions), message) {
				return fmt.Errorf("%s has %v, want %q", r.Name, r.Status.Conditions, message)
			}
			return err
		})
	}
}
