package explain

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

const controlPlaneWithoutLimits = `
scaler:
  spec: {workloads: [{kind: Deployment, name: peer}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    components:
    - name: kube-scheduler
      size: {requests: {memory: 300Mi}}
      says: no resize is needed
      idle: {memory: {since: "2026-01-04T23:00:00Z", highest: 35Mi}}
pods:
- metadata: {name: peer-1}
  spec: {containers: [{name: kube-apiserver}, {name: kube-scheduler}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    containerStatuses: [{name: kube-apiserver, ready: true}, {name: kube-scheduler}]
`

func TestExplanationClaimsOnlyWhatIsKnown(t *testing.T) {
	type component = v1alpha1.ScaledComponent
	ago := func(d time.Duration) metav1.Time { return metav1.NewTime(monday.Add(-d)) }
	for name, tc := range map[string]struct {
		edit         func(*Explanation, *component)
		want, absent []string
	}{
		"healthy":       {func(*Explanation, *component) {}, []string{"Nothing needs attention.", "at most 35Mi"}, nil},
		"pods not read": {func(e *Explanation, _ *component) { e.Pods = nil }, []string{"pod health was not checked"}, nil},
		"unready": {
			func(e *Explanation, _ *component) { e.Pods[0].Status.Conditions = nil },
			[]string{"Not ready: pod peer-1", "1/2 containers are ready"}, nil,
		},
		"starting": {
			func(e *Explanation, _ *component) {
				e.Pods[0].Status.Conditions, e.Pods[0].CreationTimestamp = nil, ago(time.Second)
			},
			[]string{"In progress: pod peer-1 is starting"}, nil,
		},
		"restarted": {
			func(e *Explanation, _ *component) {
				end := &corev1.ContainerStateTerminated{FinishedAt: ago(time.Minute)}
				e.Pods[0].Status.ContainerStatuses[1].LastTerminationState.Terminated = end
			},
			[]string{"Restarted recently: pod peer-1", "kube-scheduler exited 60s ago"}, nil,
		},
		"override of a pod without requests": {
			func(e *Explanation, c *component) {
				c.Waits = record.PendingReason(&model.Observed{
					PodsOnly: true, Size: model.Size{Requests: model.Amounts{Memory: 300 << 20}},
					Pods: []model.Pod{{Name: "peer-1", Placed: true, Running: true}},
				})
				e.Scaler.Spec.Overrides = []v1alpha1.SizeOverride{{Name: c.Name, Memory: c.Size.Requests.Memory}}
				e.Records = []v1alpha1.ScalingRecord{{
					Spec:   v1alpha1.ScalingRecordSpec{Component: c.Name, Decision: v1alpha1.DecisionUp},
					Status: v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseApplied, Message: c.Waits},
				}}
			},
			[]string{"needs a new pod", "peer-1 cannot be resized in place", "at least memory request 300Mi"},
			[]string{"In progress", "Applied:", "is needed", "memory limit"},
		},
		"nothing was resized": {
			func(_ *Explanation, c *component) { c.Waits = "the component has no pods" },
			[]string{"waiting for the pods of kube-scheduler"}, []string{"esizing", "further"},
		},
		"seconds of data": {
			func(_ *Explanation, c *component) { c.Idle.Memory.Since = ago(25 * time.Second) }, nil, []string{"Oversized"},
		},
		"hibernated": {func(_ *Explanation, c *component) { c.Hibernated = true }, nil, []string{"Oversized"}},
		"new tenant": {
			func(e *Explanation, _ *component) {
				e.Tenant = &v1alpha1.TenantCluster{CreationTimestamp: ago(7 * time.Second)}
			},
			[]string{"just created"}, []string{"master-operator"},
		},
		"overdue tenant": {
			func(e *Explanation, _ *component) { e.Scaler, e.Tenant = nil, &v1alpha1.TenantCluster{} },
			[]string{"master-operator is running"}, nil,
		},
	} {
		e := &Explanation{Now: monday}
		if err := yaml.Unmarshal([]byte(controlPlaneWithoutLimits), e); err != nil {
			t.Fatal(err)
		}
		tc.edit(e, &e.Scaler.Status.Components[0])
		var out strings.Builder
		e.Write(render.NewText(&out, false))
		for _, want := range tc.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: %q is missing from\n%s", name, want, &out)
			}
		}
		for _, absent := range tc.absent {
			if strings.Contains(out.String(), absent) {
				t.Errorf("%s: %q must not be in\n%s", name, absent, &out)
			}
		}
	}
}
