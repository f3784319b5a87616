package member

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Restart replaces the pod of a member. The caller must have checked with package disruption that it may.
type Restart struct {
	Pod *corev1.Pod
	// Leader is the member's endpoint if it may be the leader. It then hands over, so that no write waits for an election.
	Leader string
	// Urgent deletes the pod even if the handover fails.
	Urgent bool
	// Delete replaces the plain deletion of the pod.
	Delete func() error
}

// Restart deletes the member's pod. It does nothing if the pod's PVC is being deleted, since the data would then be
// lost; the membership controller deletes such a pod once other members have the data. apiReader must be uncached.
func (a Access) Restart(ctx context.Context, c client.Client, apiReader client.Reader, r Restart) error {
	log, claim := ctrl.LoggerFrom(ctx).WithValues("pod", client.ObjectKeyFromObject(r.Pod)), &corev1.PersistentVolumeClaim{}
	if err := apiReader.Get(ctx, claimKey(r.Pod), claim); client.IgnoreNotFound(err) != nil {
		return err
	}
	if !claim.DeletionTimestamp.IsZero() {
		log.Info("Keeping etcd pod, because its claim is being deleted")
		return nil
	}
	if r.Leader != "" {
		if err := a.handOver(ctx, r.Leader); err != nil && !r.Urgent {
			return fmt.Errorf("moving the leadership away from %s: %w", r.Pod.Name, err)
		}
	}
	if r.Delete != nil {
		return r.Delete()
	}
	log.Info("Restarting etcd member")
	return client.IgnoreNotFound(c.Delete(ctx, r.Pod, client.Preconditions{UID: &r.Pod.UID}))
}

// EndpointOf returns the client URL of a member's pod.
func EndpointOf(pod *corev1.Pod) string {
	names := etcdnames.ForTenantPod(pod.Namespace, pod.Name) // A standalone cluster has the same host names.
	ordinal, _ := names.Ordinal(pod.Name)
	return names.ClientURL(ordinal)
}

// handOver moves the leadership from a member to another voter. It does nothing for a follower or a single member.
func (a Access) handOver(ctx context.Context, endpoint string) error {
	s, err := a.Status(ctx, endpoint)
	if err != nil || s.LeaderID != s.MemberID {
		return err
	}
	for _, other := range s.Members {
		if other.ID != s.MemberID && !other.Learner {
			moveErr := a.MoveLeader(ctx, endpoint, other.ID)
			if moveErr == nil {
				return nil
			}
			err = errors.Join(err, moveErr)
		}
	}
	return err
}

// MoveLeader asks the leader at an endpoint to hand over to another member.
func (a Access) MoveLeader(ctx context.Context, endpoint string, to uint64) error {
	ctx, cancel := context.WithTimeout(ctx, moveLeaderTimeout)
	defer cancel()
	c, err := a.Connect(ctx, endpoint)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.MoveLeader(ctx, to)
	return err
}
