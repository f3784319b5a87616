package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
)

// defaults are those of the CRD, and nodes of 8 GiB.
const defaults = `
template: {cpu: 4, memory: 8Gi, architecture: amd64}
maxNodes: 10
rollout: {canaries: 1, batchSize: 10, soak: 2m}
scaleOut: {mode: Auto, timeout: 15m}
scaleIn: {mode: DryRun, belowPercent: 50, after: 10m}
upgrade: {mode: Auto}
repair: {mode: Auto, after: 10m, maxUnhealthyPercent: 20}`

const placeholders = `provider: {placeholders: {image: pause}}`

// world applies plans to its own objects. Tests play the scheduler, the provider and the NodeOperation controller.
type world struct {
	*testing.T
	Observed
}

func newWorld(t *testing.T) *world {
	groups := make([]Group, 0, 8) // Tests keep pointers into it.
	return &world{t, Observed{Now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), Namespace: "system", Groups: groups}}
}

// group adds a group for the label pool=name, with nodes name-1 and so on.
func (w *world) group(name string, nodes int, spec string) *Group {
	g := &v1alpha1.NodeGroup{Namespace: "system", Name: name, UID: types.UID(name)}
	g.Spec.Selector.MatchLabels = map[string]string{"pool": name}
	w.Groups = append(w.Groups, Group{NodeGroup: g})
	added := &w.Groups[len(w.Groups)-1]
	w.edit(added, defaults)
	w.edit(added, spec)
	for range nodes {
		w.join(added).CreationTimestamp.Time = w.Now.Add(-time.Hour)
	}
	return added
}

// machines adds a group with a MachineDeployment.
func (w *world) machines(name string, nodes int, spec string) *Group {
	g := w.group(name, 0, spec)
	w.edit(g, "provider: {machineDeployment: {name: "+name+"}}")
	g.Deployment = &Deployment{Replicas: int32(nodes), Current: true, OnDelete: true}
	for range nodes {
		w.join(g).CreationTimestamp.Time = w.Now.Add(-time.Hour)
	}
	return g
}

func (w *world) edit(g *Group, spec string) {
	w.Helper()
	if err := yaml.UnmarshalStrict([]byte(spec), &g.Spec); err != nil {
		w.Fatal(err)
	}
}

func (w *world) join(g *Group) *corev1.Node {
	name := ""
	for i := 1; name == "" || w.node(name) != nil; i++ {
		name = fmt.Sprintf("%s-%d", g.Name, i)
	}
	node := &corev1.Node{
		Name: name, UID: types.UID(fmt.Sprint(name, w.Now.Unix())), CreationTimestamp: metav1.NewTime(w.Now),
		Labels: map[string]string{"pool": g.Name, corev1.LabelArchStable: "amd64", corev1.LabelHostname: name}}
	node.Spec.ProviderID = "test://" + name
	node.Status.Allocatable = (&group{Group: *g}).templateResources()
	node.Status.Allocatable[corev1.ResourcePods] = resource.MustParse("110")
	w.Cluster.Nodes = append(w.Cluster.Nodes, node)
	w.setReady(name, corev1.ConditionTrue)
	if g.Deployment != nil {
		g.Deployment.Machines = append(g.Deployment.Machines, Machine{Name: name, ProviderID: node.Spec.ProviderID, HasNode: true})
	}
	return node
}

// leave removes a node with its Machine.
func (w *world) leave(g *Group, name string) {
	w.Cluster.Nodes = slices.DeleteFunc(w.Cluster.Nodes, func(n *corev1.Node) bool { return n.Name == name })
	g.Deployment.Machines = slices.DeleteFunc(g.Deployment.Machines, func(m Machine) bool { return m.Name == name })
}

func (w *world) node(name string) *corev1.Node {
	if i := slices.IndexFunc(w.Cluster.Nodes, func(n *corev1.Node) bool { return n.Name == name }); i >= 0 {
		return w.Cluster.Nodes[i]
	}
	return nil
}

func (w *world) setReady(node string, status corev1.ConditionStatus) {
	w.node(node).Status.Conditions = []corev1.NodeCondition{
		{Type: corev1.NodeReady, Status: status, LastTransitionTime: metav1.NewTime(w.Now)},
	}
}

// pod adds a tenant's controller manager. Without a node it is unschedulable.
func (w *world) pod(tenant, node, memory string) *corev1.Pod {
	pod := &corev1.Pod{
		Namespace: tenant, Name: "kcm", UID: types.UID(tenant),
		Labels:          map[string]string{v1alpha1.TenantLabel: tenant, v1alpha1.FleetLabel: "fleet", v1alpha1.ComponentLabel: "kcm"},
		OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "kcm", Controller: new(true)}}}
	pod.Spec.NodeName = node
	pod.Spec.Containers = []corev1.Container{{Name: "main", Resources: corev1.ResourceRequirements{
		Requests: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(memory)},
	}}}
	if node == "" {
		pod.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable},
		}
	}
	w.Cluster.Pods = append(w.Cluster.Pods, pod)
	return pod
}

// block has the scaler want 4Gi instead of 2Gi for a tenant's pod, which is more than its node has free.
func (w *world) block() *v1alpha1.ClusterScaler {
	size := func(memory string) v1alpha1.Size {
		return v1alpha1.Size{Requests: v1alpha1.Quantities{Memory: new(resource.MustParse(memory))}}
	}
	scaler := v1alpha1.ClusterScaler{Namespace: "fleet", Name: "x"}
	scaler.Status.Mode.Up = v1alpha1.ModeAuto
	scaler.Status.Components = []v1alpha1.ScaledComponent{
		{Name: "kcm", Replicas: 1, Size: size("2Gi"), Held: &v1alpha1.HeldChange{Guard: "node-capacity", Wants: size("4Gi")}},
	}
	w.Scalers = append(w.Scalers, scaler)
	return &w.Scalers[len(w.Scalers)-1]
}

// drain completes the only operation, and moves its pods to a node.
func (w *world) drain(to string) {
	op := &w.Operations[0]
	node := w.node(nodeOf(op))
	op.Status = v1alpha1.NodeOperationStatus{
		Phase: v1alpha1.NodeOperationSucceeded, CompletionTime: new(metav1.NewTime(w.Now)),
		Nodes: []v1alpha1.DrainedNode{{Name: node.Name, UID: node.UID}},
	}
	node.Spec.Unschedulable = len(op.Spec.Pods) == 0
	for _, pod := range w.Cluster.Pods {
		if pod.Spec.NodeName == node.Name && (len(op.Spec.Pods) == 0 || op.Spec.Pods[0].Namespace == pod.Namespace) {
			pod.Spec.NodeName = to
		}
	}
}

// step lets time pass, decides, applies the plans, and compares their actions.
func (w *world) step(after time.Duration, want ...string) {
	w.Helper()
	w.Now = w.Now.Add(after)
	var got []string
	for i, p := range Decide(w.Observed) {
		g := &w.Groups[i]
		got = slices.Concat(got, w.applyToCluster(&p), applyToMachines(g, &p))
		desired := p.Status.Conditions
		p.Status.Conditions = g.Status.Conditions
		g.Status, g.Retry = p.Status, false
		conditions.Set(g.NodeGroup, w.Now, desired...)
	}
	if !slices.Equal(got, want) {
		w.Fatalf("actions = %q, want %q\n%+v", got, want, w.Groups[0].Status)
	}
}

func (w *world) applyToCluster(p *GroupPlan) (actions []string) {
	for _, change := range p.Nodes {
		*w.node(change.After.Name) = *change.After
		actions = append(actions, "update "+change.After.Name)
	}
	for _, pod := range p.DeletePlaceholders {
		w.Cluster.Pods = slices.DeleteFunc(w.Cluster.Pods, func(other *corev1.Pod) bool { return other == pod })
		actions = append(actions, "withdraw "+pod.Labels[v1alpha1.PlaceholderLabel])
	}
	for _, pod := range p.CreatePlaceholders {
		pod.Spec.Priority = new(int32(-9))
		w.Cluster.Pods = append(w.Cluster.Pods, pod)
		actions = append(actions, fmt.Sprintf("publish %s %s", pod.Labels[v1alpha1.PlaceholderLabel], pod.Spec.Containers[0].Resources.Requests.Memory()))
	}
	for _, op := range p.DeleteOperations {
		name := op.Name
		w.Operations = slices.DeleteFunc(w.Operations, func(other v1alpha1.NodeOperation) bool { return other.Name == name })
		actions = append(actions, "drop "+name)
	}
	for _, op := range p.CreateOperations {
		w.Operations = append(w.Operations, *op)
		actions = append(actions, op.Name+" "+nodeOf(op))
	}
	return actions
}

func applyToMachines(g *Group, p *GroupPlan) (actions []string) {
	if p.Replicas != nil {
		g.Deployment.Replicas = *p.Replicas
		actions = append(actions, fmt.Sprintf("scale %s to %d", g.Name, *p.Replicas))
	}
	if m := p.MarkMachine; m != nil {
		m.Marked, m.MarkedByUs = true, true
		actions = append(actions, "mark "+m.Name)
	}
	if m := p.UnmarkMachine; m != nil {
		m.Marked, m.MarkedByUs = false, false
		actions = append(actions, "unmark "+m.Name)
	}
	if m := p.DeleteMachine; m != nil {
		m.Deleting = true
		actions = append(actions, "delete "+m.Name)
	}
	return actions
}

// expect compares the reason of a condition, and a part of its message.
func (w *world) expect(g *Group, conditionType, reason, message string) {
	w.Helper()
	c := apimeta.FindStatusCondition(g.Status.Conditions, conditionType)
	if c == nil || c.Reason != reason || !strings.Contains(c.Message, message) {
		w.Fatalf("%s of %s is %+v, want %s with %q\n%+v", conditionType, g.Name, c, reason, message, g.Status.Conditions)
	}
}

const (
	ready    = v1alpha1.ReadyCondition
	stalled  = v1alpha1.StalledCondition
	capacity = v1alpha1.CapacityAvailableCondition
)
