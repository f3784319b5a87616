package etcdcluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// The operator's client certificate exists only in memory, and outlasts the longest action.
const (
	commonName          = "metapilot-operator"
	certificateValidity = time.Hour
)

// observe reads everything but the workload and the members.
func (s *session) observe(ctx context.Context) (plan.Observed, error) {
	o := plan.Observed{Now: s.Clock.Now(), Cluster: s.cluster}
	var err error
	if o.LockAbandoned, err = s.isLockAbandoned(ctx); err != nil {
		return o, err
	}
	workload := apimeta.FindStatusCondition(s.cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	if workload != nil && workload.Reason == plan.NameConflictReason { // The objects belong to something else.
		o.Unresolved = &plan.Problem{Reason: workload.Reason, Message: workload.Message, Stalled: true}
		return o, nil
	}
	if s.target, err = etcdaccess.Resolve(ctx, s.Client, s.cluster); err == nil {
		s.credentials, err = etcdaccess.LoadCredentials(ctx, s.cached(), s.target, commonName, certificateValidity)
	}
	switch {
	case errors.Is(err, etcdaccess.ErrPending):
		o.Unresolved = &plan.Problem{Reason: plan.PendingReason, Message: err.Error()}
	case errors.Is(err, etcdaccess.ErrInvalid):
		o.Unresolved = &plan.Problem{Reason: plan.InvalidReason, Message: err.Error(), Stalled: true}
	case err != nil:
		return o, err
	}
	s.noteInputs()
	o.History = s.state.history
	s.describeTarget(&o, workload)
	return o, nil
}

func (s *session) describeTarget(o *plan.Observed, workload *metav1.Condition) {
	t := s.target
	o.Names, o.Desired, o.VolumeBytes = t.Cluster, t.Members, t.Storage.Size.Value()
	o.AwaitsRestore = t.InitialData == v1alpha1.InitialDataRestore
	if tc := t.Tenant; tc != nil {
		o.NewIdentityID, o.IdentityCopy, o.HadData = t.ClusterToken(), tc.EtcdIdentity(), tc.Spec.Identity != nil
		o.MembersInUse, o.Hibernate = tc.Status.Etcd.MembersInUse, stopsEtcd(tc)
		if resource := s.cluster.Spec.Tenant.Resource; resource != "" {
			own := tc.DedicatedEtcdStatus(resource)
			o.IdentityCopy, o.HadData, o.MembersInUse = own.Identity, own.Initialized, own.MembersInUse
		}
		o.RollingOut = apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.RollingOutCondition)
	} else if s.cluster.Spec.Managed != nil {
		digest := sha256.Sum256(s.credentials.CA)
		o.NewIdentityID = fmt.Sprintf("%s/%s/%x", t.Namespace, t.Name, digest[:8])
		o.RollingOut = workload == nil || workload.ObservedGeneration != s.cluster.Generation ||
			workload.Reason == plan.RollingOutReason || workload.Reason == plan.ProgressingReason
	}
}

func stopsEtcd(tc *v1alpha1.TenantCluster) bool {
	return tc.Status.Hibernation != nil && tc.Status.Hibernation.StopEtcd
}

// cached returns the reader for the cluster's pods and Secrets. Users' Secrets are in no cache.
func (s *session) cached() client.Reader {
	switch {
	case s.target.Imported:
		return s.Direct
	case s.target.Tenant != nil:
		return s.Client
	}
	return s.Cache
}

func (s *session) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.target.Namespace, Name: name}
}

func (s *session) isLockAbandoned(ctx context.Context) (bool, error) {
	lock := s.cluster.Status.Lock
	if lock == nil || lock.Kind != "EtcdRestore" {
		return false, nil
	}
	restore := &v1alpha1.EtcdRestore{}
	err := s.Direct.Get(ctx, client.ObjectKey{Namespace: s.cluster.Namespace, Name: lock.Name}, restore)
	if apierrors.IsNotFound(err) {
		return true, nil
	}
	return string(restore.UID) != lock.UID || restore.Status.Phase == v1alpha1.RestoreFailed, err
}
