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
	"k8s.io/utils/ptr"
)

// Lease elects a leader with a Kubernetes Lease. The epoch is its number of transitions plus one.
type Lease struct {
	Client          kubernetes.Interface
	Namespace, Name string
	// Identity must be unique for each process, including restarts.
	Identity string
}

var _ Candidate = Lease{}

// These are the defaults of kube-controller-manager. Shards keep scraping during a failover.
const (
	leaseDuration = 15 * time.Second
	renewDeadline = 10 * time.Second
)

// Run acquires the Lease, and then runs as the leader.
func (l Lease) Run(ctx context.Context, lead Lead) error {
	lock := &resourcelock.LeaseLock{
		LeaseMeta: metav1.ObjectMeta{Namespace: l.Namespace, Name: l.Name}, Client: l.Client.CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: l.Identity},
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan error, 1)
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: leaseDuration, RenewDeadline: renewDeadline, RetryPeriod: 2 * time.Second, ReleaseOnCancel: true, Name: l.Name,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				failed <- l.lead(ctx, lead)
				cancel() // Release the Lease.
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
	default: // This process never led, or is still stopping. Shards reject its orders once another one leads.
		return nil
	}
}

func (l Lease) lead(ctx context.Context, lead Lead) error {
	lease, err := l.Client.CoordinationV1().Leases(l.Namespace).Get(ctx, l.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	epoch := int64(ptr.Deref(lease.Spec.LeaseTransitions, 0)) + 1
	lead(ctx, newTerm(epoch, l.raise))
	return nil
}

// raise stores a higher epoch. It requires holding the Lease, so that it cannot lock out a newer leader.
func (l Lease) raise(ctx context.Context, epoch int64) error {
	leases := l.Client.CoordinationV1().Leases(l.Namespace)
	return retry.RetryOnConflict(retry.DefaultRetry, func() error { // Our own renewals can conflict.
		lease, err := leases.Get(ctx, l.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if ptr.Deref(lease.Spec.HolderIdentity, "") != l.Identity {
			return fmt.Errorf("lease %s/%s is now held by another coordinator", l.Namespace, l.Name)
		}
		lease.Spec.LeaseTransitions = new(int32(epoch - 1))
		_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
		return err
	})
}
