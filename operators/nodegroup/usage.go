package nodegroup

import (
	"cmp"
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	metricsclient "k8s.io/metrics/pkg/client/clientset/versioned/typed/metrics/v1beta1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

const (
	// metricsTimeout keeps a hanging metrics API from delaying repairs and scale-outs.
	metricsTimeout = 8 * time.Second
	// samplesPerWindow is how often the metrics API is asked within the shortest packing.window.
	samplesPerWindow = 10
)

// usageReader keeps the recent samples of each node. After a restart it needs one window to know their usage again.
type usageReader struct {
	api    metricsclient.PodMetricsInterface
	usage  nodepack.Usage
	readAt time.Time
}

func newMetricsClient(m ctrl.Manager) (metricsclient.PodMetricsInterface, error) {
	config := rest.CopyConfig(m.GetConfig())
	config.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON
	api, err := metricsclient.NewForConfigAndClient(config, m.GetHTTPClient())
	if err != nil {
		return nil, err
	}
	return api.PodMetricses(metav1.NamespaceAll), nil
}

// read returns the nodes' recent usage. It queries the metrics API only if a group has packing and a sample is due.
func (u *usageReader) read(ctx context.Context, now time.Time, groups []v1alpha1.NodeGroup, cluster *nodeplan.Snapshot) nodepack.Usage {
	var windows []time.Duration
	for i := range groups {
		if p := groups[i].Spec.Packing; p != nil && p.Mode != v1alpha1.ModeOff {
			windows = append(windows, p.Window.Duration)
		}
	}
	switch {
	case len(windows) == 0 || u.api == nil:
		u.usage = nodepack.Usage{}
	case now.Sub(u.readAt).Abs() >= slices.Min(windows)/samplesPerWindow:
		ctx, cancel := context.WithTimeout(ctx, metricsTimeout)
		defer cancel()
		u.readAt, u.usage.Since = now, cmp.Or(u.usage.Since, now)
		if list, err := u.api.List(ctx, metav1.ListOptions{}); err != nil {
			u.usage.Error = err.Error()
		} else {
			u.usage = u.usage.With(now, podSamples(list.Items), cluster.Nodes, cluster.Pods)
		}
	}
	return u.usage
}

func podSamples(metrics []metricsv1beta1.PodMetrics) map[string]nodepack.Sample {
	pods := make(map[string]nodepack.Sample, len(metrics))
	for i := range metrics {
		pod := &metrics[i]
		sample := nodepack.Sample{At: pod.Timestamp.Time}
		for _, c := range pod.Containers {
			sample.CPU += c.Usage.Cpu().MilliValue()
			sample.Memory += c.Usage.Memory().Value()
		}
		pods[pod.Namespace+"/"+pod.Name] = sample
	}
	return pods
}
