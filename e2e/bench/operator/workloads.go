package main

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	// workloadAnnotation on a pod names its Deployment or StatefulSet.
	workloadAnnotation = "bench.metapilot.io/workload"
	workloadIndex      = "workload"
	nodeIndex          = "node"
)

// workloads stands in for the Deployment and StatefulSet controllers, the scheduler, the volume provisioner and the
// kubelets. It creates no ReplicaSets, which none of the programs reads.
type workloads struct{ client.Client }

func setupWorkloads(ctx context.Context, m ctrl.Manager) error {
	w, indexer := workloads{m.GetClient()}, m.GetFieldIndexer()
	workloadOf := func(pod client.Object) client.ObjectKey {
		return client.ObjectKey{Namespace: pod.GetNamespace(), Name: pod.GetAnnotations()[workloadAnnotation]}
	}
	ofPod := handler.EnqueueRequestsFromMapFunc(func(_ context.Context, pod client.Object) []reconcile.Request {
		return []reconcile.Request{{NamespacedName: workloadOf(pod)}}
	})
	return errors.Join(
		indexer.IndexField(ctx, &corev1.Pod{}, workloadIndex, func(o client.Object) []string { return []string{workloadOf(o).Name} }),
		indexer.IndexField(ctx, &corev1.Pod{}, nodeIndex, func(o client.Object) []string { return []string{o.(*corev1.Pod).Spec.NodeName} }),
		ctrl.NewControllerManagedBy(m).For(&appsv1.Deployment{}).Watches(&corev1.Pod{}, ofPod).Complete(reconciler(w, w.syncDeployment)),
		ctrl.NewControllerManagedBy(m).For(&appsv1.StatefulSet{}).Watches(&corev1.Pod{}, ofPod).Complete(reconciler(w, w.syncStatefulSet)),
		ctrl.NewControllerManagedBy(m).For(&corev1.Pod{}).Complete(reconciler(w, w.syncPod)),
	)
}

// reconciler adapts a sync function. It ignores errors that a stale cache causes: the cache's update triggers a retry.
func reconciler[T any, P interface {
	*T
	client.Object
}](c client.Reader, sync func(context.Context, P) error) reconcile.Func {
	return func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		object := P(new(T))
		err := c.Get(ctx, request.NamespacedName, object)
		if err == nil {
			err = sync(ctx, object)
		}
		if apierrors.IsNotFound(err) || apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || ctx.Err() != nil {
			err = nil
		}
		return reconcile.Result{}, err
	}
}

func (w workloads) syncDeployment(ctx context.Context, d *appsv1.Deployment) error {
	hash, replicas := templateHash(&d.Spec.Template), *d.Spec.Replicas
	replicaSet := &metav1.ObjectMeta{Name: d.Name + "-" + hash, UID: d.UID}
	var desired []*corev1.Pod
	for i := range replicas {
		pod := newPod(d, &d.Spec.Template, fmt.Sprintf("%s-%05d", replicaSet.Name, i))
		pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] = hash
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(replicaSet, appsv1.SchemeGroupVersion.WithKind("ReplicaSet"))}
		desired = append(desired, pod)
	}
	ready, err := w.syncPods(ctx, d, desired, nil)
	status := appsv1.DeploymentStatus{
		ObservedGeneration: d.Generation, Replicas: replicas, UpdatedReplicas: replicas, ReadyReplicas: ready, AvailableReplicas: ready,
	}
	if err != nil || ready < replicas && d.Status.ReadyReplicas == 0 || equality.Semantic.DeepEqual(d.Status, status) {
		return err
	}
	d.Status = status
	return w.Status().Update(ctx, d)
}

// syncStatefulSet implements the OnDelete strategy, which is what etcd uses.
func (w workloads) syncStatefulSet(ctx context.Context, s *appsv1.StatefulSet) error {
	replicas := *s.Spec.Replicas
	var desired []*corev1.Pod
	for i := range replicas {
		pod := newPod(s, &s.Spec.Template, fmt.Sprint(s.Name, "-", i))
		pod.Labels[appsv1.StatefulSetPodNameLabel], pod.Spec.Hostname, pod.Spec.Subdomain = pod.Name, pod.Name, s.Spec.ServiceName
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(s, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
		desired = append(desired, pod)
	}
	ready, err := w.syncPods(ctx, s, desired, s.Spec.VolumeClaimTemplates)
	status := appsv1.StatefulSetStatus{
		ObservedGeneration: s.Generation, Replicas: replicas, UpdatedReplicas: replicas, ReadyReplicas: ready, AvailableReplicas: ready,
	}
	if err != nil || ready < replicas && s.Status.ReadyReplicas == 0 || equality.Semantic.DeepEqual(s.Status, status) {
		return err
	}
	s.Status = status
	return w.Status().Update(ctx, s)
}

func templateHash(template *corev1.PodTemplateSpec) string {
	hash := fnv.New32a()
	encoded, _ := template.Marshal() // It fails only for a buffer that is too small.
	hash.Write(encoded)
	return fmt.Sprintf("%08x", hash.Sum32())
}

func newPod(owner client.Object, template *corev1.PodTemplateSpec, name string) *corev1.Pod {
	t := template.DeepCopy()
	tenant, _ := tenantOf(owner)
	t.Namespace, t.Name, t.Spec.NodeName = owner.GetNamespace(), name, nodeName(tenant/tenantsPerNode)
	metav1.SetMetaDataAnnotation(&t.ObjectMeta, workloadAnnotation, owner.GetName())
	return &corev1.Pod{ObjectMeta: t.ObjectMeta, Spec: t.Spec}
}

// syncPods creates the desired pods that are missing, and deletes others once all are ready.
func (w workloads) syncPods(
	ctx context.Context, owner client.Object, desired []*corev1.Pod, claims []corev1.PersistentVolumeClaim,
) (ready int32, _ error) {
	var list corev1.PodList
	if err := w.List(ctx, &list, client.InNamespace(owner.GetNamespace()), client.MatchingFields{workloadIndex: owner.GetName()}); err != nil {
		return 0, err
	}
	surplus := map[string]*corev1.Pod{}
	for i := range list.Items {
		surplus[list.Items[i].Name] = &list.Items[i]
	}
	for _, pod := range desired {
		switch existing := surplus[pod.Name]; {
		case existing == nil:
			if err := w.createPod(ctx, pod, claims); err != nil {
				return 0, err
			}
		case existing.Status.Phase == corev1.PodRunning && existing.DeletionTimestamp == nil:
			ready++
		}
		delete(surplus, pod.Name)
	}
	if int(ready) < len(desired) {
		return ready, nil
	}
	for _, pod := range surplus {
		if err := w.Delete(ctx, pod); err != nil {
			return 0, err
		}
	}
	return ready, nil
}

func (w workloads) createPod(ctx context.Context, pod *corev1.Pod, templates []corev1.PersistentVolumeClaim) error {
	for i := range templates {
		claim := templates[i].DeepCopy()
		claim.Namespace, claim.Name, claim.Labels = pod.Namespace, claim.Name+"-"+pod.Name, labels.Merge(claim.Labels, pod.Labels)
		claim.Spec.VolumeName = pod.Namespace + "-" + claim.Name
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: templates[i].Name,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}})
		err := w.Create(ctx, claim)
		if err == nil {
			claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: claim.Spec.Resources.Requests}
			err = w.Status().Update(ctx, claim)
		}
		if client.IgnoreAlreadyExists(err) != nil {
			return err
		}
	}
	return w.Create(ctx, pod)
}

// syncPod acts as a kubelet that starts, resizes and stops pods without delay.
func (w workloads) syncPod(ctx context.Context, pod *corev1.Pod) error {
	switch {
	case pod.DeletionTimestamp != nil:
		return w.Delete(ctx, pod, client.GracePeriodSeconds(0), client.Preconditions{UID: &pod.UID})
	case pod.Status.ObservedGeneration == pod.Generation:
		return nil
	case pod.Status.Phase != corev1.PodRunning:
		markRunning(pod)
	}
	pod.Status.ObservedGeneration = pod.Generation
	for i := range pod.Spec.Containers {
		status, resources := &pod.Status.ContainerStatuses[i], pod.Spec.Containers[i].Resources
		status.Resources, status.AllocatedResources = &resources, resources.Requests
	}
	return w.Status().Update(ctx, pod)
}

func markRunning(pod *corev1.Pod) {
	tenant, _ := tenantOf(pod)
	s, now := &pod.Status, metav1.Now()
	s.Phase, s.StartTime = corev1.PodRunning, &now
	s.PodIP, s.HostIP = address(tenantNetwork, tenant).String(), address(nodeNetwork, tenant/tenantsPerNode).String()
	for _, condition := range []corev1.PodConditionType{
		corev1.PodReadyToStartContainers, corev1.PodInitialized, corev1.PodReady, corev1.ContainersReady, corev1.PodScheduled,
	} {
		s.Conditions = append(s.Conditions, corev1.PodCondition{Type: condition, Status: corev1.ConditionTrue, LastTransitionTime: now})
	}
	for i := range pod.Spec.Containers {
		c := &pod.Spec.Containers[i]
		status := corev1.ContainerStatus{
			Name: c.Name, Image: c.Image, ImageID: fmt.Sprintf("%s@sha256:%064d", c.Image, 0), Ready: true, Started: new(true),
			ContainerID: fmt.Sprintf("containerd://%s-%d", pod.UID, i),
			State:       corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}},
		}
		for _, mount := range c.VolumeMounts {
			status.VolumeMounts = append(status.VolumeMounts,
				corev1.VolumeMountStatus{Name: mount.Name, MountPath: mount.MountPath, ReadOnly: mount.ReadOnly})
		}
		s.ContainerStatuses = append(s.ContainerStatuses, status)
	}
}
