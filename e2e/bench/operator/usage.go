package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// How often cAdvisor and metrics-server take a sample.
	cAdvisorResolution, metricsResolution = 10 * time.Second, 15 * time.Second
	// unusedSeries is the padding for each pod that brings a scrape of a full node to a realistic 3 MB. That matters
	// because the cluster-scaler limits the bytes that it scrapes.
	unusedSeries         = 80
	majorFaultsPerSecond = 500
)

// pressure makes a tenant's API server thrash until its memory limit is raised above limit.
type pressure struct {
	since time.Time
	limit int64
}

type containerUsage struct{ milliCPU, workingSet, majorFaults int64 }

// usage returns what the first container of a pod used at a time: a steady part of its requests, unless it thrashes.
func (s *simulator) usage(pod *corev1.Pod, at time.Time) containerUsage {
	c := &pod.Spec.Containers[0]
	noise := 0.98 + 0.04*rand.Float64()
	u := containerUsage{
		milliCPU:   int64(0.3 * noise * float64(c.Resources.Requests.Cpu().MilliValue())),
		workingSet: int64(0.7 * noise * float64(c.Resources.Requests.Memory().Value())),
	}
	i, _ := tenantOf(pod)
	p := s.tenants[i].pressure.Load()
	if p != nil && c.Name == apiServerComponent && at.After(p.since) && c.Resources.Limits.Memory().Value() <= p.limit {
		u.workingSet, u.majorFaults = p.limit/100*98, int64(at.Sub(p.since).Seconds()*majorFaultsPerSecond)
	}
	return u
}

// runningPods returns the running pods that match the filter. They belong to the cache, and must not be modified.
func (s *simulator) runningPods(r *http.Request, filter client.ListOption) (running []*corev1.Pod, _ error) {
	var pods corev1.PodList
	err := s.cache.List(r.Context(), &pods, filter, client.UnsafeDisableDeepCopy)
	for i := range pods.Items {
		if pods.Items[i].Status.Phase == corev1.PodRunning {
			running = append(running, &pods.Items[i])
		}
	}
	return running, err
}

func (s *simulator) serveCAdvisor(w http.ResponseWriter, r *http.Request) {
	pods, err := s.runningPods(r, client.MatchingFields{nodeIndex: nodeName(localIndex(r.Context()))})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	out, at := bufio.NewWriterSize(w, 64<<10), time.Now().Truncate(cAdvisorResolution)
	defer func() { _ = out.Flush() }() // The client may be gone.
	for _, pod := range pods {
		u, status := s.usage(pod, at), &pod.Status.ContainerStatuses[0]
		series := fmt.Sprintf(`container=%q,id="/kubepods/burstable/pod%s/%064d",image=%q,name="%064d",namespace=%q,pod=%q`,
			status.Name, pod.UID, 0, status.Image, 0, pod.Namespace, pod.Name)
		fmt.Fprintf(out, "container_start_time_seconds{%s} %d\n", series, status.State.Running.StartedAt.Unix())
		fmt.Fprintf(out, "container_memory_working_set_bytes{%s} %d\n", series, u.workingSet)
		fmt.Fprintf(out, "container_memory_failures_total{%s,failure_type=\"pgmajfault\",scope=\"container\"} %d\n", series, u.majorFaults)
		for i := range unusedSeries {
			fmt.Fprintf(out, "container_unused_%d{%s} 0\n", i, series)
		}
	}
}

func (s *simulator) servePodMetrics(w http.ResponseWriter, r *http.Request) {
	var pods []*corev1.Pod
	selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	if err == nil {
		pods, err = s.runningPods(r, client.MatchingLabelsSelector{Selector: selector})
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	at := time.Now().Truncate(metricsResolution)
	list := metricsv1beta1.PodMetricsList{
		APIVersion: metricsv1beta1.SchemeGroupVersion.String(), Kind: "PodMetricsList",
	}
	for _, pod := range pods {
		u := s.usage(pod, at)
		list.Items = append(list.Items, metricsv1beta1.PodMetrics{
			Namespace: pod.Namespace, Name: pod.Name, Labels: pod.Labels,
			Timestamp: metav1.NewTime(at), Window: metav1.Duration{Duration: metricsResolution},
			Containers: []metricsv1beta1.ContainerMetrics{{Name: pod.Spec.Containers[0].Name, Usage: corev1.ResourceList{
				corev1.ResourceCPU:    *resource.NewMilliQuantity(u.milliCPU, resource.DecimalSI),
				corev1.ResourceMemory: *resource.NewQuantity(u.workingSet, resource.BinarySI),
			}}},
		})
	}
	writeJSON(w, list)
}
