package etcdcluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// observe resolves the cluster's location, tenant and credentials. The caller reads the pods and probes the members.
func (s *session) observe(ctx context.Context) (plan.Observed, error) {
	o := plan.Observed{Now: s.Clock.Now(), Cluster: s.cluster}
	var err error
	if o.LockAbandoned, err = s.isLockAbandoned(ctx); err != nil {
		return o, err
	}
	if o.Cluster, err = s.withRelations(ctx); err != nil {
		return o, err
	}
	workload := apimeta.FindStatusCondition(s.cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	if workload != nil && workload.Reason == plan.NameConflictReason { // The objects belong to something else.
		o.Unresolved = &plan.Problem{Reason: workload.Reason, Message: workload.Message, Stalled: true}
		return o, nil
	}
	if s.target, err = etcdaccess.Resolve(ctx, s.Client, o.Cluster); err == nil {
		if s.isRolledBack() { // Its members and claims are deleted on purpose, so they are not observed.
			s.target, o.Unresolved = etcdaccess.Target{}, &plan.Problem{Reason: etcdset.DeletingReason, Message: "its split was rolled back"}
			return o, nil
		}
		s.access, err = member.AccessTo(ctx, s.objectReader(), s.target, s.Dialer)
	}
	switch {
	case errors.Is(err, etcdaccess.ErrPending):
		o.Unresolved = &plan.Problem{Reason: plan.PendingReason, Message: err.Error()}
	case errors.Is(err, etcdaccess.ErrInvalid):
		o.Unresolved = &plan.Problem{Reason: plan.InvalidReason, Message: err.Error(), Stalled: true}
	case err != nil:
		return o, err
	}
	s.resetIfInputsChanged()
	o.History = s.state.history
	s.describeTarget(&o)
	return o, nil
}

// isRolledBack reports whether the cluster is a dedicated etcd that its tenant is removing.
func (s *session) isRolledBack() bool {
	spec := s.cluster.Spec.Tenant
	return spec != nil && s.target.Tenant != nil && s.target.Tenant.DedicatedEtcdStatus(spec.Resource).Removing
}

// withRelations returns a copy of the cluster with status.serves and RestoreInProgress set, and without deleted
// objects in status.operations.
func (s *session) withRelations(ctx context.Context) (_ *v1alpha1.EtcdCluster, err error) {
	ec := *s.cluster
	if err = s.observeRestore(ctx, &ec); err != nil {
		return nil, err
	}
	if ec.Status.Operations, err = exclusive.Live(ctx, s.Direct, s.cluster); err != nil || ec.Spec.Tenant != nil {
		return &ec, err
	}
	var tenants v1alpha1.TenantClusterList
	err = s.Client.List(ctx, &tenants, client.InNamespace(ec.Namespace), client.MatchingFields{clusterIndex: ec.Name})
	ec.Status.Serves = ""
	if len(tenants.Items) > 0 {
		ec.Status.Serves = tenants.Items[0].Name
	}
	return &ec, err
}

func (s *session) describeTarget(o *plan.Observed) {
	t := s.target
	o.Tenant, o.Names, o.Desired, o.VolumeBytes = t.Tenant, t.Cluster, t.Members, t.Storage.Size.Value()
	o.AwaitsRestore = t.InitialData == v1alpha1.InitialDataRestore
	if tc := t.Tenant; tc != nil {
		o.NewIdentityID, o.IdentityCopy, o.HadData = t.ClusterToken(), tc.EtcdIdentity(), tc.Spec.Identity != nil
		o.MembersInUse, o.Hibernate = tc.Status.Etcd.MembersInUse, etcdset.StopsEtcd(tc)
		if resource := s.cluster.Spec.Tenant.Resource; resource != "" {
			dedicated := tc.DedicatedEtcdStatus(resource)
			o.IdentityCopy, o.HadData, o.MembersInUse = dedicated.Identity, dedicated.Initialized, dedicated.MembersInUse
		}
	} else if s.cluster.Spec.Managed != nil {
		digest := sha256.Sum256(s.access.Credentials.CA)
		o.NewIdentityID = fmt.Sprintf("%s/%s/%x", t.Namespace, t.Name, digest[:8])
		o.Hibernate = etcdset.StopsEtcd(t.Serves)
	}
}

// objectReader returns the reader for the cluster's pods, claims and Secrets. Users' Secrets are in no cache.
func (s *session) objectReader() client.Reader {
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
	restore, err := agentrun.Find[v1alpha1.EtcdRestore](ctx, s.Direct, client.ObjectKey{Namespace: s.cluster.Namespace, Name: lock.Name})
	if restore == nil || string(restore.UID) != lock.UID {
		return true, err
	}
	// A restore that has failed without changing any data releases the lock before it is done.
	return restore.Status.Phase == v1alpha1.RestoreFailed && (restore.Status.KeepLock || restoreplan.Done(restore)), nil
}
