package notify

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const contract = "../../docs/reference/cloudevents.md"

// What the page's examples are about: an object as it is in a cluster for each type.
const (
	up = `
metadata: {namespace: fleet, name: demo-1f0c2a9b3d-etcd}
spec:
  {scaler: demo, component: etcd, decision: Up, source: oom, pods: 3, reason: "memory limit 512Mi -> 768Mi: etcd-0 was OOM-killed at 512Mi",
   signalAt: "2026-12-01T03:00:00.000000Z", seenAt: "2026-12-01T03:00:01.000000Z", decidedAt: "2026-12-01T03:00:01.000000Z", causes: [{type: TooSmallFromBirth}],
   from: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}, to: {requests: {cpu: 50m, memory: 512Mi}, limits: {memory: 768Mi}}}
`
	hold = `
metadata: {namespace: fleet, name: demo-77aa01c4e2-etcd}
spec:
  {scaler: demo, component: etcd, decision: Hold, source: oom, pods: 3, reason: "autoscaling is paused: moving to new nodes; remove spec.pause to resume", guards: [{guard: mode}, {guard: pause, held: true}],
   signalAt: "2026-12-01T03:00:00.000000Z", seenAt: "2026-12-01T03:00:01.000000Z", decidedAt: "2026-12-01T03:00:01.000000Z",
   from: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}, to: {requests: {cpu: 50m, memory: 512Mi}, limits: {memory: 768Mi}}}
status: {phase: Held}
`
	down = `
metadata: {namespace: fleet, name: demo-c01d5e7712-kube-apiserver}
spec: {scaler: demo, component: kube-apiserver, decision: Down, reason: idle, decidedAt: "2026-12-01T03:10:00.000000Z"}
status:
  phase: Regretted
  appliedAt: "2026-12-01T03:10:00.000000Z"
  outcomes: [{check: watch, at: "2026-12-01T04:10:00Z", good: false, oomKills: 1, says: "rolled back at 04:09:59"}]
`
	applied = `, appliedAt: "2026-12-01T03:00:01.250000Z"`
	flood   = `
metadata: {namespace: fleet, name: demo}
status: {components: [{name: kube-apiserver, causes: [
  {type: SeatsFull, confidencePercent: 90, says: "requests are queued or rejected with 429 because of the concurrency limit of priority level tenants", helps: rate-limit the client, since: "2026-12-01T03:05:00Z"}]}]}
`
	failing = `
metadata: {namespace: fleet, name: demo}
status: {probe: {state: Failing, says: "list: HTTP 500", since: "2026-12-01T03:05:00Z", outage: {since: "2026-12-01T03:05:00Z"}}}
`
	answers = `
metadata: {namespace: fleet, name: demo}
status: {probe: {state: Answers, since: "2026-12-01T03:07:30Z", outage: {since: "2026-12-01T03:05:00Z", until: "2026-12-01T03:07:30Z"}}}
`
)

var examples = map[Type]func(*testing.T) []Event{
	Done:              recorded(up + "status: {phase: Applied" + applied + "}"),
	Held:              recorded(hold),
	Failed:            recorded(up + `status: {phase: Failed, message: "the change was not applied"}`),
	Escalated:         recorded(up + "status: {phase: Escalated" + applied + `, outcomes: [{check: early, at: "2026-12-01T03:04:00Z", oomKills: 1, says: "1 OOM kill at this size"}]}`),
	Degraded:          recorded(up + "status: {phase: Degraded" + applied + `, outcomes: [{check: early, at: "2026-12-01T03:15:02Z", says: "no OOM kill at this size; etcd-1 is not ready"}]}`),
	RolledBack:        recorded(down),
	CauseSeen:         stands(flood),
	ProbeFailing:      stands(failing),
	ProbeRecovered:    stands(answers),
	FleetStopped:      heard("FleetStopped", "API probes are failing across the fleet"),
	FleetResumed:      heard("FleetGoesOn", "scale-down has resumed: 3 of 100 tenants fail their API probe"),
	ScaleDownsStopped: heard("DownsStopped", "scale-down is suspended for group prod: 1 rollback in the last 6h, over the budget of 0, until 2026-12-01 08:00"),
}

func recorded(text string) func(*testing.T) []Event {
	return func(t *testing.T) []Event {
		var r v1alpha1.ScalingRecord
		parse(t, text, &r)
		all := recordEvents(&r)
		for i := range all {
			all[i].Data.Tenant = "demo" // from the ClusterScaler's status
		}
		return all
	}
}

func stands(text string) func(*testing.T) []Event {
	return func(t *testing.T) []Event {
		var cs v1alpha1.ClusterScaler
		parse(t, text, &cs)
		return scalerEvents(&cs)
	}
}

func heard(reason, note string) func(*testing.T) []Event {
	return func(t *testing.T) []Event {
		e, about := fleetEvent(reason, note, time.Date(2026, 12, 1, 3, 5, 0, 5e8, time.UTC))
		if !about {
			t.Errorf("%s is not about the fleet", reason)
		}
		return []Event{e}
	}
}

func parse(t *testing.T, text string, into any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), into); err != nil {
		t.Fatal(err)
	}
}

// The page has an example of each type, and that is what a receiver gets, byte for byte but for spaces.
func TestPageShowsWhatIsSent(t *testing.T) {
	page, err := os.ReadFile(contract)
	if err != nil {
		t.Fatal(err)
	}
	r := newReceiver(t)
	s := r.sends(r.serve())
	blocks := regexp.MustCompile("(?s)```json\n(.*?)```").FindAllSubmatch(page, -1)
	if len(blocks) != len(examples) {
		t.Errorf("the page has %d examples, and there are %d types", len(blocks), len(examples))
	}
	var shown []map[string]any
	for _, block := range blocks {
		var one map[string]any
		if err := json.Unmarshal(block[1], &one); err != nil {
			t.Fatalf("%v in\n%s", err, block[1])
		}
		shown = append(shown, one)
		of := examples[Type(one["type"].(string))]
		if of == nil {
			t.Fatalf("nothing sends %s", one["type"])
		}
		for _, e := range of(t) {
			s.Enqueue(e)
		}
	}
	for _, want := range shown {
		id := want["id"].(string)
		var got map[string]any
		eventually(t, func() string {
			r.mu.Lock()
			defer r.mu.Unlock()
			if got = r.raw[id]; got == nil {
				return id + " was not sent"
			}
			return ""
		})
		alike(t, want, got)
	}
}

// alike: where an example leaves out the decision, there is one.
func alike(t *testing.T, want, got map[string]any) {
	t.Helper()
	data, sent := want["data"].(map[string]any), got["data"].(map[string]any)
	if d, has := data["decision"].(map[string]any); has && d["..."] != nil {
		if is, _ := sent["decision"].(map[string]any); is["record"] == nil || is["decidedAt"] == nil || is["reason"] == nil {
			t.Errorf("the decision of %s is %v", want["id"], is)
		}
		data["decision"] = sent["decision"]
	}
	if !reflect.DeepEqual(want, got) {
		a, _ := json.MarshalIndent(want, "", "  ")
		b, _ := json.MarshalIndent(got, "", "  ")
		t.Errorf("the page shows\n%s\nand sent is\n%s", a, b)
	}
}

func TestChangesWithoutAnEvent(t *testing.T) {
	for name, of := range map[string]func(*testing.T) []Event{
		"a dry run":                             recorded(`{spec: {dryRun: true, decision: Up}, status: {phase: DryRun}}`),
		"a dry run that was held":               recorded(`{spec: {dryRun: true, decision: Hold}, status: {phase: Held}}`),
		"what is not carried out yet":           recorded(`{spec: {decision: Up}, status: {phase: Decided}}`),
		"what was just written down":            recorded(`{spec: {decision: Up}}`),
		"a tenant that has always answered":     stands(`{status: {probe: {state: Answers, since: "2026-12-01T03:07:30Z"}}}`),
		"a tenant of which nobody knows":        stands(`{status: {probe: {state: Unknown}}}`),
		"a cause of before this was remembered": stands(`{status: {components: [{name: etcd, causes: [{type: Leak}]}]}}`),
		"what somebody else records": func(*testing.T) []Event {
			if e, about := fleetEvent("ScaledUp", "etcd", time.Now()); about {
				return []Event{e}
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			if all := of(t); len(all) > 0 {
				t.Errorf("it is told as %+v", all)
			}
		})
	}
}

// A record's last state yields all of its events, in chronological order and with their original IDs.
func TestRecordIsAnOutbox(t *testing.T) {
	var r v1alpha1.ScalingRecord
	parse(t, up, &r)
	var seen []string
	at := func(minute int) metav1.Time { return metav1.NewTime(time.Date(2026, 12, 1, 3, minute, 0, 0, time.UTC)) }
	next := func(change func(*v1alpha1.ScalingRecordStatus)) {
		before := r.DeepCopy()
		change(&r.Status)
		for _, e := range addedEvents(recordEvents(before), recordEvents(&r)) {
			seen = append(seen, e.ID)
		}
	}
	stored := metav1.NewMicroTime(at(1).Time)
	next(func(s *v1alpha1.ScalingRecordStatus) { s.Phase, s.AppliedAt = v1alpha1.PhaseApplied, &stored })
	next(func(s *v1alpha1.ScalingRecordStatus) { s.Phase, s.EffectiveAt = v1alpha1.PhaseEffective, &stored })
	next(func(s *v1alpha1.ScalingRecordStatus) {
		s.Phase, s.Outcomes = v1alpha1.PhaseDegraded, []v1alpha1.Outcome{{Check: "early", At: at(16)}}
	})
	next(func(s *v1alpha1.ScalingRecordStatus) {
		s.Phase, s.Outcomes = v1alpha1.PhaseEscalated, append(s.Outcomes, v1alpha1.Outcome{Check: "late", At: at(40), OOMKills: 1})
	})
	want := []string{"fleet/demo-1f0c2a9b3d-etcd/done", "fleet/demo-1f0c2a9b3d-etcd/degraded-early", "fleet/demo-1f0c2a9b3d-etcd/escalated"}
	var all []string
	for _, e := range recordEvents(&r) {
		all = append(all, e.ID)
	}
	if !reflect.DeepEqual(seen, want) || !reflect.DeepEqual(all, want) {
		t.Errorf("it told\n%v, and after a restart\n%v, want\n%v", seen, all, want)
	}
}

// A cause that comes and goes is one within an hour.
func TestCauseHasOneIDForAnHour(t *testing.T) {
	ids := map[string]bool{}
	for _, since := range []string{"03:05", "03:20", "03:59", "04:00"} {
		cs := stands(`{metadata: {name: demo}, status: {components: [{name: etcd, causes: [{type: Leak, mends: true, since: "2026-12-01T` + since + `:00Z"}]}]}}`)(t)
		if len(cs) != 1 || cs[0].Data.Severity != Info {
			t.Fatalf("it is told as %+v", cs)
		}
		ids[cs[0].ID] = true
	}
	if len(ids) != 2 {
		t.Errorf("it has the ids %v", ids)
	}
}
