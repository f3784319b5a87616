package cache_test

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/observe"
)

const fullPod = `
metadata:
  name: etcd-0
  namespace: tc-one
  uid: one
  generation: 3
  labels: {app: etcd, metapilot.io/tenant: one}
  annotations: {metapilot.io/resized: '{"at":"2026-11-24T04:00:00Z"}', metapilot.io/resize-refused: "a;b", metapilot.io/restarted-at: "2026-11-24T04:00:00Z", metapilot.io/config: 0123}
  managedFields: [{manager: kubelet}]
spec:
  nodeName: node-1
  volumes: [{name: pki}]
  containers:
  - name: etcd
    image: example.org/etcd
    env: [{name: A, value: b}, {name: GOMEMLIMIT, value: "900"}]
    resources: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}
  initContainers:
  - {name: copy, image: example.org/copy}
  - {name: proxy, restartPolicy: Always, resources: {requests: {cpu: 20m, memory: 32Mi}}}
  overhead: {memory: 16Mi}
status:
  phase: Running
  podIP: 10.0.0.1
  conditions: [{type: Initialized, status: "True"}, {type: PodScheduled, status: "True"}, {type: Ready, status: "False"}, {type: PodResizePending, status: "True", reason: Deferred, message: full}]
  containerStatuses:
  - name: etcd
    image: example.org/etcd
    imageID: example.org/etcd@sha256:0
    containerID: containerd://one
    restartCount: 2
    ready: true
    allocatedResources: {cpu: 50m, memory: 96Mi}
    resources: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}
    state: {running: {startedAt: "2026-11-24T04:00:00Z"}}
    lastState: {terminated: {reason: OOMKilled, exitCode: 137, containerID: "containerd://zero", finishedAt: "2026-11-24T03:59:00Z"}}
`

const fullNode = `
metadata: {name: node-1, uid: one, labels: {zone: a}, annotations: {a: b}}
spec: {unschedulable: true, podCIDR: 10.2.0.0/24}
status:
  allocatable: {cpu: "64", memory: 256Gi}
  capacity: {cpu: "64", memory: 256Gi}
  conditions: [{type: Ready, status: "True"}]
  addresses: [{type: InternalIP, address: 10.1.0.1}]
  daemonEndpoints: {kubeletEndpoint: {Port: 10251}}
  images: [{names: [example.org/etcd]}]
`

const fullRecord = `
metadata: {name: one-abc-etcd, namespace: fleet, uid: r1, labels: {metapilot.io/scaler: one}, ownerReferences: [{kind: ClusterScaler, name: one}]}
spec:
  scaler: one
  targetUID: t1
  component: etcd
  decision: Hold
  reason: "held"
  source: oom
  seenAt: "2026-11-24T04:00:00.000000Z"
  decidedAt: "2026-11-24T04:00:00.000000Z"
  from: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}
  to: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 768Mi}}
  kills: [{pod: etcd-0, container: "containerd://zero", time: "2026-11-24T03:59:00Z", limit: 536870912}]
  evidence: [{source: oom, says: x}]
  proposals: [{estimator: oom, says: x}]
  guards: [{guard: mode}, {guard: pause, held: true, says: x}]
status: {phase: Held, message: held, outcomes: [{check: early, at: "2026-11-24T04:00:00Z", good: true, says: y}]}
`

const fullProfile = `
metadata: {name: etcd, namespace: tc-one, labels: {metapilot.io/tenant: one}}
spec: {targetRef: {kind: StatefulSet, name: etcd}}
status:
  algorithm: auto
  lastSample: "2026-11-24T04:00:00Z"
  sources: [{name: metrics-server}]
  conditions: [{type: Ready, status: "True"}, {type: SourcesAnswer, status: "False", reason: No}, {type: TargetFound, status: "False", reason: Gone, message: it is gone}, {type: Stalled, status: "False"}]
  containers:
  - name: etcd
    cpu: {target: 20m, lower: 10m, upper: 30m, uncapped: 20m, reason: peak, since: "2026-11-17T04:00:00Z", gapsPercent: 3, usage: [{window: 24h, p50: 1m, p90: 1m, p95: 1m, p99: 1m, max: 1m}, {window: 168h, p50: 1m, p90: 1m, p95: 25m, p99: 1m, max: 99m}]}
    memory: {target: 20Mi, lower: 20Mi, upper: 20Mi, uncapped: 20Mi, gapsPercent: 0, recent: [1, -1, 3], usage: [{window: 168h, p50: 1Mi, p90: 1Mi, p95: 25Mi, p99: 1Mi, max: 99Mi}], algorithms: [{name: peak}]}
`

// trimmed parses a manifest and returns it in full and as it is cached. It also checks that trimming is idempotent.
func trimmed[T any, P interface {
	*T
	runtime.Object
}](t *testing.T, manifest string) (full, cached P) {
	t.Helper()
	full = new(T)
	if err := yaml.UnmarshalStrict([]byte(manifest), full); err != nil {
		t.Fatal(err)
	}
	trim := func(o P) P {
		out, err := cache.Trim(o.DeepCopyObject())
		if err != nil {
			t.Fatal(err)
		}
		return out.(P)
	}
	cached = trim(full)
	expectEqual(t, "an object that is trimmed twice", trim(cached), cached)
	return full, cached
}

func expectEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) && !equality.Semantic.DeepEqual(got, want) {
		t.Errorf("%s:\ngot  %+v\nwant %+v", what, got, want)
	}
}

func TestTrimmedPodKeepsWhatIsRead(t *testing.T) {
	full, cached := trimmed[corev1.Pod](t, fullPod)
	now := time.Date(2026, 11, 24, 5, 0, 0, 0, time.UTC)
	size := convert.SizeFromRequirements(&full.Spec.Containers[0].Resources)
	expectEqual(t, "observation", observe.Pod(cached, "etcd", size, now), observe.Pod(full, "etcd", size, now))

	requests := resourcehelper.PodRequests(cached, resourcehelper.PodResourcesOptions{})
	expectEqual(t, "requests", requests, resourcehelper.PodRequests(full, resourcehelper.PodResourcesOptions{}))
	expectEqual(t, "requested memory", requests.Memory().String(), "144Mi")
	expectEqual(t, "OOM kills", podresize.Kills(cached, "etcd"), podresize.Kills(full, "etcd"))
	expectEqual(t, "number of OOM kills", len(podresize.Kills(cached, "etcd")), 1)

	delete(full.Annotations, "metapilot.io/config")
	full.ManagedFields = nil
	expectEqual(t, "metadata", cached.ObjectMeta, full.ObjectMeta)
	s := cached.Status.ContainerStatuses[0]
	if s.Image != "" || s.AllocatedResources != nil || s.RestartCount != 2 ||
		cached.Spec.Volumes != nil || cached.Spec.Containers[0].Image != "" || len(cached.Status.Conditions) != 2 {
		t.Errorf("cached pod: %+v", cached)
	}
}

func TestTrimmedPodKeepsWhyItIsUnschedulable(t *testing.T) {
	_, cached := trimmed[corev1.Pod](t, `status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}`)
	expectEqual(t, "number of conditions", len(cached.Status.Conditions), 1)
}

// scaler/source/kubelets reads the addresses and endpoints.
func TestTrimmedNodeKeepsCapacityAndKubeletAddress(t *testing.T) {
	want, cached := trimmed[corev1.Node](t, fullNode)
	want.Labels, want.Annotations, want.Spec.PodCIDR, want.Status.Capacity, want.Status.Images = nil, nil, "", nil, nil
	expectEqual(t, "node", cached, want)
}

func TestTrimmedRecordKeepsTheDecision(t *testing.T) {
	want, cached := trimmed[v1alpha1.ScalingRecord](t, fullRecord)
	expectEqual(t, "decision", convert.DecisionFromRecord(cached), convert.DecisionFromRecord(want))
	expectEqual(t, "blocking guard", convert.DecisionFromRecord(cached).Guard, "pause")
	want.Labels, want.OwnerReferences = nil, nil
	want.Spec.Evidence, want.Spec.Proposals, want.Spec.Guards = nil, nil, want.Spec.Guards[1:]
	expectEqual(t, "record", cached, want)
}

func TestTrimmedProfileKeepsTheRecommendation(t *testing.T) {
	full, cached := trimmed[v1alpha1.WorkloadProfile](t, fullProfile)
	got := convert.ProfileFromAPI(cached, "etcd")
	expectEqual(t, "profile", got, convert.ProfileFromAPI(full, "etcd"))
	expectEqual(t, "why it is frozen", got.Frozen, "Gone: it is gone")
	expectEqual(t, "CPU peak", got.CPU.Peak, 25)
	c := &cached.Status.Containers[0]
	if len(cached.Status.Conditions) != 1 || cap(c.CPU.Usage) != 1 || c.Memory.Algorithms != nil || cached.Status.Sources != nil {
		t.Errorf("cached profile: %+v", cached)
	}
}

func TestOnlyManagersOfSizesAreKept(t *testing.T) {
	const manifest = `
metadata:
  managedFields:
  - {manager: other, fieldsV1: {"f:spec": {"f:version": {}}}}
  - {manager: sizer, fieldsV1: {"f:spec": {"f:sizing": {}, "f:resources": {}}}}
`
	_, tenant := trimmed[v1alpha1.TenantCluster](t, manifest)
	_, deployment := trimmed[appsv1.Deployment](t, manifest)
	for _, o := range []client.Object{tenant, deployment} {
		if managers := o.GetManagedFields(); len(managers) != 1 || managers[0].Manager != "sizer" {
			t.Errorf("managers of %T: %v", o, managers)
		}
	}
}

// Users may put the tenant label on their own workloads to get a profile, so only the fleet label excludes one.
func TestWorkloadsOfTenantsAreNotCached(t *testing.T) {
	ofTenant := labels.Set{v1alpha1.TenantLabel: "one", v1alpha1.FleetLabel: "fleet"}
	labelled := labels.Set{v1alpha1.TenantLabel: "one"}
	byObject := cache.Options().ByObject
	expectEqual(t, "number of filtered kinds", len(byObject), 2)
	for kind, by := range byObject {
		if by.Label.Matches(ofTenant) || !by.Label.Matches(labelled) || !by.Label.Matches(labels.Set{}) {
			t.Errorf("the selector for %T is %v", kind, by.Label)
		}
	}
}

func TestListPagesAreTrimmedAsTheyArrive(t *testing.T) {
	full, want := trimmed[corev1.Pod](t, fullPod)
	page := &corev1.PodList{Items: []corev1.Pod{*full}}
	pods := &toolscache.ListWatch{
		ListWithContextFunc: func(context.Context, metav1.ListOptions) (runtime.Object, error) { return page, nil },
		WatchFuncWithContext: func(_ context.Context, options metav1.ListOptions) (watch.Interface, error) {
			if options.SendInitialEvents != nil {
				return nil, errors.New("streaming lists are not supported")
			}
			return watch.NewFake(), nil
		},
	}
	informer := cache.Options().NewInformer(pods, &corev1.Pod{}, 0, nil) // without a transform of its own
	go informer.RunWithContext(t.Context())
	if !toolscache.WaitForCacheSync(t.Context().Done(), informer.HasSynced) {
		t.Fatal("the informer did not sync")
	}
	expectEqual(t, "cached pods", informer.GetStore().List(), []any{want})
}
