package etcdmirror

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const ends = "source: {name: prod}, target: {name: standby}"

func TestController(t *testing.T) {
	e := newEnvironment(t)
	for name, run := range map[string]func(*fixture){
		"keys": testKeys, "learner": testLearner, "lost": testLostStandby, "quota": testLearnerUnderQuota,
		"drained": testLearnerOnADrainedNode, "pending": testPromotionDespiteARejectedChange, "rules": testValidation,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(e.newFixture(t, name))
		})
	}
}

func testKeys(f *fixture) {
	t, ctx := f.t, f.t.Context()
	_, err := f.target.Client().Put(ctx, "/theirs", "")
	must(t, err, f.create(kind, "dr", "{"+ends+", consistencyCheck: {interval: 0s}}"))
	f.await("dr", "TargetNotEmpty", "/theirs")
	must(t, f.create(kind, "second", "{"+ends+"}"))
	f.await("second", "OperationInProgress", "EtcdMirror dr is using EtcdCluster standby")
	_, err = f.target.Client().Delete(ctx, "/theirs")
	must(t, err, f.Delete(ctx, f.mirror))
	f.runRestore()
	f.await("dr", "InSync", "")

	f.write("/1")
	frozen := f.mirror.Status.Leader
	f.node.signal(frozen, syscall.SIGSTOP)
	f.write("/2")
	killed := f.mirror.Status.Leader
	f.node.signal(frozen, syscall.SIGCONT)
	f.node.signal(killed, syscall.SIGKILL)
	last := f.write("/3")
	must(t, f.patch(fmt.Sprintf(`{metadata: {annotations: {reconcile.fluxcd.io/requestedAt: now}},
  spec: {consistencyCheck: {revision: %d}}}`, last-1)))
	s := f.awaitStatus("dr", "both checks", func(s v1alpha1.EtcdMirrorStatus) bool {
		return s.LastHandledReconcileAt == "now" && s.RevisionCheck != nil
	})
	if s.LastCheck.Keys != 3 || s.RevisionCheck.Keys != 2 || s.LastCheck.Differences+s.RevisionCheck.Differences > 0 {
		t.Errorf("got the checks %+v and %+v", s.LastCheck, s.RevisionCheck)
	}

	f.source.Members[0].Kill()
	must(t, f.Delete(ctx, f.cluster("prod")))
	f.await("dr", "SourceUnreachable", "")
	// The other subtests have series too.
	series, err := testutil.CollectAndFormat(mirrorPromotable, expfmt.TypeTextPlain, "metapilot_etcd_mirror_promotable")
	if err != nil || !regexp.MustCompile(`(?m)name="dr",namespace="keys".*} 1$`).Match(series) {
		t.Errorf("the mirror is not promotable (%v):\n%s", err, series)
	}
	must(t, f.patch("spec: {promote: {}}"))
	f.await("dr", "Promoted", fmt.Sprint("every write after revision ", last))
	f.requirePromoted(3)
}

func testLostStandby(f *fixture) {
	t, ctx := f.t, f.t.Context()
	must(t, f.create(kind, "dr", "{"+ends+"}"))
	f.runRestore()
	f.await("dr", "InSync", "")
	f.checkRejectedPodsAreRetried("dr-mirror")
	f.write("/1")
	f.source.Members[0].Kill()
	_, err := f.target.Client().Delete(ctx, "\x00", clientv3.WithFromKey())
	must(t, err)
	f.awaitStatus("dr", "the loss", func(s v1alpha1.EtcdMirrorStatus) bool {
		return apimeta.IsStatusConditionFalse(s.Conditions, v1alpha1.PromotableCondition)
	})
	must(t, f.patch("spec: {promote: {force: true}}"))
	f.await("dr", "NoCopy", "nothing to promote")
}

func (f *fixture) checkRejectedPodsAreRetried(name string) {
	d := &appsv1.Deployment{Namespace: f.mirror.Namespace, Name: name}
	report := func(conditions string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"status": {"conditions": `+conditions+`}}`))
		must(f.t, f.Status().Patch(f.t.Context(), d, patch))
	}
	report(`[{"type": "ReplicaFailure", "status": "True", "message": "exceeded quota"}]`)
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(d), d); err != nil || d.Annotations["metapilot.io/retry"] != "" {
			return err
		}
		return fmt.Errorf("the Deployment %s is left to its ReplicaSet's back-off", name)
	})
	report("null")
}

func testLearner(f *fixture) {
	t, ctx := f.t, f.t.Context()
	spec := fmt.Sprintf(`{%s, learner: {peerURL: "http://%s"}}`, ends, f.peer)
	must(t, f.create(kind, "dr", spec))
	f.await("dr", "InSync", "")
	f.write("/1")
	f.awaitMembers(2)
	last := f.write("/2")
	must(t, f.patch("spec: {promote: {}}"))
	f.runRestore()
	f.await("dr", "Promoted", fmt.Sprint("none up to the source's revision ", last))
	f.requirePromoted(2)
	f.awaitMembers(1)

	must(t, f.Delete(ctx, f.mirror), f.create(kind, "again", spec))
	f.node.claimDir = t.TempDir()
	f.await("again", "TargetNotEmpty", "")
	f.awaitMembers(1)
	_, err := f.target.Client().Delete(ctx, "/", clientv3.WithPrefix())
	must(t, err)
	f.awaitMembers(2)
	f.checkDeletedVolumeKeepsItsPod("again")
	must(t, f.Delete(ctx, f.mirror))
	f.awaitMembers(1)
}

func (f *fixture) startLearner() *corev1.Pod {
	must(f.t, f.create(kind, "dr", fmt.Sprintf(`{%s, learner: {peerURL: "http://%s"}}`, ends, f.peer)))
	f.await("dr", "InSync", "")
	f.write("/1")
	return f.learnerPod()
}

func (f *fixture) learnerPod() *corev1.Pod {
	pod := &corev1.Pod{}
	must(f.t, f.Get(f.t.Context(), client.ObjectKey{Name: "dr-learner-0"}, pod))
	return pod
}

// The pod that serves a promotion is smaller than the one that it replaces, but a quota need not have room for both.
func testLearnerUnderQuota(f *fixture) {
	t, ctx := f.t, f.t.Context()
	before := f.startLearner()
	quota := &corev1.ResourceQuota{Name: "memory"}
	must(t, f.Create(ctx, quota))
	setQuota := func(hard, used string) { // There is no quota controller.
		quota.Status.Hard = corev1.ResourceList{corev1.ResourceLimitsMemory: resource.MustParse(hard)}
		quota.Status.Used = corev1.ResourceList{corev1.ResourceLimitsMemory: resource.MustParse(used)}
		must(t, f.Status().Update(ctx, quota))
	}
	awaitPromotable := func(want bool) {
		f.awaitStatus("dr", fmt.Sprint("Promotable=", want), func(s v1alpha1.EtcdMirrorStatus) bool {
			return apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.PromotableCondition) == want
		})
	}
	setQuota("1279Mi", "256Mi") // The restore's pod has 1Gi.
	awaitPromotable(false)
	setQuota("1280Mi", "256Mi")
	awaitPromotable(true)
	quota.Status.Hard[corev1.ResourceSecrets], quota.Status.Used[corev1.ResourceSecrets] = resource.MustParse("7"), resource.MustParse("7")
	must(t, f.Status().Update(ctx, quota))
	awaitPromotable(false)
	for _, pods := range []string{"2", "1", "2"} { // The promotion needs two pods in place of the learner's.
		quota.Status.Hard = corev1.ResourceList{corev1.ResourcePods: resource.MustParse(pods)}
		quota.Status.Used = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")}
		must(t, f.Status().Update(ctx, quota))
		awaitPromotable(pods == "2")
	}
	setQuota("1279Mi", "256Mi")
	awaitPromotable(false)
	must(t, f.patch("spec: {promote: {}}"))
	f.await("dr", v1alpha1.FailedCreateReason, "the pods of a promotion are rejected")
	f.write("/2") // The standby still follows the source.
	setQuota("100Mi", "256Mi")
	must(t, f.patch("spec: {promote: {force: true}}"))
	f.await("dr", v1alpha1.FailedCreateReason, "the learner's new pod is rejected")
	if now := f.learnerPod(); now.UID != before.UID {
		t.Fatal("the learner's pod was deleted, although its replacement is rejected")
	}
	set := &appsv1.StatefulSet{}
	must(t, f.Get(ctx, client.ObjectKey{Name: "dr-learner"}, set))
	if set.Spec.Template.Annotations[etcdset.HashAnnotation] != before.Annotations[etcdset.HashAnnotation] {
		t.Error("a lost pod could not come back, because the StatefulSet has the rejected template")
	}
	setQuota("256Mi", "256Mi")
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(before), &corev1.Pod{}); !apierrors.IsNotFound(err) {
			return errors.Join(err, errors.New("the learner's pod is kept, although its replacement would fit"))
		}
		return nil
	})
	must(t, f.Create(ctx, &corev1.Event{ // The quota still counts the old pod when the StatefulSet controller creates the new one.
		Name: "failed", InvolvedObject: corev1.ObjectReference{Namespace: set.Namespace, UID: set.UID},
		Reason: v1alpha1.FailedCreateReason, Message: "Create Pod dr-learner-0 in StatefulSet dr-learner failed: exceeded quota",
	}))
	f.await("dr", v1alpha1.FailedCreateReason, "Create Pod dr-learner-0")
	if s := f.mirror.Status; apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.StalledCondition) && time.Since(s.PhaseStartTime.Time) < creationGrace {
		t.Errorf("the promotion is Stalled at once: %v", s.Conditions)
	}
	must(t, f.Get(ctx, client.ObjectKeyFromObject(set), set))
	if set.Annotations["metapilot.io/retry"] == "" {
		t.Errorf("the StatefulSet controller is left to its back-off: %v", set.Annotations)
	}
	setQuota("256Mi", "0")
	f.runRestore()
	f.await("dr", "Promoted", "")
	f.requirePromoted(2)
}

// The promotion's pod has no etcd, so it is admitted although the learner's new size is not. The restore's pod fits too.
func testPromotionDespiteARejectedChange(f *fixture) {
	t, ctx := f.t, f.t.Context()
	f.startLearner()
	limits := &corev1.LimitRange{}
	must(t, yaml.Unmarshal([]byte(`{metadata: {name: l}, spec: {limits: [{type: Pod, max: {memory: 1Gi}}]}}`), limits))
	target := f.cluster("standby")
	target.Spec.Managed.Resources.Limits.Memory = new(resource.MustParse("2Gi"))
	must(t, f.Create(ctx, limits), f.Update(ctx, target))
	f.await("dr", v1alpha1.FailedCreateReason, "maximum memory")
	must(t, f.patch("spec: {promote: {}}"))
	etcdtest.Eventually(t, func(ctx context.Context) error {
		var events corev1.EventList
		err := f.List(ctx, &events, client.MatchingFields{"reason": v1alpha1.MirrorCatchingUp})
		if err == nil && len(events.Items) == 0 {
			return errors.New("the promotion has not been reported as CatchingUp")
		}
		return err
	})
	f.runRestore()
	f.await("dr", "Promoted", "")
}

// The learner's replacement could not run, and an autoscaler deletes an empty node with its local volumes.
func testLearnerOnADrainedNode(f *fixture) {
	t, ctx := f.t, f.t.Context()
	before := f.startLearner()
	node, volume := &corev1.Node{}, &corev1.PersistentVolume{}
	must(t, yaml.Unmarshal([]byte(`{metadata: {name: drained}, spec: {unschedulable: true}}`), node), yaml.Unmarshal([]byte(`
metadata: {name: drained}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [drained]}]}]}}`), volume))
	merge := func(patch string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(patch)) }
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: meta(f.mirror, workloadName(f.mirror))}
	must(t, f.Create(ctx, node), f.Create(ctx, volume), f.Patch(ctx, claim, merge(`{"spec": {"volumeName": "drained"}}`)),
		f.SubResource("binding").Create(ctx, before, &corev1.Binding{Target: corev1.ObjectReference{Name: node.Name}}))
	f.write("/2")
	must(t, f.patch("spec: {promote: {}}"))
	f.await("dr", v1alpha1.UnschedulableReason, "uncordon")
	if now := f.learnerPod(); now.UID != before.UID || now.DeletionTimestamp != nil {
		t.Fatal("the learner's pod was deleted")
	}
	must(t, f.Patch(ctx, node, merge(`{"spec": {"unschedulable": false}}`)))
	f.runRestore()
	f.await("dr", "Promoted", "")
	f.requirePromoted(2)
}

// A promotion replaces the learner's pod, which is all that keeps a deleted claim and its data.
func (f *fixture) checkDeletedVolumeKeepsItsPod(name string) {
	t, ctx := f.t, f.t.Context()
	f.await(name, "InSync", "")
	var before, after corev1.PodList
	must(t, f.List(ctx, &before, client.MatchingLabels(labels(f.mirror))),
		f.Delete(ctx, &corev1.PersistentVolumeClaim{ObjectMeta: meta(f.mirror, workloadName(f.mirror))}),
		f.patch("spec: {promote: {}}"))
	f.await(name, "VolumeDeleted", name+"-learner")
	must(t, f.List(ctx, &after, client.MatchingLabels(labels(f.mirror))))
	if len(after.Items) != 1 || after.Items[0].UID != before.Items[0].UID || after.Items[0].DeletionTimestamp != nil {
		t.Error("the learner's pod was deleted")
	}
}

func (f *fixture) awaitMembers(want int) {
	f.t.Helper()
	c := f.source.Client()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		list, err := c.MemberList(ctx)
		if err == nil && len(list.Members) != want {
			err = fmt.Errorf("the source has the members %v, want %d", list.Members, want)
		}
		return err
	})
}

func (f *fixture) requirePromoted(keys int64) {
	f.t.Helper()
	got, err := f.target.Client().Get(f.t.Context(), "/0", clientv3.WithRange("/9"))
	if must(f.t, err); got.Count != keys || got.Header.Revision < 1e12 {
		f.t.Errorf("the target has %d keys at revision %d, want %d above the source's revisions", got.Count, got.Header.Revision, keys)
	}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		var pods corev1.PodList
		err := f.List(ctx, &pods, client.MatchingLabels(labels(f.mirror)))
		if claims := f.cluster("standby").Status.Operations; len(pods.Items)+len(claims) > 0 {
			err = fmt.Errorf("%d pods and the claims %v are left", len(pods.Items), claims)
		}
		return err
	})
}

func testValidation(f *fixture) {
	const absent = "source: {name: a}, target: {name: b}"
	rejects := func(err error, want string) {
		f.t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			f.t.Errorf("got %v, want %q", err, want)
		}
	}
	for spec, want := range map[string]string{
		"source: {name: a}, target: {name: a}":        "must differ",
		absent + ", prefixes: [/a, /a/b]":             "must not overlap",
		absent + `, prefixes: ["/a,b"]`:               "should match",
		absent + ", prefixes: [/a], learner: {}":      "do not apply to a learner",
		absent + ", learner: {peerURL: example}":      "must have the form",
		absent + ", maxLag: 1s":                       "at least 2s",
		absent + ", consistencyCheck: {interval: 1s}": "at least 10s",
	} {
		rejects(f.create(kind, "invalid", "{"+spec+"}"), want)
	}
	must(f.t, f.create(kind, "valid", "{"+absent+", prefixes: [/registry/pods/, /a-b_c.d]}"))
	f.await("valid", "ClusterUnavailable", "EtcdCluster a, does not exist")
	rejects(f.patch("spec: {prefixes: null}"), "immutable")
	rejects(f.patch("spec: {target: {name: c}}"), "immutable")
	must(f.t, f.create(kind, "learner", "{"+absent+", learner: {}}"))
	f.await("learner", "ClusterUnavailable", "")
	rejects(f.patch(`spec: {learner: {peerURL: "http://other:2380"}}`), "immutable")
}
