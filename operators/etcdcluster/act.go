package etcdcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/internal/successor"
)

const (
	requestTimeout = 10 * time.Second
	// rewriteTimeout is for requests that rewrite the database.
	rewriteTimeout = 10 * time.Minute
	// refusalRetry is the delay after a transient refusal, and failureRetry the delay after any other error.
	refusalRetry = time.Second
	failureRetry = 5 * time.Second
	// learnerGraceSeconds is the grace period for deleting a pod that serves no clients.
	learnerGraceSeconds = 1
)

// act executes the plan and returns the least time before the next reconcile. Errors are reported in an event and in
// the next status. They cause no exponential back-off, which would delay a repair.
func (s *session) act(ctx context.Context, p plan.Plan) time.Duration {
	var wait time.Duration
	for _, action := range p.Expansions {
		if err := s.run(ctx, p, action); err != nil {
			wait = failureRetry
		}
	}
	for _, action := range p.Actions {
		if err := s.run(ctx, p, action); isTransientRefusal(err) {
			return refusalRetry
		} else if err != nil {
			return failureRetry
		}
	}
	return wait
}

// isTransientRefusal recognizes expected refusals: etcd accepts a change only after its members have been connected for 5 seconds,
// and promotes only a learner that has caught up. A PodDisruptionBudget refuses an eviction with 429.
func isTransientRefusal(err error) bool {
	return apierrors.IsConflict(err) || apierrors.IsTooManyRequests(err) || slices.ContainsFunc(
		[]error{rpctypes.ErrUnhealthy, rpctypes.ErrMemberLearnerNotReady, rpctypes.ErrMemberNotEnoughStarted},
		func(expected error) bool { return errors.Is(err, expected) })
}

func (s *session) run(ctx context.Context, p plan.Plan, action plan.Action) error {
	err := s.checkNeeds(ctx, action.Needs)
	if err == nil {
		err = s.execute(ctx, action)
	} else {
		action = plan.Action{Operation: plan.DryRun, Name: "for " + s.target.PodName(action.Needs.Ordinal)}
	}
	s.state.record(action, err, s.Clock.Now())
	operation := string(action.Operation)
	switch {
	case err == nil:
		countOperation(s.cluster, action.Operation)
		ctrl.LoggerFrom(ctx).Info("Changed the etcd cluster", "operation", operation, "subject", action.Name)
		s.Recorder.Eventf(s.cluster, nil, corev1.EventTypeNormal, operation, operation, "%s", eventNote(p, action))
	case !isTransientRefusal(err):
		ctrl.LoggerFrom(ctx).Error(err, "Failed to change the etcd cluster", "operation", operation, "subject", action.Name)
		s.Recorder.Eventf(s.cluster, nil, corev1.EventTypeWarning, operation+"Failed", operation, "%s",
			conditions.EventNote(action.Name+": "+member.DescribeError(err)))
	}
	return err
}

// record keeps the outcome of an action for the next decisions.
func (s *state) record(action plan.Action, err error, now time.Time) {
	h := &s.history
	switch action.Operation {
	case plan.ExpandClaim:
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
			h.ExpansionRefused, h.ExpansionError = now, err.Error()
		}
		return
	case plan.Defragment:
		h.Defragmented[action.MemberID] = now
	case plan.Compact:
		h.Compacted, h.CompactedRevision = now, action.Number
		if err != nil {
			h.CompactedRevision = 0
		}
	case plan.Disarm: // Reset the retry timers, so that the next alarm is handled without delay.
		h.Compacted, h.Defragmented = time.Time{}, map[uint64]time.Time{}
	default:
	}
	since := func(start time.Time, lasts bool) time.Time {
		if !lasts {
			return time.Time{}
		}
		return cmp.Or(start, now)
	}
	h.RefusedSince = since(h.RefusedSince, errors.Is(err, rpctypes.ErrUnhealthy))
	h.RejectedSince, h.LastError = since(h.RejectedSince, successor.IsRejection(err)), ""
	if err != nil {
		h.LastError = fmt.Sprintf("%s %s: %s", action.Operation, action.Name, member.DescribeError(err))
	}
}

func (s *session) execute(ctx context.Context, action plan.Action) error {
	object := metav1.ObjectMeta{Namespace: s.target.Namespace, Name: action.Name}
	sameUID := client.Preconditions{UID: (*types.UID)(&action.UID)}
	switch action.Operation {
	case plan.GrantJoin:
		return s.grantJoin(ctx, action)
	case plan.RevokeJoin:
		return client.IgnoreNotFound(s.Client.Delete(ctx, &corev1.ConfigMap{ObjectMeta: object}, sameUID))
	case plan.DeleteClaim:
		return client.IgnoreNotFound(s.Client.Delete(ctx, &corev1.PersistentVolumeClaim{ObjectMeta: object}, sameUID))
	case plan.DeletePod:
		grace := client.GracePeriodSeconds(learnerGraceSeconds)
		if action.Force {
			grace = 0
		}
		return client.IgnoreNotFound(s.Client.Delete(ctx, &corev1.Pod{ObjectMeta: object}, sameUID, grace))
	case plan.MoveLeader:
		return s.access.MoveLeader(ctx, action.Endpoint, action.MemberID)
	case plan.EvictPod:
		return s.evict(ctx, object, action.UID)
	case plan.ExpandClaim:
		patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"resources":{"requests":{"storage":%q}}}}`,
			action.UID, resource.NewQuantity(action.Number, resource.BinarySI))
		return s.Client.Patch(ctx, &corev1.PersistentVolumeClaim{ObjectMeta: object}, client.RawPatch(types.MergePatchType, patch))
	default:
		return s.request(ctx, action)
	}
}

func (s *session) grantJoin(ctx context.Context, action plan.Action) error {
	owner := &appsv1.StatefulSet{}
	if err := s.Direct.Get(ctx, s.key(s.target.Name), owner); err != nil {
		return err
	}
	return s.Client.Create(ctx, successor.JoinConfigMap(s.target.Cluster, owner, action.MemberID, action.Value))
}

// checkNeeds makes the writes that have to follow an action as dry runs.
func (s *session) checkNeeds(ctx context.Context, needs plan.Needs) error {
	if needs.Kind == plan.NeedsNothing {
		return nil
	}
	c := successor.Checker{Client: s.Client, Direct: s.Direct, Names: s.target.Cluster, StatefulSet: &appsv1.StatefulSet{}}
	switch err := s.Direct.Get(ctx, s.key(s.target.Name), c.StatefulSet); {
	case err != nil:
		return err
	case needs.Kind == plan.NeedsJoinConfigMap:
		return c.Join(ctx)
	case needs.Kind == plan.NeedsPod:
		return c.RecreatePod(ctx, needs.Ordinal)
	}
	return c.Replace(ctx, needs.Ordinal)
}

func (s *session) request(ctx context.Context, action plan.Action) error {
	timeout := requestTimeout
	if action.Operation == plan.Defragment || action.Operation == plan.Compact {
		timeout = rewriteTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := s.access.Connect(ctx, action.Endpoint)
	if err != nil {
		return err
	}
	defer c.Close()
	return rpctypes.Error(send(ctx, c, action))
}

// send uses the gRPC stubs for the long requests, since the client's own methods would wait for an unreachable member
// until the timeout.
func send(ctx context.Context, c *clientv3.Client, action plan.Action) (err error) {
	switch action.Operation {
	case plan.AddLearner:
		_, err = c.MemberAddAsLearner(ctx, []string{action.Value})
	case plan.Promote:
		_, err = c.MemberPromote(ctx, action.MemberID)
	case plan.RemoveMember:
		_, err = c.MemberRemove(ctx, action.MemberID)
	case plan.Disarm:
		alarm := etcdserverpb.AlarmType(etcdserverpb.AlarmType_value[action.Value])
		_, err = c.AlarmDisarm(ctx, &clientv3.AlarmMember{MemberID: action.MemberID, Alarm: alarm})
	case plan.Defragment:
		_, err = etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Defragment(ctx, &etcdserverpb.DefragmentRequest{})
	case plan.Compact:
		request := &etcdserverpb.CompactionRequest{Revision: action.Number, Physical: true}
		_, err = etcdserverpb.NewKVClient(c.ActiveConnection()).Compact(ctx, request)
		if errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
			err = nil
		}
	default:
		err = fmt.Errorf("unknown operation %s", action.Operation)
	}
	return err
}

// evict evicts a pod with a timeout. Otherwise the client would follow Retry-After and act on an outdated decision.
func (s *session) evict(ctx context.Context, pod metav1.ObjectMeta, uid string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	eviction := &policyv1.Eviction{DeleteOptions: &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(uid)}}
	return client.IgnoreNotFound(s.Client.SubResource("eviction").Create(ctx, &corev1.Pod{ObjectMeta: pod}, eviction))
}
