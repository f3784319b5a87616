package lead

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/util/retry"
)

// Lease leads while it holds a Lease of the Kubernetes API. The epoch is how often its holder has changed.
type Lease struct {
	Client          kubernetes.Interface
	Namespace, Name string
	// Identity has to be new for each process: one that starts again is another leader.
	Identity string
}

var _ Candidate = Lease{}

// The times of kube-controller-manager: a standby leads 15 s after the leader died. Shards scrape on meanwhile.
const (
	duration = 15 * time.Second
	renew    = 10 * time.Second
)

// Run waits for the Lease and leads.
func (l Lease) Run(ctx context.Context, lead Lead) error {
	lock := &resourcelock.LeaseLock{
		LeaseMeta: metav1.ObjectMeta{Namespace: l.Namespace, Name: l.Name}, Client: l.Client.CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: l.Identity},
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan error, 1)
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: duration, RenewDeadline: renew, RetryPeriod: 2 * time.Second, ReleaseOnCancel: true, Name: l.Name,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				failed <- l.lead(ctx, lead)
				cancel() // a leader that cannot lead gives the Lease back
			},
			OnStoppedLeading: func() {},
		},
	})
	if err != nil {
		return err
	}
	elector.Run(ctx)
	select {
	case err = <-failed:
		return err
	default: // never led, or is still ending what it does: shards refuse it when somebody else leads
		return nil
	}
}

func (l Lease) lead(ctx context.Context, lead Lead) error {
	held, err := l.Client.CoordinationV1().Leases(l.Namespace).Get(ctx, l.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	epoch := int64(1) // of a Lease that is new
	if held.Spec.LeaseTransitions != nil {
		epoch += int64(*held.Spec.LeaseTransitions)
	}
	lead(ctx, newTerm(epoch, l.raise))
	return nil
}

// raise the count, if the Lease is still ours: whoever leads now has a later epoch, and must not be shut out.
func (l Lease) raise(ctx context.Context, epoch int64) error {
	leases := l.Client.CoordinationV1().Leases(l.Namespace)
	return retry.RetryOnConflict(retry.DefaultRetry, func() error { // with its own renewals
		held, err := leases.Get(ctx, l.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if held.Spec.HolderIdentity == nil || *held.Spec.HolderIdentity != l.Identity {
			return fmt.Errorf("lease %s/%s is now held by another coordinator", l.Namespace, l.Name)
		}
		transitions := int32(epoch - 1)
		held.Spec.LeaseTransitions = &transitions
		_, err = leases.Update(ctx, held, metav1.UpdateOptions{})
		return err
	})
}
