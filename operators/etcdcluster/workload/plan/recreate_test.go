package plan

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func setFlag(o *Observed, name, value string) {
	o.Cluster.Spec.Managed.ExtraArgs = []v1alpha1.Arg{{Name: name, Value: value}}
}

// deleteStatefulSet applies a plan, and then deletes the StatefulSet with its pods.
func deleteStatefulSet(o *Observed) {
	p := Decide(*o, config)
	o.Cluster.Status.TemplateHistoryDigest = p.HistoryDigest
	for _, object := range p.Apply {
		if service, is := object.(*corev1.Service); is && service.Name == "db" {
			o.SavedHistory = etcdset.ReadHistory(service.Annotations)
		}
	}
	o.StatefulSet, o.Pods, o.Members = nil, nil, nil
}

func TestRecreatedStatefulSetGetsTheLastGoodTemplate(t *testing.T) {
	for reason, change := range map[string]func(*Observed){
		RolledBackReason: func(o *Observed) {
			setFlag(o, "auto-compaction-mode", "never")
			deploy(o)
			o.Pods[1] = etcdset.Pod{Name: "db-1", Hash: deployedHash(*o), Failing: true, Since: now.Add(-time.Minute)}
			deploy(o)
		},
		ProgressingReason:      func(o *Observed) { setFlag(o, "max-txn-ops", "many") }, // It has not passed a preflight.
		InvalidExtraArgsReason: func(o *Observed) { setFlag(o, "data-dir", "/x") },
	} {
		o := running("v3.6.8")
		good := deployedHash(o)
		change(&o)
		deleteStatefulSet(&o)
		for _, step := range []string{"recreated", "reconciled again"} {
			p := Decide(o, config)
			o.StatefulSet = applied[*appsv1.StatefulSet](p)
			if replicas := etcdset.ReadDeployed(o.StatefulSet).Replicas(); deployedHash(o) != good || replicas != 3 || p.Condition.Reason != reason {
				t.Errorf("%s, %s: got %d replicas of template %q and %s, want 3 of %q",
					reason, step, replicas, deployedHash(o), p.Condition.Reason, good)
			}
		}
	}
}

// A new size needs no preflight, so only the first member can show that it does not fit any node.
func TestPendingChangeWaitsForTheMembersOfARecreatedStatefulSet(t *testing.T) {
	for name, tc := range map[string]struct {
		then func(*Observed)
		held bool
	}{
		"the old pods are still ready": {func(*Observed) {}, true},
		"no pod exists":                {func(o *Observed) { o.Pods = nil }, true},
		"a pod is being created": {func(o *Observed) {
			o.StatefulSet.Status.ReadyReplicas, o.Pods[2] = 2, etcdset.Pod{Name: "db-2", Hash: deployedHash(*o), Since: now}
		}, true},
		"all are ready":     {func(o *Observed) { o.StatefulSet.Status.ReadyReplicas = 3 }, false},
		"a member fails":    {func(o *Observed) { o.Pods[0].Ready, o.Pods[0].Failing = false, true }, false},
		"they do not start": {func(o *Observed) { o.Pods, o.Now = nil, now.Add(5*time.Minute) }, false},
	} {
		o := running("v3.6.8")
		good, pods := deployedHash(o), o.Pods
		o.Cluster.Spec.Managed.Resources.Requests.CPU = new(resource.MustParse("200"))
		deploy(&o)
		deleteStatefulSet(&o)
		deploy(&o)
		deploy(&o)
		o.Pods = pods
		tc.then(&o)
		p := Decide(o, config)
		o.StatefulSet = applied[*appsv1.StatefulSet](p)
		if held := deployedHash(o) == good; held != tc.held {
			t.Errorf("%s: the change is held: %t", name, held)
		}
		if tc.held && (p.Restart.Restart != "" || p.Condition.Reason != ProgressingReason) {
			t.Errorf("%s: got %+v and %s", name, p.Restart, p.Condition.Reason)
		}
	}
}

func TestServiceOfAClusterThatHasNeverServedDoesNotChooseItsTemplate(t *testing.T) {
	o := running("v3.6.8")
	deleteStatefulSet(&o)
	o.Cluster.Status, o.Cluster.Spec.Managed.Version = v1alpha1.EtcdClusterStatus{}, "v3.6.14"
	if got := applied[*appsv1.StatefulSet](Decide(o, config)).Spec.Template.Spec.Containers[0].Image; !strings.Contains(got, "3.6.14") {
		t.Errorf("got the image %s", got)
	}
}

func TestEditedServiceDoesNotChooseTheTemplate(t *testing.T) {
	o := running("v3.6.8")
	deleteStatefulSet(&o)
	o.SavedHistory.Good.Spec.Containers[0].Image = "example.org/other"
	if got := applied[*appsv1.StatefulSet](Decide(o, config)).Spec.Template.Spec.Containers[0].Image; !strings.Contains(got, "3.6.8") {
		t.Errorf("got the image %s", got)
	}
}

// A digest that changed without a new history would cause status writes at rest.
func TestHistoryDigestIsStable(t *testing.T) {
	o := running("v3.6.8")
	want := Decide(o, config).HistoryDigest
	o.Pods[1].Ready = false // The history is now read from the StatefulSet instead of being rendered.
	if got := Decide(o, config).HistoryDigest; got != want || got == "" {
		t.Errorf("got the digest %q, want %q", got, want)
	}
}

func TestClusterWithDataReportsMembersThatCannotStart(t *testing.T) {
	crashing := etcdset.Pod{Failing: true, Since: now.Add(-time.Minute), Problem: "unknown auto-compaction-mode"}
	pending := etcdset.Pod{Since: now.Add(-time.Hour), Problem: "Unschedulable"}
	waiting := etcdset.Pod{Running: true, Since: now.Add(-time.Hour)}
	for name, tc := range map[string]struct {
		pods   []etcdset.Pod
		reason string
	}{
		"all crash":           {[]etcdset.Pod{crashing, crashing, crashing}, StartFailedReason},
		"two have no node":    {[]etcdset.Pod{pending, pending, waiting}, StartFailedReason},
		"a quorum is running": {[]etcdset.Pod{crashing, waiting, waiting}, ProgressingReason},
	} {
		o := running("v3.6.8")
		for i, pod := range tc.pods {
			pod.Name, pod.Hash = o.Pods[i].Name, o.Pods[i].Hash
			o.Pods[i] = pod
		}
		if c := Decide(o, config).Condition; c.Reason != tc.reason || !strings.Contains(c.Message, tc.pods[0].Problem) {
			t.Errorf("%s: got %s: %s", name, c.Reason, c.Message)
		}
	}
}

func TestPodsOfADeletedStatefulSetDoNotMakeTheWorkloadReady(t *testing.T) {
	o := running("v3.6.8")
	pods := o.Pods
	deleteStatefulSet(&o)
	o.Pods = pods // They are ready until the garbage collector and the kubelet have stopped them.
	for _, step := range []string{"recreated", "reconciled again"} {
		if c := Decide(o, config).Condition; c.Reason != ProgressingReason {
			t.Errorf("%s: got %s: %s", step, c.Reason, c.Message)
		}
		deploy(&o)
	}
	o.StatefulSet.Status.ReadyReplicas = 3
	if c := Decide(o, config).Condition; c.Reason != etcdset.UpToDateReason {
		t.Errorf("with its own pods ready: got %s: %s", c.Reason, c.Message)
	}
}

func TestRollbackIsNotReportedAsDoneBeforeTheMemberIsBack(t *testing.T) {
	o := running("v3.6.8")
	healthy := o.Pods[1]
	setFlag(&o, "auto-compaction-mode", "never")
	deploy(&o)
	o.Pods[1] = etcdset.Pod{Name: "db-1", Hash: deployedHash(o), Failing: true, Since: now.Add(-time.Minute)}
	deploy(&o)
	for _, want := range []string{"2 of 3 pods are ready with", "3 of 3 pods are ready with"} {
		if c := Decide(o, config).Condition; c.Reason != RolledBackReason || !strings.Contains(c.Message, want) {
			t.Errorf("got %s: %s; want %q", c.Reason, c.Message, want)
		}
		o.Pods[1] = healthy
	}
}

func TestTerminatingPodsDoNotMakeTheWorkloadReady(t *testing.T) {
	o := running("v3.6.8")
	o.Pods[0].Terminating, o.Pods[1].Ready, o.Pods[2].Ready = true, false, false
	if c := Decide(o, config).Condition; c.Reason != ProgressingReason {
		t.Errorf("got %s: %s", c.Reason, c.Message)
	}
}

func TestChangeDuringAHibernationWaitsUntilTheMembersHaveWoken(t *testing.T) {
	o := running("v3.6.8")
	good, pods := deployedHash(o), o.Pods
	o.Cluster.Status.Hibernated, o.Pods = true, nil
	deploy(&o)
	setFlag(&o, "auto-compaction-mode", "never")
	deploy(&o)
	if deployedHash(o) != good {
		t.Fatal("the stopped StatefulSet took the new template")
	}
	o.Cluster.Status.Hibernated, o.Cluster.Status.WakeTime = false, &metav1.Time{Time: now}
	deploy(&o)
	if deployedHash(o) != good || *o.StatefulSet.Spec.Replicas != 3 {
		t.Fatalf("%d members wake with template %q, want 3 with %q", *o.StatefulSet.Spec.Replicas, deployedHash(o), good)
	}
	o.Pods, o.StatefulSet.Status.ReadyReplicas = pods, 3
	deploy(&o)
	if deployedHash(o) == good {
		t.Error("the change is held although all members are ready")
	}
}
