package profile_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/twoshards"
	"github.com/metapilot/metapilot/recommender/profile"
)

// Only the first shard's source has samples, and no periodic checkpoint is due after the first. So the second shard
// can get the later samples only from the checkpoint of the release.
func testMoveBetweenShards(t *testing.T, w *world) {
	tenant := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": "TenantCluster",
		"metadata": map[string]any{"namespace": w.namespace, "name": "demo"},
		"spec":     map[string]any{"version": "v1.36.3"},
	}}
	w.create(tenant)
	patchLabels := func(o client.Object, labels string) {
		t.Helper()
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":`+labels+`}}`))
		if err := w.Patch(t.Context(), o, patch); err != nil {
			t.Fatal(err)
		}
	}
	patchLabels(w.deploy("api", true, 1), `{"`+v1alpha1.FleetLabel+`":"`+w.namespace+`"}`)
	w.meter.uses("api-7f9-00000", 400, 300*mi)

	w.saveInterval = 1000 * time.Hour
	other := *w
	other.meter = &meter{world: &other, use: map[string][2]float64{}}
	w.shard, other.shard = twoshards.New(profile.Owner, &metav1.PartialObjectMetadata{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster",
	}, profile.ShardRules())
	w.start()
	other.start()
	before := w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return ready(p) && p.Status.Containers[0].CPU.Samples >= 4
	})
	objects := "metapilot.io/v1alpha1/namespaces/" + w.namespace
	if n := other.shard.Writes(objects); n > 0 {
		t.Errorf("the other shard wrote %d times before the move", n)
	}

	patchLabels(tenant, `{"`+twoshards.Label+`":"a"}`)
	other.profile("api", func(*v1alpha1.WorkloadProfile) bool { return other.shard.Writes(objects) > 0 })
	written := w.shard.Writes(objects)
	w.killed("api-7f9-00000", w.clock.Now())
	after := other.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return ready(p) && p.Status.Containers[0].OOMFloor != nil
	})
	if got, want := after.Status.Containers[0].CPU.Samples, before.Status.Containers[0].CPU.Samples; got < want {
		t.Errorf("the profile has %d samples after the move, and had %d before", got, want)
	}
	w.stop() // saves every history that is still in memory
	if n := w.shard.Writes(objects) - written; n > 0 {
		t.Errorf("the first shard wrote %d times after the move", n)
	}
}
