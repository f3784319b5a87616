package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// testPromote stands in for the controller, which operators/etcdmirror tests.
func (f etcdFixture) testPromote(t *testing.T) {
	m := &v1alpha1.EtcdMirror{Namespace: "default", Name: "dr", Spec: v1alpha1.EtcdMirrorSpec{
		Source: v1alpha1.EtcdClusterRef{Name: "meta"}, Target: v1alpha1.EtcdClusterRef{Name: "main"},
	}}
	if err := f.Create(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	f.check(t, map[string]string{"promote dr --yes --force": "error: has not started", "promote main": "error: no EtcdMirror main"})
	m.Status = v1alpha1.EtcdMirrorStatus{Phase: v1alpha1.MirrorMirroring, PossibleLoss: "any key\x1b[2J"}
	conditions.Set(m, time.Now(), conditions.IsNot(v1alpha1.PromotableCondition, v1alpha1.NoCopyReason, "no data"))
	require.NoError(t, f.Status().Update(t.Context(), m))
	f.check(t, map[string]string{"promote dr --force --dry-run": "error: has nothing to promote"})
	conditions.Set(m, time.Now(), conditions.Is(v1alpha1.PromotableCondition, "CopyComplete", "complete"),
		conditions.Is(v1alpha1.StalledCondition, v1alpha1.UnschedulableReason, "uncordon it"))
	require.NoError(t, f.Status().Update(t.Context(), m))
	f.check(t, map[string]string{"promote dr --dry-run": "uncordon it"})
	conditions.Set(m, time.Now(), conditions.IsNot(v1alpha1.PromotableCondition, "CopyIncomplete", "no complete copy"))
	if err := f.Status().Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	f.check(t, map[string]string{
		"promote dr --yes": "error: no complete copy; pass --force", "promote dr --force --dry-run": "any key",
		"promote dr --force": "error: was not confirmed", "promote dr --dry-run --force": "no complete copy",
	})
	if err := f.Get(t.Context(), client.ObjectKeyFromObject(m), m); err != nil || m.Spec.Promote != nil {
		t.Fatalf("a refused promotion was requested: %v", err)
	}

	output := make(chan string)
	go func() {
		out, _ := f.run(t, "dr\n", "promote dr --force")
		output <- out
	}()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(m), m); err != nil || m.Spec.Promote == nil || !m.Spec.Promote.Force {
			return errors.Join(errors.New("no forced promotion is requested"), err)
		}
		m.Status.Phase, m.Status.PossibleLoss = v1alpha1.MirrorPromoted, "every write after revision 9"
		return f.Status().Update(ctx, m)
	})
	if out := <-output; !strings.Contains(out, "every write after revision 9") || strings.Contains(out, "error") {
		t.Errorf("got\n%s", out)
	}
	f.check(t, map[string]string{"promote dr -o json": `"phase": "Promoted"`})
}
