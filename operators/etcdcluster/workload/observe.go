package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// snapshot is the input of a standalone cluster's plan, with the objects that it was made from.
type snapshot struct {
	plan.Observed
	liveSet

	secrets       map[string]*corev1.Secret
	rollingOut    bool
	resizeRecheck time.Duration
}

// readObjects reads, from the API server, every object that has one of the cluster's names.
func (r *Reconciler) readObjects(ctx context.Context, ec *v1alpha1.EtcdCluster) (*snapshot, error) {
	s := &snapshot{secrets: map[string]*corev1.Secret{}, liveSet: liveSet{cluster: ec, podsByName: map[string]*corev1.Pod{}}}
	s.Cluster, s.Now, s.RetryToken = ec, r.Clock.Now(), ec.Annotations[fluxmeta.ReconcileRequestAnnotation]
	var errs error
	read := func(name string, into client.Object) bool {
		err := r.Direct.Get(ctx, client.ObjectKey{Namespace: ec.Namespace, Name: name}, into)
		errs = errors.Join(errs, client.IgnoreNotFound(err))
		return err == nil && s.trackOwnership(into)
	}
	names := plan.Names(ec)
	if set := new(appsv1.StatefulSet); read(ec.Name, set) {
		s.StatefulSet, s.statefulSet = set, set
	}
	var bootstrap corev1.ConfigMap
	s.Bootstrap = read(names.BootstrapConfigMap(), &bootstrap)
	s.Budget = read(ec.Name, &policyv1.PodDisruptionBudget{})
	if pod := new(corev1.Pod); read(names.PreflightPod(), pod) {
		s.Preflight = pod
	}
	read(names.JoinConfigMap(), &corev1.ConfigMap{}) // Like the client Service, it is read only for trackOwnership.
	if service := new(corev1.Service); read(ec.Name, service) {
		s.SavedHistory = etcdset.ReadHistory(service.Annotations)
	}
	read(plan.ClientService(ec), &corev1.Service{})
	for i := range int32(etcdnames.MaxMembers) {
		if pod := new(corev1.Pod); read(names.PodName(i), pod) {
			s.podsByName[pod.Name], s.Pods = pod, append(s.Pods, etcdset.ReadPod(pod))
		}
		if claim := new(corev1.PersistentVolumeClaim); read(names.ClaimName(i), claim) {
			s.addClaim(i, claim)
		}
	}
	for _, name := range r.secretNames(ec) {
		if secret := new(corev1.Secret); read(name, secret) {
			s.secrets[name] = secret
		}
	}
	// A new cluster has new CAs. Like the volumes, they remain if the EtcdCluster is recreated while its members start.
	peerCA := cmp.Or(s.secrets[names.PeerCASecret()], &corev1.Secret{})
	s.ClusterToken = cmp.Or(bootstrap.Data[etcdnames.ClusterTokenKey], string(peerCA.UID))
	return s, errs
}

func (s *snapshot) addClaim(ordinal int32, claim *corev1.PersistentVolumeClaim) {
	s.Claims, s.ClaimTimes[ordinal] = append(s.Claims, ordinal), claim.CreationTimestamp.Time
	s.ClaimLocked = s.ClaimLocked || etcdset.ReadSavedLock(claim) != nil
	if !claim.DeletionTimestamp.IsZero() {
		s.DeletedClaims = append(s.DeletedClaims, plan.Names(s.Cluster).PodName(ordinal))
	}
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

// trackOwnership reports whether an object has the cluster's labels, and records it as its own or as a conflict.
func (s *snapshot) trackOwnership(o client.Object) bool {
	labels := o.GetLabels()
	if labels[v1alpha1.EtcdClusterLabel] != s.Cluster.Name || labels[v1alpha1.TenantLabel] != "" {
		s.Conflicts = append(s.Conflicts, reflect.TypeOf(o).Elem().Name()+" "+o.GetName())
		return false
	}
	s.objects = append(s.objects, o)
	return true
}

func (r *Reconciler) observe(ctx context.Context, ec *v1alpha1.EtcdCluster) (*snapshot, error) {
	s, err := r.readObjects(ctx, ec)
	if err != nil || len(s.Conflicts) > 0 {
		return s, err
	}
	s.readCertificates()
	return s, errors.Join(r.readPullSecrets(ctx, s), r.findEarlierData(ctx, s))
}

func (r *Reconciler) readPullSecrets(ctx context.Context, s *snapshot) error {
	s.PullSecrets = map[types.NamespacedName]*corev1.Secret{}
	for _, key := range r.Config.PullSecrets {
		source := &corev1.Secret{}
		if err := r.Direct.Get(ctx, key, source); err == nil {
			s.PullSecrets[key] = source
		} else if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading image pull secret %s: %w", key, err)
		}
	}
	return nil
}

// findEarlierData looks for a backup or routed clients of a cluster without certificates, which then must not start empty.
func (r *Reconciler) findEarlierData(ctx context.Context, s *snapshot) error {
	if len(s.Certificates) > 0 {
		return nil
	}
	var backups v1alpha1.EtcdBackupList
	if err := r.Direct.List(ctx, &backups, client.InNamespace(s.Cluster.Namespace)); err != nil {
		return err
	}
	for _, b := range backups.Items {
		if b.Spec.ClusterRef.Name == s.Cluster.Name && b.Status.LastSnapshot != nil {
			s.Backup = b.Name
		}
	}
	tenant, tenantErr := r.tenantServedBy(ctx, s.Cluster)
	route, routeErr := etcdgateway.FindRouteTo(ctx, r.Cache, s.Cluster)
	s.RoutedFrom = cmp.Or(tenant, route)
	return errors.Join(tenantErr, routeErr)
}

// observeRollout finds the pods that need a restart: those that are outdated, or cannot be resized in place.
func (r *Reconciler) observeRollout(ctx context.Context, s *snapshot) {
	if s.statefulSet == nil || len(s.Conflicts) > 0 || len(s.statefulSet.Spec.Template.Spec.Containers) == 0 {
		return
	}
	etcd := s.statefulSet.Spec.Template.Spec.Containers[0]
	s.replacement = podresize.Replacement{Owner: s.statefulSet, Container: etcd.Name, Size: etcd.Resources}
	for i := range s.Pods {
		if pod := &s.Pods[i]; etcdset.IsScaled(s.statefulSet) {
			progress := podresize.Assess(s.podsByName[pod.Name], etcd.Name, etcd.Resources, s.Now)
			pod.NeedsResize, pod.Stuck = progress.Step == podresize.Recreate, progress.Stuck
			s.resizeRecheck = podresize.Sooner(s.resizeRecheck, progress.RequeueAfter)
		}
	}
	s.rollingOut = len(etcdset.Workload{Deployed: etcdset.ReadDeployed(s.statefulSet), Pods: s.Pods}.Outdated()) > 0
	s.Refusal = r.probeAndCheckAdmission(ctx, &s.liveSet, s.Pods)
}
