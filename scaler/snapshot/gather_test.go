package snapshot

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
)

// queryLog records the namespaces whose usage is queried.
type queryLog []string

func (q *queryLog) Used(ctx context.Context, namespace string, _, _ time.Time, _ time.Duration, _ []report.History) error {
	return q.Measure(ctx, namespace, nil, nil)
}

func (q *queryLog) Measure(_ context.Context, namespace string, _ *v1alpha1.FleetReportSpec, _ []report.History) error {
	*q = append(*q, namespace)
	return nil
}

func TestSnapshotsAndReportsReadOnlyTheTenantsOwnNamespace(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	namespace := func(name, fleet string) client.Object {
		labels := map[string]string{v1alpha1.TenantLabel: "shop", v1alpha1.FleetLabel: fleet}
		return &corev1.Namespace{Name: name, Labels: labels}
	}
	for claimed, queries := range map[string]int{"tc-shop-12345678": 2, "adopted": 2, "neighbour": 0, "deleted": 0} {
		meta := metav1.ObjectMeta{Namespace: "fleet", Name: "shop", UID: "12345678-90"}
		tc, cs := &v1alpha1.TenantCluster{ObjectMeta: meta}, &v1alpha1.ClusterScaler{ObjectMeta: meta}
		tc.Status.Namespace, cs.Status.Components = claimed, []v1alpha1.ScaledComponent{{Name: "etcd"}}
		reader := fleetreport.Reader{Client: fake.NewClientBuilder().WithScheme(scheme).
			WithObjects(tc, cs, namespace("adopted", "fleet"), namespace("neighbour", "other")).Build()}

		var queried queryLog
		var result v1alpha1.FleetReport
		summary, err := (&Gatherer{Reader: reader, Usage: &queried}).Write(t.Context(), io.Discard, Header{StepSeconds: 300})
		_, _, reportErr := reader.Histories(t.Context(), client.ObjectKeyFromObject(cs), &result, &queried)
		if err := errors.Join(err, reportErr); err != nil || !slices.Equal(queried, slices.Repeat(queryLog{claimed}, queries)) {
			t.Errorf("%s: queried %v, want %d queries; error: %v", claimed, queried, queries, err)
		}
		for _, caveat := range []string{summary.Why, strings.Join(result.Status.Unknown, "; ")} {
			if strings.Contains(caveat, "lacks the tenant's labels") != (claimed == "neighbour") {
				t.Errorf("%s: the caveat is %q", claimed, caveat)
			}
		}
	}
}

// usageByWorkload gives 1000m to the etcd container of the StatefulSet fleet/next, and 1m to everything else.
type usageByWorkload struct{}

func (u usageByWorkload) Used(ctx context.Context, namespace string, _, to time.Time, _ time.Duration, all []report.History) error {
	return u.Measure(ctx, namespace, &v1alpha1.FleetReportSpec{To: metav1.NewTime(to)}, all)
}

func (usageByWorkload) Measure(_ context.Context, namespace string, spec *v1alpha1.FleetReportSpec, all []report.History) error {
	for i := range all {
		points := []report.Point{{At: spec.To.Time, Value: 1}}
		if namespace == "fleet" && all[i].Workload == "next" && all[i].Container == "etcd" {
			points[0].Value = 1000
		}
		all[i].Usage = map[model.Resource][]report.Point{model.CPU: points, model.Memory: points}
	}
	return nil
}

type noAdvice struct{ Recommender }

func (noAdvice) Advise(*Header, string, *v1alpha1.WorkloadProfileSpec, string, []int32, []int32) Advice {
	return Advice{}
}

func TestUsageOfAMigratedEtcdIsItsTargets(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	// With an imported target, the ClusterScaler's status describes the source.
	for uid, want := range map[types.UID]int64{"set/etcd": 1000, "12345678-90": 1} {
		meta := metav1.ObjectMeta{Namespace: "fleet", Name: "shop", UID: "12345678-90"}
		tc, cs := &v1alpha1.TenantCluster{ObjectMeta: meta}, &v1alpha1.ClusterScaler{ObjectMeta: meta}
		tc.Status.Namespace = "tc-shop-12345678"
		tc.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Name: "etcd-pods", Resource: "pods", ServedBy: "next"}}
		cs.Status.Components = []v1alpha1.ScaledComponent{{Name: "etcd-pods", TargetUID: uid}, {Name: "etcd", TargetUID: tc.UID}}
		reader := fleetreport.Reader{Client: fake.NewClientBuilder().WithScheme(scheme).WithObjects(tc, cs).Build()}

		all, _, err := reader.Histories(t.Context(), client.ObjectKeyFromObject(cs), &v1alpha1.FleetReport{}, usageByWorkload{})
		if err != nil || all[0].Usage[model.CPU][0].Value != want || all[1].Usage[model.CPU][0].Value != 1 {
			t.Errorf("%s: the report has %+v, error %v", uid, all, err)
		}

		now := time.Now().Truncate(time.Hour)
		g, h := &Gatherer{Reader: reader, Usage: usageByWorkload{}, Recommender: noAdvice{}}, &Header{From: now.Add(-5 * time.Minute), To: now, StepSeconds: 300}
		scalers := []v1alpha1.ClusterScaler{*cs}
		namespaces, err := g.loadNamespaces(t.Context(), h, nil, scalers)
		if err != nil {
			t.Fatal(err)
		}
		s, err := g.gatherScaler(t.Context(), h, namespaces["fleet"], g.locations(t.Context(), namespaces, scalers)[0], cs)
		if err != nil || int64(slices.Max(s.Components[0].CPU)) != want || slices.Max(s.Components[1].CPU) != 1 {
			t.Errorf("%s: the snapshot has %+v, error %v", uid, s, err)
		}
	}
}

type failingUsage struct{ queries int }

func (u *failingUsage) Used(ctx context.Context, _ string, _, _ time.Time, _ time.Duration, _ []report.History) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	u.queries++
	return io.ErrUnexpectedEOF
}

func TestAFailedQueryEndsTheSnapshot(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	objects := fake.NewClientBuilder().WithScheme(scheme)
	for _, name := range []string{"a", "b", "c"} {
		cs := &v1alpha1.ClusterScaler{Namespace: "fleet", Name: name}
		cs.Spec.Workloads = []v1alpha1.WorkloadRef{{Name: name}}
		cs.Status.Components = []v1alpha1.ScaledComponent{{Name: name}}
		objects.WithObjects(cs)
	}
	var usage failingUsage
	g := Gatherer{Reader: fleetreport.Reader{Client: objects.Build()}, Usage: &usage}
	if _, err := g.Write(t.Context(), io.Discard, Header{StepSeconds: 300}); !errors.Is(err, io.ErrUnexpectedEOF) || usage.queries != 1 {
		t.Errorf("got %v after %d queries, want the error of the first", err, usage.queries)
	}
}
