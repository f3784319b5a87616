package lead_test

import (
	"context"
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
)

// TestLeaseHasOneHolder: a candidate leads when the one before has ended, by a later epoch; also if the Lease was deleted and a shard has seen more. Who has lost
// it cannot raise the epoch any more.
func TestLeaseHasOneHolder(t *testing.T) {
	client, err := kubernetes.NewForConfig(testenv.Start(t, testenv.Options{}).Config)
	if err != nil {
		t.Fatal(err)
	}
	terms := make(chan *lead.Term)
	run := func(who string) (end func()) {
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			done <- lead.Lease{Client: client, Namespace: "default", Name: "kvass", Identity: who}.Run(ctx, func(ctx context.Context, term *lead.Term) {
				terms <- term
				<-ctx.Done()
			})
		}()
		return func() {
			cancel()
			if err := <-done; err != nil {
				t.Errorf("%s: %v", who, err)
			}
		}
	}
	endA := run("a")
	a := <-terms
	endB := run("b")
	if err := a.EnsureEpochAbove(t.Context(), 7); err != nil || a.Epoch() != 8 {
		t.Errorf("a has epoch %d, %v; want 8: a shard has seen 7", a.Epoch(), err)
	}
	select {
	case <-terms:
		t.Fatal("two lead")
	default:
	}
	endA()
	b := <-terms
	if b.Epoch() <= 8 {
		t.Errorf("b has epoch %d after one with 8", b.Epoch())
	}
	if err := a.EnsureEpochAbove(t.Context(), 20); err == nil {
		t.Error("a raises the epoch of b's Lease")
	}
	endB()
	if err := client.CoordinationV1().Leases("default").Delete(t.Context(), "kvass", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	endC := run("c")
	c := <-terms
	if err := c.EnsureEpochAbove(t.Context(), b.Epoch()); err != nil || c.Epoch() != b.Epoch()+1 {
		t.Errorf("c has epoch %d after %d and a new Lease, %v", c.Epoch(), b.Epoch(), err)
	}
	endC()
}

func TestCandidateNeedsAName(t *testing.T) {
	client, err := kubernetes.NewForConfig(&rest.Config{Host: "127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	if err := (lead.Lease{Client: client, Namespace: "default", Name: "kvass"}).Run(t.Context(), nil); err == nil || errors.Is(err, context.Canceled) {
		t.Errorf("a candidate without an identity ends with %v", err)
	}
}
