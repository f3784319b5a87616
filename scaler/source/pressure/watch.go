package pressure

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// retention is how long evictions and events are kept. The cause of an OOM kill stays in the ClusterScaler's status.
const retention = 30 * time.Minute

// SystemOOMs lists and watches the events by which kubelets report the kernel's global OOM killer. Events about nodes
// are in the default namespace.
func SystemOOMs(config *rest.Config) (toolscache.ListerWatcher, error) {
	return events(config, metav1.NamespaceDefault, "Node", "SystemOOM")
}

// ContainerStops lists and watches the events by which kubelets announce that they stop a container.
func ContainerStops(config *rest.Config) (toolscache.ListerWatcher, error) {
	return events(config, metav1.NamespaceAll, "Pod", reasonKilling)
}

func events(config *rest.Config, namespace, kind, reason string) (toolscache.ListerWatcher, error) {
	c, err := corev1client.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	selector := fields.SelectorFromSet(fields.Set{"involvedObject.kind": kind, "reason": reason})
	return toolscache.NewListWatchFromClient(c.RESTClient(), "events", namespace, selector), nil
}

// Start watches pods, nodes and events until ctx ends. It needs no callback, because pod changes trigger a reconcile.
func (s *Source) Start(ctx context.Context, _ func()) error {
	handler := toolscache.ResourceEventHandlerFuncs{
		AddFunc: s.observe, UpdateFunc: func(_, o any) { s.observe(o) }, DeleteFunc: s.observeDeletion,
	}
	for _, kind := range []client.Object{&corev1.Pod{}, &corev1.Node{}} {
		informer, err := s.informers.GetInformer(ctx, kind)
		if err == nil {
			_, err = informer.AddEventHandler(handler)
		}
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("watching %T for memory pressure: %w", kind, err)
		}
	}
	_, systemOOMs := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: s.systemOOMs, ObjectType: &corev1.Event{}, Handler: handler,
	})
	go systemOOMs.RunWithContext(ctx)
	if s.Stops != nil {
		go s.watchStops(ctx, handler)
	}
	ticker := s.clock.NewTicker(retention)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-ticker.C():
			s.prune(now.Add(-retention))
		}
	}
}

func (s *Source) observe(object any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch o := object.(type) {
	case *corev1.Pod:
		s.observePod(o)
	case *corev1.Node:
		s.observeNode(o)
	case *corev1.Event:
		if o.Reason == reasonKilling {
			s.observeStop(o)
			return
		}
		n := s.ensureNode(o.InvolvedObject.Name)
		n.systemOOMs = append(n.systemOOMs, o.LastTimestamp.Time)
	}
}

func (s *Source) observePod(pod *corev1.Pod) {
	if e, evicted := parseEviction(pod); evicted {
		if s.evictions[pod.Namespace] == nil {
			s.evictions[pod.Namespace] = map[types.UID]eviction{}
		}
		s.evictions[pod.Namespace][pod.UID] = e
	}
	for _, status := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
		for _, termination := range terminations(pod, status.Name) {
			s.observeExit(containerKey{pod.UID, status.Name}, termination)
		}
	}
}

func (s *Source) observeNode(o *corev1.Node) {
	for _, c := range o.Status.Conditions {
		switch n := s.nodes[o.Name]; {
		case c.Type != corev1.NodeMemoryPressure:
		case c.Status == corev1.ConditionTrue:
			n = s.ensureNode(o.Name)
			n.pressureFrom, n.pressureTo = c.LastTransitionTime.Time, time.Time{}
		case n != nil && n.pressureTo.IsZero():
			n.pressureTo = c.LastTransitionTime.Time
		}
	}
}

// observeDeletion ends the pressure of a deleted node, which no longer reports its conditions.
func (s *Source) observeDeletion(object any) {
	if missed, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = missed.Obj
	}
	node, ok := object.(*corev1.Node)
	if !ok {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.nodes[node.Name]; n != nil && n.pressureTo.IsZero() {
		n.pressureTo = s.clock.Now()
	}
}

func (s *Source) ensureNode(name string) *nodeEvidence {
	if s.nodes[name] == nil {
		s.nodes[name] = &nodeEvidence{}
	}
	return s.nodes[name]
}

// prune drops the evidence that is older than the given time.
func (s *Source) prune(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.evictions, func(_ string, byPod map[types.UID]eviction) bool {
		maps.DeleteFunc(byPod, func(_ types.UID, e eviction) bool { return e.at.Before(before) })
		return len(byPod) == 0
	})
	maps.DeleteFunc(s.stops, func(_ containerKey, known stopRecord) bool {
		return timeutil.Later(known.lastEvent, known.lastExit).Before(before)
	})
	maps.DeleteFunc(s.nodes, func(_ string, n *nodeEvidence) bool {
		n.systemOOMs = slices.DeleteFunc(n.systemOOMs, before.After)
		return len(n.systemOOMs) == 0 && !n.underPressure(before) && n.pressureFrom.Before(before)
	})
}
