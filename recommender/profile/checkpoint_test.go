package profile_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func (w *world) startAndSave() {
	w.meter.past = 2 * 24 * time.Hour
	w.deploy("api", true, 1)
	w.meter.uses("api-7f9-00000", 400, 300*mi)
	w.start()
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return is(p, v1alpha1.CheckpointSavedCondition, metav1.ConditionTrue, "Saved")
	})
}

func (w *world) damageCheckpoint() (state []byte) {
	require.NoError(w.t, retry.RetryOnConflict(retry.DefaultRetry, func() error {
		c, err := w.checkpoint("deployment-api")
		require.NoError(w.t, err)
		state = c.Spec.Containers[0].State
		state = state[:len(state)/2]
		c.Spec.Containers[0].State = state
		return w.Update(w.t.Context(), c)
	}))
	return state
}

// awaitRepair waits until the damaged state is overwritten, and checks that a copy remains and is reported.
func (w *world) awaitRepair(damaged []byte) {
	isDamaged := func(c v1alpha1.WorkloadProfileCheckpoint) bool {
		return bytes.Equal(c.Spec.Containers[0].State, damaged)
	}
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		c, err := w.checkpoint(p.Name)
		return err == nil && !isDamaged(*c)
	})
	var all v1alpha1.WorkloadProfileCheckpointList
	require.NoError(w.t, w.List(w.t.Context(), &all, client.InNamespace(w.namespace)))
	if !slices.ContainsFunc(all.Items, isDamaged) {
		w.t.Fatal("the damaged checkpoint was overwritten without a backup")
	}
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return is(p, v1alpha1.CheckpointSavedCondition, metav1.ConditionTrue, "DamagedCheckpoint")
	})
}

func testDamagedWhileRunning(_ *testing.T, w *world) {
	w.startAndSave()
	w.awaitRepair(w.damageCheckpoint())
}

func testFailedBackup(t *testing.T, w *world) {
	w.startAndSave()
	w.stop()
	damaged := w.damageCheckpoint()
	one := corev1.ResourceList{"count/workloadprofilecheckpoints.metapilot.io": resource.MustParse("1")}
	quota := &corev1.ResourceQuota{
		Name: "checkpoints", Namespace: w.namespace, Spec: corev1.ResourceQuotaSpec{Hard: one},
	}
	w.create(quota)
	quota.Status = corev1.ResourceQuotaStatus{Hard: one, Used: one}
	require.NoError(t, w.Status().Update(t.Context(), quota))
	w.start()
	p := w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return apimeta.IsStatusConditionFalse(p.Status.Conditions, v1alpha1.CheckpointSavedCondition)
	})
	if c := apimeta.FindStatusCondition(p.Status.Conditions, v1alpha1.CheckpointSavedCondition); !strings.Contains(c.Message, "quota") {
		t.Fatalf("the message omits the cause: %s", c.Message)
	}
	require.NoError(t, w.Delete(t.Context(), quota))
	w.awaitRepair(damaged)
}
