package etcdset

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// A controller that went on would add the owner references again that kubectl delete --cascade=orphan has removed.
func TestOnlyTheDeletionOfDataCanWait(t *testing.T) {
	for policy, want := range map[v1alpha1.DeletionPolicy]bool{"": true, "Retain": true, "Delete": false} {
		ec := &v1alpha1.EtcdCluster{
			DeletionTimestamp: new(metav1.Now()), Finalizers: []string{DataFinalizer},
			Spec: v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{DeletionPolicy: policy}},
		}
		if got := IsBeingRemoved(ec); got != want {
			t.Errorf("deletionPolicy %q: got %t, want %t", policy, got, want)
		}
	}
}
