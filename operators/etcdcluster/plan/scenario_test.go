package plan_test

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// TestScenarios plays the files in testdata. Run it with -rewrite to update them.
//
//	new members=N                 starts a healthy cluster
//	run for=D [show=Condition]    applies the changes in its input, lets time pass, and prints actions and status
//
// A change is a key of faults followed by ordinals, or a key of settings followed by a number.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var w *world
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "new" {
				var members int
				d.ScanArgs(t, "members", &members)
				w = newWorld(int32(members))
				w.run(5 * time.Second)
				return w.describe("")
			}
			var duration, show string
			d.ScanArgs(t, "for", &duration)
			d.MaybeScanArgs(t, "show", &show)
			length, err := time.ParseDuration(duration)
			if err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(d.Input) {
				w.change(t, strings.Fields(line))
			}
			output := w.run(length) + w.describe(show)
			if len(w.violations) > 0 {
				t.Errorf("%s: %s", d.Pos, w.violations)
			}
			return output
		})
	})
}

// settings take sizes in MiB.
var settings = map[string]func(*world, int64){
	"members":         func(w *world, n int64) { w.desired = int32(n) },
	"members-in-use":  func(w *world, n int64) { w.membersInUse = int32(n) },
	"leader":          func(w *world, i int64) { w.leader = w.memberAt(int32(i)).ID },
	"paused":          func(w *world, n int64) { w.cluster.Spec.Maintenance.Paused = n == 1 },
	"rolling-out":     func(w *world, n int64) { w.rollingOut = n == 1 },
	"hibernate":       func(w *world, n int64) { w.hibernate = n == 1 },
	"legacy-template": func(w *world, n int64) { w.legacyTemplate = n == 1 },
	"expandable":      func(w *world, n int64) { w.expandable = n == 1 },
	"slow-expansion":  func(w *world, n int64) { w.slowExpansion = n == 1 },
	"volume":          func(w *world, n int64) { w.volumeBytes = n * mebibyte },
	"quota":           func(w *world, n int64) { w.quota = n * mebibyte },
	"live":            func(w *world, n int64) { w.live = n * mebibyte },
	"size":            func(w *world, n int64) { w.eachDisk(func(d *disk) { d.size = n * mebibyte }) },
	"in-use":          func(w *world, n int64) { w.eachDisk(func(d *disk) { d.inUse = n * mebibyte }) },
	"cluster-id":      func(w *world, n int64) { w.clusterID = uint64(n) },
	"revision":        func(w *world, n int64) { w.acknowledged = n; w.eachDisk(func(d *disk) { d.revision = n }) },
	"nospace-alarm":   func(w *world, i int64) { w.raise(plan.NoSpaceAlarm, i) },
	"corrupt-alarm":   func(w *world, i int64) { w.raise(plan.CorruptAlarm, i) },
	"on-node-0":       func(w *world, i int64) { w.slots[i].node.Name = "node-0" },
	"in-zone-a":       func(w *world, i int64) { w.slots[i].node.Zone = "a" },
	"accept": func(w *world, n int64) {
		w.cluster.Annotations = map[string]string{v1alpha1.AcceptDataLossAnnotation: fmt.Sprint("c1-", n)}
	},
	"locked": func(w *world, n int64) {
		if w.cluster.Status.Lock = nil; n == 1 {
			w.cluster.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "r"}
		}
	},
	"replace-after": func(w *world, minutes int64) {
		w.cluster.Spec.Maintenance.ReplaceAfter = &metav1.Duration{Duration: time.Duration(minutes) * time.Minute}
	},
	"restore-at": (*world).restoreAt,
}

func (w *world) eachDisk(change func(*disk)) {
	for _, m := range w.members {
		change(&w.slots[ordinalOf(m)].disk)
	}
}

func (w *world) raise(alarm string, i int64) {
	w.alarms = append(w.alarms, plan.Alarm{MemberID: w.memberAt(int32(i)).ID, Type: alarm})
}

// restoreAt does what an EtcdRestore does after it has stopped the cluster.
func (w *world) restoreAt(ordinal int64) {
	i := int32(ordinal)
	w.clusterID, w.acknowledged, w.alarms = w.clusterID+1, w.acknowledged+1000000, nil
	w.members = []plan.Member{{ID: w.newID(), Name: names.PodName(i), PeerURLs: []string{names.PeerURL(i)}}}
	for other := range w.slots {
		w.slots[other].claim, w.slots[other].disk = nil, disk{}
	}
	w.slots[i].claim, w.slots[i].disk = w.newClaim(), disk{memberID: w.lastMember().ID, revision: w.acknowledged}
	status, replicas := &w.cluster.Status, i+1
	status.Identity.ClusterID, status.Identity.Revision = strconv.FormatUint(w.clusterID, 16), w.acknowledged
	status.Lock, status.Members, status.Replicas = nil, nil, &replicas
}

func (w *world) change(t *testing.T, words []string) {
	for _, word := range words[1:] {
		n, err := strconv.ParseInt(word, 10, 64)
		switch fault, setting := faults[words[0]], settings[words[0]]; {
		case err == nil && fault != nil:
			fault(&w.slots[n])
		case err == nil && setting != nil:
			setting(w, n)
		default:
			t.Fatalf("invalid change %q", words)
		}
	}
}

// run prints the actions, and each reason for which the cluster becomes Stalled.
func (w *world) run(length time.Duration) string {
	var out strings.Builder
	for elapsed := time.Second; elapsed <= length; elapsed += time.Second {
		w.tick()
		before := w.stalledReason()
		_, actions := w.reconcile(math.MaxInt)
		var steps []string
		if reason := w.stalledReason(); reason != before && reason != "" {
			steps = append(steps, "Stalled "+reason)
		}
		for _, a := range actions {
			steps = append(steps, fmt.Sprint(a.Operation, " ", a.Name))
		}
		if len(steps) > 0 {
			fmt.Fprintf(&out, "%s: %s\n", elapsed, strings.Join(steps, ", "))
		}
	}
	return out.String()
}

func (w *world) stalledReason() string {
	if c := apimeta.FindStatusCondition(w.cluster.Status.Conditions, v1alpha1.StalledCondition); c != nil {
		return c.Reason
	}
	return ""
}

func (w *world) describe(show string) string {
	status := w.cluster.Status
	out := fmt.Sprintf("members=%s replicas=%d ready=%t\n", status.ReadyMembers, w.replicas,
		apimeta.IsStatusConditionTrue(status.Conditions, v1alpha1.ReadyCondition))
	for _, c := range status.Conditions {
		if slices.Contains([]string{v1alpha1.StalledCondition, v1alpha1.ReconcilingCondition, show}, c.Type) {
			out += fmt.Sprintf("%s=%s %s: %s\n", c.Type, c.Status, c.Reason, c.Message)
		}
	}
	return out
}
