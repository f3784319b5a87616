package workload

import (
	"context"
	"errors"
	"reflect"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// liveSet is the input of etcdset.Decide for any kind of etcd, with the objects that it was read from.
type liveSet struct {
	etcdset.Workload
	member.Rollout

	names  etcdnames.Cluster
	reader client.Reader
	// readErr has the errors of all reads.
	readErr error
	// objects are those that are deleted with the cluster, in that order.
	objects []client.Object
	// conflicts are the objects, as "Kind name", that have one of a standalone cluster's names, but another owner.
	conflicts []string
}

func (r *Reconciler) newLiveSet(ec *v1alpha1.EtcdCluster, names etcdnames.Cluster, reader client.Reader) *liveSet {
	live := &liveSet{names: names, reader: reader}
	live.Rollout = member.Rollout{Client: r.Client, Direct: r.Direct, Dialer: r.Dialer, PodsByName: map[string]*corev1.Pod{}}
	live.Now, live.Cluster = r.Clock.Now(), ec
	return live
}

// read reports whether an object of this name exists, and is the cluster's own.
func (l *liveSet) read(ctx context.Context, name string, into client.Object) bool {
	err := l.reader.Get(ctx, client.ObjectKey{Namespace: l.names.Namespace, Name: name}, into)
	l.readErr = errors.Join(l.readErr, client.IgnoreNotFound(err))
	if err != nil {
		return false
	}
	// A standalone cluster shares its namespace, so only its labels show what it owns.
	labels := into.GetLabels()
	if l.Cluster.Spec.Managed != nil && (labels[v1alpha1.EtcdClusterLabel] != l.Cluster.Name || labels[v1alpha1.TenantLabel] != "") {
		l.conflicts = append(l.conflicts, reflect.TypeOf(into).Elem().Name()+" "+name)
		return false
	}
	l.objects = append(l.objects, into)
	return true
}

// readWorkload reads the objects that etcdset.Decide writes.
func (l *liveSet) readWorkload(ctx context.Context) {
	if set := new(appsv1.StatefulSet); l.read(ctx, l.names.Name, set) {
		l.StatefulSet, l.Deployed, l.Replacement.Owner = set, etcdset.ReadDeployed(set), set
	}
	if service := new(corev1.Service); l.read(ctx, l.names.Name, service) {
		l.SavedHistory = etcdset.ReadHistory(service.Annotations)
	}
	var bootstrap corev1.ConfigMap
	l.Bootstrapping = l.read(ctx, l.names.BootstrapConfigMap(), &bootstrap)
	l.ClusterToken = bootstrap.Data[etcdnames.ClusterTokenKey]
	l.HasBudget = l.read(ctx, l.names.Name, &policyv1.PodDisruptionBudget{})
	l.read(ctx, l.names.JoinConfigMap(), &corev1.ConfigMap{}) // It is read only to be deleted with the cluster.
}

func (l *liveSet) addPod(pod *corev1.Pod) {
	l.PodsByName[pod.Name], l.Pods = pod, append(l.Pods, etcdset.ReadPod(pod))
}

func (l *liveSet) addClaim(ordinal int32, claim *corev1.PersistentVolumeClaim) {
	l.Claims.Add(ordinal, claim.CreationTimestamp.Time)
	l.Claims.Locked = l.Claims.Locked || etcdset.ReadSavedLock(claim) != nil
	if !claim.DeletionTimestamp.IsZero() {
		l.DeletedClaims = append(l.DeletedClaims, l.names.PodName(ordinal))
	}
}

// checkRestarts finds the pods that need a restart for their size, and whether any outdated pod may be replaced. A tenant's
// sizer requests those restarts, while a ClusterScaler writes a standalone cluster's size into its template. It returns
// when a resize may have become stuck, or 0.
func (l *liveSet) checkRestarts(ctx context.Context) (recheck time.Duration) {
	sizedByTemplate := l.Tenant == nil && etcdset.IsScaled(l.StatefulSet)
	for i := range l.Pods {
		if pod := &l.Pods[i]; pod.NeedsResize || sizedByTemplate {
			progress := podresize.Assess(l.PodsByName[pod.Name], l.Replacement.Container, l.Replacement.Size, l.Now)
			pod.NeedsResize, pod.Stuck = pod.NeedsResize || progress.Step == podresize.Recreate, progress.Stuck
			recheck = podresize.Sooner(recheck, progress.RequeueAfter)
		}
	}
	if l.StatefulSet != nil {
		l.Check(ctx, &l.Workload)
	}
	return recheck
}
