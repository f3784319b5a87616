package convert

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// stored returns an API value as it reads after a round trip through JSON.
func stored[T any](t *testing.T, value T) (read T) {
	t.Helper()
	data, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(data, &read); err != nil {
		t.Fatal(err)
	}
	return read
}

// expectEqual compares by JSON, which ignores the internal representation of times and quantities.
func expectEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if g, w := stored[any](t, got), stored[any](t, want); !reflect.DeepEqual(g, w) {
		t.Fatalf("%s changed in a round trip:\ngot  %v\nwant %v", what, g, w)
	}
}

type generator struct{ *rand.Rand }

// amount is zero, which means unset, in a quarter of the cases.
func (g generator) amount(limit int64) int64 { return min(g.Int64N(4), 1) * g.Int64N(limit) }

func (g generator) amounts() model.Amounts {
	return model.Amounts{CPU: g.amount(64_000), Memory: g.amount(1 << 40)}
}

func (g generator) time() time.Time {
	return noon.Add(time.Duration(g.IntN(1e6)) * time.Second).Local()
}

func (g generator) idle() model.Idle {
	if g.IntN(3) == 0 {
		return model.Idle{}
	}
	return model.Idle{Since: g.time(), Seen: g.time(), Unknown: g.time(), Highest: g.amount(1 << 30)}
}

func TestRoundTrips(t *testing.T) {
	for seed := range uint64(300) {
		g := generator{rand.New(rand.NewPCG(seed, 0))}
		size := model.Size{Requests: g.amounts(), Limits: g.amounts(), Replicas: g.amount(10)}
		expectEqual(t, "size", SizeFromAPI(stored(t, SizeToAPI(size))), size)
		expectEqual(t, "resources", ResourcesFromAPI(stored(t, ResourcesToAPI(size))), size.Pod())
		requirements := stored(t, Requirements(ResourcesToAPI(size)))
		expectEqual(t, "requirements", SizeFromRequirements(&requirements), size.Pod())

		at := g.time()
		expectEqual(t, "time", TimeFromAPI(stored(t, TimeToAPI(at.Add(time.Millisecond)))), at)

		kill := model.Kill{Pod: "etcd-0", Container: "id", At: at, Limit: g.amount(1 << 40), Cause: model.Evicted, Used: 7}
		expectEqual(t, "OOM kill", KillFromAPI(stored(t, KillsToAPI([]model.Kill{kill}))[0]), kill)

		var idle model.IdlePeriods
		*idle.Of(model.CPU), *idle.Of(model.Memory), *idle.Of(model.Replicas) = g.idle(), g.idle(), g.idle()
		expectEqual(t, "idle periods", IdleFromAPI(stored(t, IdleToAPI(&idle))), idle)

		scale := model.Scale{At: at, Nodes: g.amount(5000), Pods: 2, Objects: 3, Bytes: g.amount(8 << 30), Requests: 5}
		expectEqual(t, "scale", ScaleFromAPI(stored(t, ScaleToAPI(&scale))), scale)
	}
}

func TestUnknownValuesStayUnset(t *testing.T) {
	if TimeToAPI(time.Time{}) != nil || IdleToAPI(&model.IdlePeriods{}) != nil {
		t.Error("a zero time or idle period is set in the API")
	}
	if got := ScaleToAPI(&model.Scale{At: noon, Unknown: "no metrics"}); got != nil {
		t.Errorf("an unknown scale is %+v", got)
	}
	if got := SizeToAPI(model.Size{}); got != (v1alpha1.Size{}) {
		t.Errorf("a zero size is %+v", got)
	}
}
