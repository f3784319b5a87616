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
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleetreport"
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
