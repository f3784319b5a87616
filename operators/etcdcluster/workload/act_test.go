package workload

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestUpdateDoesNotRecreateAStatefulSetThatWasDeletedMeanwhile(t *testing.T) {
	c, err := client.New(testenv.Start(t, testenv.Options{}).Config, client.Options{})
	require.NoError(t, err)
	r, live := &Reconciler{Client: c}, &liveSet{Cluster: &v1alpha1.EtcdCluster{}}
	meta := metav1.ObjectMeta{Namespace: "default", Name: "db", Labels: map[string]string{"app": "db"}}
	deploy := func(image string) error {
		set := &appsv1.StatefulSet{ObjectMeta: meta}
		set.Spec.Selector, set.Spec.Template.Labels = &metav1.LabelSelector{MatchLabels: meta.Labels}, meta.Labels
		set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", Image: image}}
		return r.applyAndRestart(t.Context(), c, live, []metav1.Object{set}, disruption.Step{})
	}
	require.NoError(t, deploy("etcd:1"))
	live.StatefulSet = &appsv1.StatefulSet{ObjectMeta: meta}
	key := client.ObjectKeyFromObject(live.StatefulSet)
	require.NoError(t, c.Get(t.Context(), key, live.StatefulSet))
	require.NoError(t, deploy("etcd:2"))

	require.NoError(t, c.Delete(t.Context(), live.StatefulSet))
	if err := deploy("etcd:3"); !apierrors.IsConflict(err) {
		t.Errorf("got %v, want a conflict", err)
	}
	if err := c.Get(t.Context(), key, &appsv1.StatefulSet{}); !apierrors.IsNotFound(err) {
		t.Errorf("got %v, want the StatefulSet to stay deleted", err)
	}
}
