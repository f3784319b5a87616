package workload

import (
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
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// snapshot is the input of the plan, with the objects that it was made from.
type snapshot struct {
	plan.Observed

	objects []client.Object // all that belong to the cluster
	secrets map[string]*corev1.Secret
	pods    map[string]*corev1.Pod

	outdated      []*corev1.Pod // members that have to be replaced
	access        member.Access // set if there are any
	resizeRecheck time.Duration
}

// readObjects reads, from the API server, every object that has one of the cluster's names.
func (r *Reconciler) readObjects(ctx context.Context, ec *v1alpha1.EtcdCluster) (*snapshot, error) {
	s := &snapshot{secrets: map[string]*corev1.Secret{}, pods: map[string]*corev1.Pod{}}
	s.Cluster, s.Now, s.RetryToken = ec, r.Clock.Now(), ec.Annotations[fluxmeta.ReconcileRequestAnnotation]
	var failed error
	read := func(name string, into client.Object) bool {
		err := r.Direct.Get(ctx, client.ObjectKey{Namespace: ec.Namespace, Name: name}, into)
		failed = errors.Join(failed, client.IgnoreNotFound(err))
		return err == nil && s.claim(into)
	}
	names := plan.Names(ec)
	if set := new(appsv1.StatefulSet); read(ec.Name, set) {
		s.StatefulSet = set
	}
	s.Bootstrap = read(names.BootstrapConfigMap(), &corev1.ConfigMap{})
	s.Budget = read(ec.Name, &policyv1.PodDisruptionBudget{})
	if pod := new(corev1.Pod); read(names.PreflightPod(), pod) {
		s.Preflight = pod
	}
	read(names.JoinConfigMap(), &corev1.ConfigMap{})
	read(ec.Name, &corev1.Service{})
	read(plan.ClientService(ec), &corev1.Service{})
	for i := range int32(etcdnames.MaxMembers) {
		if pod := new(corev1.Pod); read(names.PodName(i), pod) {
			s.pods[pod.Name], s.Pods = pod, append(s.Pods, etcdset.ReadPod(pod))
		}
		if claim := new(corev1.PersistentVolumeClaim); read(names.ClaimName(i), claim) {
			s.Claims, s.ClaimTimes[i] = append(s.Claims, i), claim.CreationTimestamp.Time
			if !claim.DeletionTimestamp.IsZero() {
				s.DeletedClaims = append(s.DeletedClaims, names.PodName(i))
			}
		}
	}
	for _, name := range r.secretNames(ec) {
		if secret := new(corev1.Secret); read(name, secret) {
			s.secrets[name] = secret
		}
	}
	return s, failed
}

// secretNames lists the CAs last, so that a deletion removes the evidence of earlier data last.
func (r *Reconciler) secretNames(ec *v1alpha1.EtcdCluster) (names []string) {
	for _, source := range r.Config.PullSecrets {
		names = append(names, plan.PullSecretCopy(ec, source))
	}
	for _, leaf := range plan.Leaves(ec) {
		names = append(names, leaf.Secret)
	}
	return append(names, plan.CASecrets(ec)...)
}

// claim records an object as the cluster's or as a conflict, and reports which.
func (s *snapshot) claim(o client.Object) bool {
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
	return s, errors.Join(r.readPullSecrets(ctx, s), r.findBackup(ctx, s), r.observeRollout(ctx, s))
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

// findBackup looks for evidence of earlier data when the cluster's own objects hold none.
func (r *Reconciler) findBackup(ctx context.Context, s *snapshot) error {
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
	return nil
}

// observeRollout probes the members and tries a new pod against admission, if a pod is outdated or missing.
func (r *Reconciler) observeRollout(ctx context.Context, s *snapshot) (err error) {
	set := s.StatefulSet
	if set == nil || len(set.Spec.Template.Spec.Containers) == 0 {
		return nil
	}
	etcd := set.Spec.Template.Spec.Containers[0]
	for i := range s.Pods {
		pod := &s.Pods[i]
		if etcdset.IsScaled(set) { // The cluster-scaler resizes in place, and leaves the restarts to this controller.
			progress := podresize.Assess(s.pods[pod.Name], etcd.Name, etcd.Resources, s.Now)
			pod.NeedsResize, s.resizeRecheck = progress.Step == podresize.Recreate, podresize.Sooner(s.resizeRecheck, progress.RequeueAfter)
		}
		if pod.NeedsResize || pod.Hash != set.Spec.Template.Annotations[etcdset.HashAnnotation] {
			s.outdated = append(s.outdated, s.pods[pod.Name])
		}
	}
	if len(s.outdated) > 0 {
		r.probeMembers(ctx, s)
	} else if len(s.Pods) >= int(*set.Spec.Replicas) {
		return nil
	}
	s.Refusal, err = podresize.CheckSize(ctx, uncached{r.Client, r.Direct}, s.outdated[:min(1, len(s.outdated))], 1,
		podresize.Replacement{Owner: set, Container: etcd.Name, Size: etcd.Resources})
	return err
}

// probeMembers gets the state of the ready members. One that cannot be probed is not healthy.
func (r *Reconciler) probeMembers(ctx context.Context, s *snapshot) {
	target, err := etcdaccess.Resolve(ctx, r.Direct, s.Cluster)
	if err == nil {
		s.access, err = member.AccessTo(ctx, r.Direct, target, r.Dialer)
	}
	if err != nil {
		return // The condition reports the CA.
	}
	var names, endpoints []string
	for _, pod := range s.Pods {
		if ordinal, _ := target.Ordinal(pod.Name); pod.Ready {
			names, endpoints = append(names, pod.Name), append(endpoints, target.ClientURL(ordinal))
		}
	}
	s.Members = map[string]plan.Member{}
	for i, state := range s.access.Probe(ctx, endpoints) {
		s.Members[names[i]] = plan.Member{Healthy: state.Linearized, Leader: state.Leads()}
	}
}

// uncached is a client that reads from the API server. The manager's cache has only the pods of tenants.
type uncached struct {
	client.Client

	direct client.Reader
}

func (u uncached) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return u.direct.Get(ctx, key, o, opts...)
}

func (u uncached) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return u.direct.List(ctx, list, opts...)
}
