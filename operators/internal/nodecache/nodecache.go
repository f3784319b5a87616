// Package nodecache provides the cache of all nodes, pods, volumes and PodDisruptionBudgets that the node controllers
// share. The manager's own cache holds only the objects of tenants.
package nodecache

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

// Cache starts to watch a kind when it is first read, so it costs nothing where no node feature is used. Its pods and
// nodes lack what scheduling does not need, so they may be patched but never updated.
type Cache struct {
	client.Reader

	informers cache.Cache
}

// New creates the cache and adds it to the manager. Create one per manager.
func New(m ctrl.Manager) (*Cache, error) {
	c, err := cluster.New(m.GetConfig(), func(o *cluster.Options) {
		o.Scheme, o.HTTPClient = m.GetScheme(), m.GetHTTPClient()
		o.Cache = cache.Options{DefaultTransform: trim}
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of nodes and pods: %w", err)
	}
	return &Cache{Reader: c.GetCache(), informers: c.GetCache()}, m.Add(c)
}

// Source returns the events of one kind, for a controller builder's WatchesRawSource. The watch starts with the
// controller.
func (c *Cache) Source(kind client.Object, h handler.EventHandler, predicates ...predicate.Predicate) source.Source {
	return source.Kind(c.informers, kind, h, predicates...)
}

func trim(object any) (any, error) {
	if o, ok := object.(client.Object); ok {
		o.SetManagedFields(nil)
	}
	switch o := object.(type) {
	case *corev1.Node:
		o.Status.Images = nil
	case *corev1.Pod:
		trimPod(o)
	}
	return object, nil
}

func trimPod(pod *corev1.Pod) {
	delete(pod.Annotations, corev1.LastAppliedConfigAnnotation)
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i, c := range containers {
			containers[i] = corev1.Container{Name: c.Name, Resources: c.Resources, Ports: c.Ports, RestartPolicy: c.RestartPolicy}
		}
	}
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i, s := range statuses {
			statuses[i] = corev1.ContainerStatus{Name: s.Name, Resources: s.Resources, AllocatedResources: s.AllocatedResources}
		}
	}
	pod.Spec.Volumes = slices.Clone(slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.PersistentVolumeClaim == nil && v.EmptyDir == nil
	}))
}
