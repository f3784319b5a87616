package scaler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

const server = "kube-apiserver"

// crawler is a client with a priority level of its own, as a provider gives one to a client that is known for its storms.
const crawler = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: crawler, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: crawler, namespace: default}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: crawler, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: crawler}
subjects: [{kind: ServiceAccount, name: crawler, namespace: default}]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: crawlers}
spec:
  type: Limited
  limited: {nominalConcurrencyShares: 2, borrowingLimitPercent: 0, limitResponse: {type: Reject}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: crawler}
spec:
  priorityLevelConfiguration: {name: crawlers}
  matchingPrecedence: 500
  distinguisherMethod: {type: ByUser}
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {name: crawler, namespace: default}}]
    resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"], clusterScope: true}]
`

// eager gives CPU to an API server that uses a tenth of it.
const eager = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec: {components: [{name: kube-apiserver, sources: {cpu: {abovePercent: 10}}, estimators: {utilization: {cpuTargetPercent: 10}}}]}
`

// roomy gives an API server twice the CPU of the smallest size, however little it uses.
const roomy = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec: {overrides: [{name: kube-apiserver, cpu: 200m, reason: room for the flood}]}
`

// measured gives CPU by what is used alone, on any node, and not by how many requests there are.
const measured = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec: {defaults: {sources: {cpu: {abovePercent: 80}}, estimators: {size: {enabled: false}}}}
`

// One client floods a tenant whose API server has CPU to spare: it is said who is turned away and why, and the API server gets no CPU for it, although its
// policy would give some, and does when the flood is over.
func TestFloodIsToldAndNotFed(t *testing.T) {
	t.Parallel() // with those that stop no program
	tc := newSettled(t, "flooded", "")
	tc.Apply(fmt.Sprintf(roomy, tc.Name)) // a new one uses nearly all that it has, and nobody could say that it has some to spare
	tc.Eventually("the API server has room", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) { return tc.hasCPU(ctx), words(tc.givenCPU(ctx)) })
	tc.ApplyInside(crawler)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	told, err := load.Flood(ctx, tc.As("crawler"), 10)
	if err != nil {
		t.Fatal(err)
	}
	tc.Eventually("SeatsFull is told", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		says := tc.causes(ctx, server)
		told := fmt.Sprintf("%d waited, %d were turned away, %d failed; causes: %s", told.TimedOut.Load(), told.Rejected.Load(), told.Failed.Load(), says)
		return strings.Contains(says, "SeatsFull: requests are queued or rejected with 429 because of the concurrency limit of "+
			"priority level crawlers (FlowSchema crawler); CPU is not the bottleneck"), told
	})
	tc.mustExplain(server, "SeatsFull", "FlowSchema crawler", "more CPU will not help")
	tc.awaitEvent("SeatsFull", corev1.EventTypeWarning)

	tc.Apply(fmt.Sprintf(eager, tc.Name))
	tc.awaitRenewals(90 * time.Second) // longer than sources.cpu.for
	if tc.isBoosted(t.Context()) {
		t.Error("the API server was boosted in the flood")
	}
	stop()
	tc.Eventually("without the flood, the API server gets the CPU", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		return tc.isBoosted(ctx), tc.causes(ctx, server)
	})
}

// What work makes of an API server of the smallest size: each prober asks it some dozen times in a second.
const probers = 4

// An API server that has too little CPU for honest work gets more where it is: the same container, and no client notices.
func TestBusyAPIServerGetsCPUInPlace(t *testing.T) {
	t.Parallel() // with those that stop no program
	tc := newSettled(t, "busy", "")
	tc.Apply(fmt.Sprintf(measured, tc.Name))
	tc.CreateMarker("probe")
	before := tc.onlyPod(t.Context(), server)
	var all []*hosted.Prober
	for range probers {
		all = append(all, hosted.Probe(tc.Tenant))
	}
	tc.Eventually("the API server has more CPU", 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		return tc.isBoosted(ctx), tc.causes(ctx, server)
	})
	for _, p := range all {
		p.MustHaveSeenNoFailure(100)
	}
	after := tc.onlyPod(t.Context(), server)
	if was, is := identity(before), identity(after); was != is {
		t.Errorf("it is another one: %s, and was %s", is, was)
	}
	if given := tc.givenCPU(t.Context()); len(given) > 0 {
		t.Errorf("the boost was stored as a size: %s", words(given))
	}
	tc.awaitEvent("CPUBound", corev1.EventTypeNormal)
	tc.awaitEvent("Boosted", corev1.EventTypeNormal)
	tc.Kubectl("delete", "clusterscaler", tc.Name)
	tc.awaitServerCPU(func(millicores int64) bool { return millicores == 100 })
}

// isBoosted reports whether the kubelet has applied a boost to the API server.
func (tc scaled) isBoosted(ctx context.Context) bool {
	tc.Helper()
	pod := tc.onlyPod(ctx, server)
	from := podresize.BoostedFrom(pod, server)
	return from > 0 && cpu(pod).MilliValue() > from
}

// onlyPod is that of a component that has one.
func (tc scaled) onlyPod(ctx context.Context, component string) *corev1.Pod {
	tc.Helper()
	pods := tc.Pods(ctx, component)
	if len(pods) != 1 || len(pods[0].Status.ContainerStatuses) != 1 {
		tc.Fatalf("%s has not one pod with one running container: %s", component, podWords(pods))
	}
	return &pods[0]
}

// cpu is what the kubelet says that the container has.
func cpu(p *corev1.Pod) *resource.Quantity {
	if has := p.Status.ContainerStatuses[0].Resources; has != nil {
		return has.Requests.Cpu()
	}
	return &resource.Quantity{}
}

func identity(p *corev1.Pod) string {
	c := &p.Status.ContainerStatuses[0]
	return fmt.Sprintf("pod %s, container %s, started %d times again", p.UID, c.ContainerID, c.RestartCount)
}

// givenCPU are the decisions that gave the API server more CPU.
func (tc scaled) givenCPU(ctx context.Context) []v1alpha1.ScalingRecord {
	tc.Helper()
	return slices.DeleteFunc(tc.carriedOut(ctx, server), func(r v1alpha1.ScalingRecord) bool { return r.Spec.To.Requests.CPU.Cmp(*r.Spec.From.Requests.CPU) <= 0 })
}

// hasCPU tells whether the API server runs with CPU that it was given.
func (tc scaled) hasCPU(ctx context.Context) bool {
	tc.Helper()
	return slices.ContainsFunc(tc.givenCPU(ctx), func(r v1alpha1.ScalingRecord) bool { return r.Status.EffectiveAt != nil })
}

// causes are what the status says of a component's trouble, one a line.
func (tc scaled) causes(ctx context.Context, component string) string {
	out, err := tc.TryKubectl(ctx, "get", "clusterscaler", tc.Name, "-o",
		fmt.Sprintf(`jsonpath={range .status.components[?(@.name==%q)].causes[*]}{.type}: {.says}{"\n"}{end}`, component))
	return out + errorWords(err)
}

func errorWords(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// awaitEvent waits until people are told of a cause, on the ClusterScaler and on its tenant.
func (tc scaled) awaitEvent(reason, kind string) {
	tc.Helper()
	tc.Eventually("an event "+reason+" on ClusterScaler and TenantCluster", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.TryKubectl(ctx, "get", "events", "--field-selector", "reason="+reason+",type="+kind, "-o", "jsonpath={.items[*].involvedObject.kind}")
		return strings.Contains(out, "ClusterScaler") && strings.Contains(out, "TenantCluster"), out + errorWords(err)
	})
}
