package target

import (
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestStaleCacheTimesOutAfterARestore(t *testing.T) {
	now := clocktesting.NewFakePassiveClock(time.Now())
	writes := NewWrites(now)
	tc := &v1alpha1.TenantCluster{UID: "u", Generation: 3}
	if writes.Record(tc.UID, 5); !writes.CacheIsStale(tc) {
		t.Error("generation 3 counts as current after 5 was written")
	}
	now.SetTime(now.Now().Add(staleCacheTimeout))
	if writes.CacheIsStale(tc) {
		t.Error("still waiting for generation 5 after the timeout")
	}
	if writes.Record(tc.UID, 3); writes.CacheIsStale(tc) {
		t.Error("the written generation counts as stale")
	}
}

func TestIsEtcd(t *testing.T) {
	for name, want := range map[string]bool{"etcd": true, "shop-etcd-events": true, "postgres": false, "": false} {
		if got := isEtcd(name, "main"); got != want {
			t.Errorf("isEtcd(%q) = %t", name, got)
		}
	}
}

func TestOnlyAnActiveOverrideCanNameAnUnknownComponent(t *testing.T) {
	expiry := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	cs := &v1alpha1.ClusterScaler{}
	const spec = `overrides: [{name: etcdd, memory: 1Gi, until: "2026-11-23T12:00:00Z"}]`
	if err := yaml.UnmarshalStrict([]byte(spec), &cs.Spec); err != nil {
		t.Fatal(err)
	}
	if got := unknownComponent(cs, Components, expiry.Add(-time.Second)); got.Reason != ReasonUnknownComponent {
		t.Errorf("before it expires: %+v", got)
	}
	if got := unknownComponent(cs, Components, expiry.Add(time.Second)); got != (Fault{}) {
		t.Errorf("after it has expired: %+v", got)
	}
}
