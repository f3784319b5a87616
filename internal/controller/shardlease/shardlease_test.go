package shardlease

import (
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestDowntimeIsThatOfTheShard(t *testing.T) {
	builder := fake.NewClientBuilder()
	for name, age := range map[string]time.Duration{Default: time.Hour, "up": 0, "down": 2 * time.Hour} {
		builder.WithObjects(&coordinationv1.Lease{
			Namespace: "system", Name: ForShard(scaler, name),
			Spec: coordinationv1.LeaseSpec{
				RenewTime: &metav1.MicroTime{Time: time.Now().Add(-age)}, LeaseDurationSeconds: new(int32(600)),
			},
		})
	}
	c := builder.Build()
	for name, want := range map[string]time.Duration{Default: time.Hour, "up": 0, "down": 2 * time.Hour, "unknown": time.Hour} {
		if got, err := ScalerDowntime(t.Context(), c, "system", name); err != nil || got.Round(time.Hour) != want {
			t.Errorf("shard %q: got %s, %v; want %s", name, got, err, want)
		}
	}
}
