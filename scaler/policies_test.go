package scaler_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/doctest"
)

// On a real API server: ScalingPolicies reach ClusterScalers, and the status of both shows that.
func TestPoliciesOnAPIServer(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	w := newWorld(t, env.Config, clock.RealClock{})
	must(t, w.Create(t.Context(), &corev1.Namespace{Name: v1alpha1.SystemNamespace}))
	for _, test := range []struct {
		says string
		run  func(*testing.T, *world)
	}{
		{"refusals", refusesPolicies},
		{"the page's examples are taken", takesExamples},
		{"a threshold of the whole fleet counts, is told with its origin, and ends with its policy", thresholdOfTheFleet},
		{"a freeze holds what is chosen, until its end, and no rescue", holdsInAFreeze},
		{"a min above another layer's max holds no rescue, and both are named", rescuesBetweenBounds},
		{"a policy tells whom it reaches", tellsWhomItReaches},
	} {
		t.Run(test.says, func(t *testing.T) { test.run(t, w) })
	}
}

// policyOf makes a ScalingPolicy and removes it when the test ends.
func (w *world) policyOf(t *testing.T, namespace, name, spec string) *v1alpha1.ScalingPolicy {
	t.Helper()
	p := &v1alpha1.ScalingPolicy{Namespace: namespace, Name: name}
	must(t, yaml.UnmarshalStrict([]byte(spec), &p.Spec))
	must(t, w.Create(t.Context(), p))
	t.Cleanup(func() {
		if err := w.Delete(context.WithoutCancel(t.Context()), p); client.IgnoreNotFound(err) != nil {
			t.Error(err)
		}
	})
	w.awaitCached(t, p)
	return p
}

// refusesPolicies checks that every row of the ScalingPolicy table in the manual produces its message.
func refusesPolicies(t *testing.T, w *world) {
	rows := doctest.ValidationRows(t, "ScalingPolicy", 20, "create", "ready", "stalled")
	first := w.policyOf(t, "default", "first", "{defaults: {tolerancePercent: 20, bounds: {max: {memory: 1Gi}}}}")
	defer w.remove(t, first)
	for i, row := range rows {
		t.Run(row.Input, func(t *testing.T) {
			o := object("ScalingPolicy", fmt.Sprintf("bad-%d", i))
			var more map[string]any
			must(t, yaml.Unmarshal([]byte(row.Input), &more))
			overlay(o.Object, more)
			err := w.Create(t.Context(), o)
			if row.When != "create" {
				must(t, err)
				defer w.remove(t, o)
				w.awaitSaid(t, o.GetNamespace(), o.GetName(), row.When == "ready", row.Message)
				return
			}
			if err == nil {
				w.remove(t, o)
				t.Fatal("it was taken")
			}
			if !strings.Contains(err.Error(), row.Message) {
				t.Errorf("the user sees\n%s\nwhich does not say\n%s", err, row.Message)
			}
		})
	}
}

// awaitSaid waits until a ScalingPolicy is ready, or stalled, with this message.
func (w *world) awaitSaid(t *testing.T, namespace, name string, ready bool, says string) {
	t.Helper()
	eventually(t, func() string {
		p := &v1alpha1.ScalingPolicy{}
		if err := w.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, p); err != nil {
			return err.Error()
		}
		about, want := v1alpha1.StalledCondition, metav1.ConditionTrue
		if ready {
			about = v1alpha1.ReadyCondition
		}
		if slices.ContainsFunc(p.Status.Conditions, func(c metav1.Condition) bool {
			return c.Type == about && c.Status == want && c.ObservedGeneration == p.Generation && strings.Contains(c.Message, says)
		}) {
			return ""
		}
		return fmt.Sprintf("its conditions are %+v, want %s with %q", p.Status.Conditions, about, says)
	})
}

func takesExamples(t *testing.T, w *world) {
	for _, example := range doctest.Manifests(t, "ScalingPolicy") {
		o := &unstructured.Unstructured{}
		must(t, yaml.Unmarshal([]byte(example), &o.Object))
		t.Run(o.GetName(), func(t *testing.T) {
			namespace := &corev1.Namespace{Name: o.GetNamespace()}
			must(t, client.IgnoreAlreadyExists(w.Create(t.Context(), namespace)))
			must(t, client.WithFieldValidation(w.Client, "Strict").Create(t.Context(), o))
			defer w.remove(t, o)
			w.awaitSaid(t, o.GetNamespace(), o.GetName(), true, "ClusterScaler")
		})
	}
}

// awaitPolicy waits until a ClusterScaler's status has exactly such a policy.
func (w *world) awaitPolicy(t *testing.T, scaler string, want ...string) {
	t.Helper()
	eventually(t, func() string {
		cs := &v1alpha1.ClusterScaler{}
		must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: scaler}, cs))
		var got []string
		for _, v := range cs.Status.Policy {
			got = append(got, strings.TrimSpace(v.Component+" "+v.Field+" "+v.Value+" from "+v.From))
		}
		if cs.Status.Mode.Up == "" || !slices.Equal(got, want) {
			return fmt.Sprintf("its mode is %+v and its policy\n%q, want\n%q", cs.Status.Mode, got, want)
		}
		return ""
	})
}

func thresholdOfTheFleet(t *testing.T, w *world) {
	tc := w.limitedTenantOf(t, "governed")
	w.meter.uses(tc.apiServer, "50m", "400Mi") // half of what it requests
	w.scalerOf(t, "governed", "{components: [{name: etcd, mode: {down: Auto}}]}")
	w.looks(t, tc.apiServer, 2)
	w.awaitPolicy(t, "governed", "etcd mode.down Auto from ClusterScaler default/governed")
	if all := w.records(t, "governed"); len(all) != 0 {
		t.Fatalf("by the defaults it has grown:%s", words(all))
	}

	p := w.policyOf(t, v1alpha1.SystemNamespace, "early", "{mode: {down: \"Off\"}, defaults: {sources: {cpu: {abovePercent: 45}}, estimators: {utilization: {cpuTargetPercent: 41}}, scaleDown: {belowPercent: 30}}}")
	r := w.awaitRecord(t, "governed", "Up", 1)
	mustBe(t, "the record", "130m", r.Spec.To.Requests.CPU.String())
	by := " from ScalingPolicy metapilot-system/early"
	w.awaitPolicy(t, "governed", "mode.down Off"+by, "sources.cpu.abovePercent 45"+by, "estimators.utilization.cpuTargetPercent 41"+by, "scaleDown.belowPercent 30"+by,
		"etcd mode.down Auto from ClusterScaler default/governed")
	w.awaitStalled(t, "governed", "")

	w.remove(t, p)
	w.awaitPolicy(t, "governed", "etcd mode.down Auto from ClusterScaler default/governed")
}

func holdsInAFreeze(t *testing.T, w *world) {
	begin := time.Now().UTC().Add(-time.Hour).Truncate(time.Minute)
	tc := w.limitedTenantOf(t, "frozen")
	w.scalerOf(t, "frozen", "{}")
	w.looks(t, tc.etcd, 1)
	w.policyOf(t, "default", "shop", fmt.Sprintf("{freezes: [{schedule: \"%d %d %d %d *\", duration: 26h, reason: Black Friday}]}", begin.Minute(), begin.Hour(), begin.Day(), begin.Month()))
	eventually(t, func() string {
		cs := &v1alpha1.ClusterScaler{}
		must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "frozen"}, cs))
		if len(cs.Status.Policy) == 0 {
			return "the freeze has not reached it"
		}
		return ""
	})

	w.meter.starves(tc.apiServer, "90m", "400Mi")
	held := w.awaitHeld(t, "frozen", "kube-apiserver", "freeze")
	mustBe(t, "what is held", "change freeze: Black Friday (spec.freezes of ScalingPolicy default/shop)", held.Reason)
	if end := begin.Add(26 * time.Hour); held.Until == nil || !held.Until.Time.Equal(end) {
		t.Errorf("it is held until %v, want %s", held.Until, end)
	}
	w.kill(t, tc.etcd)
	w.awaitLimit(t, tc, "etcd", "768Mi")
	if all := w.records(t, "frozen"); slices.ContainsFunc(all, func(r v1alpha1.ScalingRecord) bool {
		return r.Spec.Component == "kube-apiserver" && r.Spec.Decision == v1alpha1.DecisionUp
	}) {
		t.Errorf("in the freeze it has grown by choice:%s", words(all))
	}
}

func rescuesBetweenBounds(t *testing.T, w *world) {
	tc := w.tenantOf(t, "narrow")
	w.policyOf(t, v1alpha1.SystemNamespace, "floor", "{defaults: {bounds: {min: {memory: 2Gi}}}}")
	w.scalerOf(t, "narrow", "{defaults: {bounds: {max: {memory: 1Gi}}}}")
	w.awaitStalled(t, "narrow", "bounds.min.memory 2048Mi (ScalingPolicy metapilot-system/floor) is above bounds.max.memory 1024Mi (ClusterScaler default/narrow), which takes precedence")
	w.kill(t, tc.etcd)
	w.awaitLimit(t, tc, "etcd", "1Gi")
}

func tellsWhomItReaches(t *testing.T, w *world) {
	reaches := func(p *v1alpha1.ScalingPolicy, want int32) {
		t.Helper()
		eventually(t, func() string {
			if w.get(t, p); p.Status.ClusterScalers != want || p.Status.ObservedGeneration != p.Generation {
				return fmt.Sprintf("it says that it reaches %d, want %d", p.Status.ClusterScalers, want)
			}
			return ""
		})
	}
	p := w.policyOf(t, v1alpha1.SystemNamespace, "gold", "{selector: {matchLabels: {tier: gold}}, defaults: {tolerancePercent: 15}}")
	reaches(p, 0)
	w.tenantOf(t, "labelled")
	cs := w.scalerOf(t, "labelled", "{}")
	w.awaitPolicy(t, "labelled")
	w.edit(t, cs, func() { cs.Labels = map[string]string{"tier": "gold"} })
	reaches(p, 1)
	typo := w.policyOf(t, v1alpha1.SystemNamespace, "typo", "{selector: {matchLabels: {tier: gold}}, components: [{name: apiserver, tolerancePercent: 15}]}")
	w.awaitSaid(t, typo.Namespace, typo.Name, false, `spec.components refers to "apiserver", which no selected ClusterScaler has; use one of: etcd, kube-apiserver, kube-controller-manager, kube-scheduler`)
	w.remove(t, typo)
	w.awaitPolicy(t, "labelled", "tolerancePercent 15 from ScalingPolicy metapilot-system/gold")
	w.remove(t, cs)
	reaches(p, 0)
}
