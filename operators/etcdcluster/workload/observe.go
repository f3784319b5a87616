package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// snapshot is a standalone cluster.
type snapshot struct {
	*liveSet

	// observed is the input of the plan, but for what liveSet has. See planInput.
	observed plan.Observed
	secrets  map[string]*corev1.Secret
}

// readObjects reads, from the API server, every object that has one of the cluster's names.
func (r *Reconciler) readObjects(ctx context.Context, ec *v1alpha1.EtcdCluster) (*snapshot, error) {
	s := &snapshot{liveSet: r.newLiveSet(ec, plan.Names(ec), r.Direct), secrets: map[string]*corev1.Secret{}}
	s.Spec.Meta, s.Claims = ec.ObjectMeta, &etcdset.Claims{}
	s.readWorkload(ctx)
	if pod := new(corev1.Pod); s.read(ctx, s.names.PreflightPod(), pod) {
		s.observed.Preflight = pod
	}
	s.read(ctx, plan.ClientService(ec), &corev1.Service{})
	for i := range int32(etcdnames.MaxMembers) {
		if pod := new(corev1.Pod); s.read(ctx, s.names.PodName(i), pod) {
			s.addPod(pod)
		}
		if claim := new(corev1.PersistentVolumeClaim); s.read(ctx, s.names.ClaimName(i), claim) {
			s.addClaim(i, claim)
			s.observed.Claims, s.observed.ClaimTimes[i] = append(s.observed.Claims, i), claim.CreationTimestamp.Time
		}
	}
	for _, name := range r.secretNames(ec) {
		if secret := new(corev1.Secret); s.read(ctx, name, secret) {
			s.secrets[name] = secret
		}
	}
	return s, s.readErr
}

func (s *snapshot) planInput() plan.Observed {
	o := s.observed
	o.Cluster, o.Now, o.RetryToken, o.Conflicts = s.Cluster, s.Now, s.Cluster.Annotations[fluxmeta.ReconcileRequestAnnotation], s.conflicts
	o.StatefulSet, o.SavedHistory, o.Bootstrap, o.Budget = s.StatefulSet, s.SavedHistory, s.Bootstrapping, s.HasBudget
	o.Pods, o.Refusal, o.ClaimLocked, o.DeletedClaims = s.Pods, s.Refusal, s.Claims.Locked, s.DeletedClaims
	// A new cluster has new CAs. Like the volumes, they remain if the EtcdCluster is recreated while its members start.
	o.ClusterToken = cmp.Or(s.ClusterToken, string(cmp.Or(s.secrets[s.names.PeerCASecret()], &corev1.Secret{}).UID))
	return o
}

// secretNames lists the cluster's Secrets in deletion order. The CAs go last, as they show that the cluster had data.
func (r *Reconciler) secretNames(ec *v1alpha1.EtcdCluster) (names []string) {
	for _, source := range r.Config.PullSecrets {
		names = append(names, plan.PullSecretCopy(ec, source))
	}
	for _, leaf := range plan.Leaves(ec) {
		names = append(names, leaf.Secret)
	}
	return append(names, plan.CASecrets(ec)...)
}

func (r *Reconciler) observe(ctx context.Context, ec *v1alpha1.EtcdCluster) (*snapshot, error) {
	s, err := r.readObjects(ctx, ec)
	if err != nil || len(s.conflicts) > 0 {
		return s, err
	}
	s.readCertificates()
	return s, errors.Join(r.readPullSecrets(ctx, s), r.findEarlierData(ctx, s))
}

func (r *Reconciler) readPullSecrets(ctx context.Context, s *snapshot) error {
	s.observed.PullSecrets = map[types.NamespacedName]*corev1.Secret{}
	for _, key := range r.Config.PullSecrets {
		source := &corev1.Secret{}
		if err := r.Direct.Get(ctx, key, source); err == nil {
			s.observed.PullSecrets[key] = source
		} else if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading image pull secret %s: %w", key, err)
		}
	}
	return nil
}

// findEarlierData looks for a backup or routed clients of a cluster without certificates, which then must not start empty.
func (r *Reconciler) findEarlierData(ctx context.Context, s *snapshot) error {
	if len(s.observed.Certificates) > 0 {
		return nil
	}
	var backups v1alpha1.EtcdBackupList
	if err := r.Direct.List(ctx, &backups, client.InNamespace(s.Cluster.Namespace)); err != nil {
		return err
	}
	for _, b := range backups.Items {
		if b.Spec.ClusterRef.Name == s.Cluster.Name && b.Status.LastSnapshot != nil {
			s.observed.Backup = b.Name
		}
	}
	tenant, tenantErr := r.tenantServedBy(ctx, s.Cluster)
	route, routeErr := etcdgateway.FindRouteTo(ctx, r.Cache, s.Cluster)
	s.observed.RoutedFrom = cmp.Or(tenant, route)
	return errors.Join(tenantErr, routeErr)
}
