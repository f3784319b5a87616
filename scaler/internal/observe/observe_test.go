package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func TestOnlyInsufficientResourcesMakeASizePending(t *testing.T) {
	for message, want := range map[string]string{
		"0/3 nodes are available: 2 Insufficient memory, 1 node(s) were unschedulable.":                 "Unschedulable",
		"0/3 nodes are available: 3 node(s) had untolerated taint {zone: b}.":                           "",
		"0/3 nodes are available: 1 Too many pods, 2 node(s) didn't match pod anti-affinity rules.":     "",
		"0/3 nodes are available: 3 node(s) had volume node affinity conflict. preemption: not helpful": "",
	} {
		c := corev1.PodCondition{
			Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable,
			Message: message, LastTransitionTime: metav1.NewTime(noon.Add(-time.Minute)),
		}
		if got := pendingReason(&c, noon); got != want {
			t.Errorf("%s: got %q, want %q", message, got, want)
		}
	}
}

// If a pod without conditions had been unready forever, it would roll a scale-down back at once.
func TestNewPodIsUnreadySinceItsCreation(t *testing.T) {
	created := noon.Add(-time.Second)
	pod := &corev1.Pod{Name: "new", CreationTimestamp: metav1.NewTime(created)}
	if got := Pod(pod, "etcd", model.Size{}, noon); got.Ready || !got.Turned.Equal(created) {
		t.Errorf("ready is %t since %s", got.Ready, got.Turned)
	}
}

func TestResizeInProgressIsPendingOnlyAfterAnError(t *testing.T) {
	pod := &corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{
		Type: corev1.PodResizeInProgress, Status: corev1.ConditionTrue, Reason: corev1.PodReasonError, Message: "below usage",
	}}}}
	if got := Pod(pod, "etcd", model.Size{}, noon); got.Pending != "InProgress" || got.Says != "below usage" {
		t.Errorf("with an error: %+v", got)
	}
	pod.Status.Conditions[0].Reason = ""
	if got := Pod(pod, "etcd", model.Size{}, noon); got.Pending != "" {
		t.Errorf("without an error it is pending: %q", got.Pending)
	}
}

func TestIncreased(t *testing.T) {
	small := model.Size{Requests: model.Amounts{CPU: 100, Memory: 1 << 30}}
	for name, tc := range map[string]struct {
		before, now model.Size
		want        bool
	}{
		"unknown before":        {model.Size{}, small, false},
		"unchanged":             {small, small, false},
		"more CPU":              {small, small.With(model.CPU, 200, 0), true},
		"less memory":           {small, small.With(model.Memory, 1<<29, 0), false},
		"less CPU, more memory": {small, small.With(model.CPU, 50, 0).With(model.Memory, 2<<30, 0), true},
	} {
		if got := increased(tc.before, tc.now); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestHistoryShowsManualScaleUpAndRollback(t *testing.T) {
	obs := Observation{Component: &target.Component{}}
	obs.Observed = model.Observed{Now: noon, Size: model.Size{Requests: model.Amounts{Memory: 2 << 30}}}
	obs.Previous.Size.Requests.Memory = new(resource.MustParse("1Gi"))
	obs.addHistory([]*v1alpha1.ScalingRecord{{
		Spec: v1alpha1.ScalingRecordSpec{Decision: v1alpha1.DecisionDown, DecidedAt: metav1.NewMicroTime(noon.Add(-2 * time.Hour))},
		Status: v1alpha1.ScalingRecordStatus{
			Phase: v1alpha1.PhaseRegretted, Outcomes: []v1alpha1.Outcome{{At: metav1.NewTime(noon.Add(-time.Hour))}},
		},
	}})
	if o := &obs.Observed; !o.Grown.Equal(noon) || !o.Regretted.Equal(noon.Add(-time.Hour)) {
		t.Errorf("scaled up at %s, rolled back at %s", o.Grown, o.Regretted)
	}
}

func withReading(r model.Reading) []Observation {
	return []Observation{{Observed: model.Observed{Pods: []model.Pod{{Reading: r}}}}}
}

func TestRejectedRequestsDoNotCountTowardsScale(t *testing.T) {
	server := model.APIServer{Requests: 300, Rejected: 290, Objects: map[string]int64{"nodes": 3}}
	if s, measured := measureScale(withReading(model.Reading{APIServer: &server})); !measured || s.Requests != 10 || s.Nodes != 3 {
		t.Errorf("scale is %+v, measured: %t", s, measured)
	}
}

func TestExpiredRatesKeepTheStoredRequestRate(t *testing.T) {
	reading := model.Reading{Unknown: "too old", APIServer: &model.APIServer{Objects: map[string]int64{"nodes": 300}}}
	stored := &v1alpha1.ClusterScale{At: metav1.NewTime(noon.Add(-time.Hour)), Nodes: 100, Requests: 700}
	if s := clusterScale(stored, withReading(reading), noon); s.Nodes != 300 || s.Requests != 700 {
		t.Errorf("scale is %+v", s)
	}
}

func TestReplicaIsExtraAboveBothMinimums(t *testing.T) {
	for _, tc := range []struct {
		policyMin          int64
		current, specWants int32
		extra              bool
	}{{1, 2, 1, true}, {2, 2, 1, false}, {1, 2, 2, false}, {1, 2, 0, true}} {
		tenant := &v1alpha1.TenantCluster{}
		tenant.Spec.Sizing.APIServer = &v1alpha1.ComponentSizing{Replicas: &tc.current}
		if tc.specWants > 0 {
			tenant.Spec.Replicas = &tc.specWants
		}
		obs := Observation{Component: &target.Component{Name: target.APIServer}}
		obs.Policy.Replicas.Min, obs.Policy.Replicas.Max = tc.policyMin, 3
		if obs.addReplicas(tenant); obs.Observed.Extra != tc.extra {
			t.Errorf("%+v: got %t", tc, obs.Observed.Extra)
		}
	}
}

func TestComponentsSeeOnlyEachOthersPods(t *testing.T) {
	all := make([]Observation, 2)
	for i, name := range []string{"etcd", "kube-apiserver"} {
		all[i].Component = &target.Component{Name: name}
		all[i].Observed.Pods = []model.Pod{{Name: name + "-0"}}
	}
	addSiblingPods(all)
	for i, other := range []string{"kube-apiserver", "etcd"} {
		if got := all[i].Observed.Beside; len(got) != 1 || got[other][0].Name != other+"-0" {
			t.Errorf("%s sees %v", all[i].Component.Name, got)
		}
	}
}

func TestNodesAfterAScaleUp(t *testing.T) {
	nodes := []model.Node{{Name: "a", Free: model.Amounts{CPU: 1000}}, {Name: "b", Free: model.Amounts{CPU: 1000}}}
	pods := []model.Pod{{Node: "a", Size: model.Size{Requests: model.Amounts{CPU: 100}}}}
	p := &model.Plan{Decision: model.Up, To: model.Size{Requests: model.Amounts{CPU: 400}}}
	if got := NodesAfter(nodes, pods, p); got[0].Free.CPU != 700 || got[1].Free.CPU != 1000 || nodes[0].Free.CPU != 1000 {
		t.Errorf("got %+v from %+v", got, nodes)
	}
	p.DryRun = true
	if got := NodesAfter(nodes, pods, p); got[0].Free.CPU != 1000 {
		t.Errorf("a dry run takes capacity: %+v", got)
	}
}
