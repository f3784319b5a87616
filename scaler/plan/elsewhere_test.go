package plan

import (
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// crowdedServers turn requests away while their CPU idles.
func crowdedServers() (*model.Observed, *model.Policy) {
	o, p := tooManyServers()
	o.Idle = model.IdlePeriods{Crowded: start.Add(-5 * time.Minute)}
	for i := range o.Pods {
		o.Pods[i].Reading.Over = time.Minute
		o.Pods[i].Reading.APIServer.Levels = []model.PriorityLevel{{Name: "tenants", Seats: 10, Executing: 10, Queued: 8, Rejected: 5}}
	}
	return o, p
}

// However sure it is that seats are full: where requests hold them for a slow disk, or for lists of much, another server would only ask more of that.
func TestNoServerComesWhereTheTroubleIsElsewhere(t *testing.T) {
	disk := func(o *model.Observed) {
		slow := model.Latency{Count: 50, P99: 900 * time.Millisecond, Mean: 400 * time.Millisecond}
		o.Beside = map[string][]model.Pod{"etcd": {{Name: "etcd-0", Running: true, Ready: true, Reading: model.Reading{At: start, Over: time.Minute, Etcd: &model.Etcd{Fsync: slow, Commit: slow}}}}}
		for i := range o.Pods {
			o.Pods[i].Reading.APIServer.Storage = slow
		}
	}
	for name, tc := range map[string]struct {
		change func(*model.Observed)
		cause  string
		comes  bool
	}{
		"seats alone": {func(*model.Observed) {}, "SeatsFull", true},
		"a slow disk": {disk, "SlowDisk", false},
		"long lists": {func(o *model.Observed) {
			o.Pods[0].Reading.APIServer.Flows = []model.Flow{{Level: "tenants", Schema: "lists", Requests: 10, Work: 200}}
		}, "ListStorm", false},
		"a server at its most CPU, too": {func(o *model.Observed) {
			disk(o)
			for i := range o.Pods {
				o.Pods[i].Usage = nil
				uses(&o.Pods[i], 240, 500<<20, 500<<20)
			}
		}, "SlowDisk", false},
	} {
		t.Run(name, func(t *testing.T) {
			o, p := crowdedServers()
			p.Max.CPU = o.Size.Requests.CPU
			tc.change(o)
			got := Decide(o, p)
			if !slices.ContainsFunc(got.Causes, func(c model.Cause) bool { return c.Type == tc.cause }) {
				t.Fatalf("the causes are %+v, and want %s", got.Causes, tc.cause)
			}
			if comes := got.To.Replicas > got.From.Replicas; comes != tc.comes {
				t.Errorf("%s, by the causes %+v: %s", verb(&got), got.Causes, Explain(&got))
			}
		})
	}
}
