package etcd

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestReplicasFollowTheFirstOutcome(t *testing.T) {
	t.Parallel()
	source, other := etcdtest.Start(t, etcdtest.Options{}), etcdtest.Start(t, etcdtest.Options{})
	replicas := []*fixture{newFixture(t, source), newFixture(t, source)}
	for _, c := range []struct {
		id, outcome string
		switches    []bool
		home        *etcdtest.Cluster
	}{
		{"late-switch", "Aborted", []bool{false, true}, source},
		{"late-abort", "Switched", []bool{true, false}, other},
	} {
		for i, f := range replicas {
			f.push(`routing: {backends: [{name: new, endpoints: [%q]}], fences: [{id: %s, prefix: /pods/, deadline: %q,
  committed: true, switch: %t, route: {prefix: /pods/, backend: new}}]}`,
				other.Endpoints()[0], c.id, time.Now().Format(time.RFC3339), c.switches[i])
			key := fmt.Sprint("/pods/", c.id, i)
			if f.done(f.Put(f.ctx(), key, "")); f.count(c.home.Client(), key) != 1 {
				t.Errorf("%s was written to the wrong cluster", key)
			}
			f.awaitPage("/status", `"outcome":"`+c.outcome+`"`)
		}
	}
}

func TestSwitchToALostClusterCanBeWithdrawn(t *testing.T) {
	t.Parallel()
	source := etcdtest.Start(t, etcdtest.Options{})
	f := newFixture(t, source)
	backends := fmt.Sprintf(`backends: [{name: new, endpoints: ["http://%s"]}]`, etcdtest.Address(t))
	f.push(`routing: {%s, fences: [{id: lost, prefix: /pods/, deadline: %q, committed: true, switch: true,
  route: {prefix: /pods/, backend: new}}]}`, backends, time.Now().Format(time.RFC3339))
	write := f.inBackground(clientv3.OpPut("/pods/a", ""))
	f.awaitPage("/status", `"queued":1`)
	f.push(`routing: {%s}`, backends)
	must(t, <-write)
	if f.count(source.Client(), "/pods/a") != 1 {
		t.Error("the held write did not reach the source")
	}
}

func TestWatchIsHandedOverToAClusterWithOtherRevisions(t *testing.T) {
	t.Parallel()
	const pods = "/registry/pods/"
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	ctx, source, target := f.ctx(), f.etcd.Client(), other.Client()
	put := func(c *clientv3.Client, keys ...string) {
		for _, key := range keys {
			f.done(c.Put(ctx, pods+key, "value of "+key))
		}
	}
	put(source, "same", "renumbered", "deleted", "missed") // Revisions 2 to 5.
	f.done(source.Delete(ctx, pods+"deleted"))
	put(source, "after-the-seal")
	put(target, "same", "missed", "missed", "missed", "renumbered", "renumbered", "renumbered", "renumbered") // 2 to 9.
	f.push(`routing: {backends: [{name: new, endpoints: [%q]}],
  routes: [{prefix: "", backend: new, minRevision: 9, previous: {backend: default, minRevision: 3, revision: 6}}]}`,
		other.Endpoints()[0])

	want := []string{"PUT missed 5 value of missed", "DELETE deleted 6 ", "progress 9", "PUT renumbered 10 value of renumbered"}
	var got []string
	for response := range f.Watch(ctx, pods, clientv3.WithPrefix(), clientv3.WithRev(5)) {
		if must(t, response.Err()); response.IsProgressNotify() {
			got = append(got, fmt.Sprint("progress ", response.Header.Revision))
		}
		for _, e := range response.Events {
			got = append(got, fmt.Sprintf("%s %s %d %s", e.Type, e.Kv.Key[len(pods):], e.Kv.ModRevision, e.Kv.Value))
		}
		if len(got) >= len(want) {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for name, watch := range map[string]clientv3.WatchChan{
		"before the previous cluster's history": f.Watch(ctx, pods, clientv3.WithPrefix(), clientv3.WithRev(2)),
		"between both histories":                f.Watch(ctx, pods, clientv3.WithPrefix(), clientv3.WithRev(8)),
		"of another application":                f.Watch(ctx, "/app/", clientv3.WithPrefix(), clientv3.WithRev(5)),
	} {
		if response := <-watch; !errors.Is(response.Err(), rpctypes.ErrCompacted) {
			t.Errorf("a watch %s got %+v", name, response)
		}
	}
}
