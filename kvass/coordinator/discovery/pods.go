package discovery

import (
	"cmp"
	"context"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery/kubernetes"
	"github.com/prometheus/prometheus/discovery/targetgroup"
	"github.com/prometheus/prometheus/model/relabel"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// The labels of Prometheus's pod discovery that the jobs written by the kvass tenants command read.
const (
	namespaceLabel = "__meta_kubernetes_namespace"
	podLabel       = "__meta_kubernetes_pod_name"
	phaseLabel     = "__meta_kubernetes_pod_phase"
	portLabel      = "__meta_kubernetes_pod_container_port_name"
	componentLabel = "__meta_kubernetes_pod_label_metapilot_io_component"
	appLabel       = "__meta_kubernetes_pod_label_app_kubernetes_io_name"
)

var podLabels = []model.LabelName{namespaceLabel, podLabel, phaseLabel, portLabel, componentLabel, appLabel}

// tenantNamespace returns the namespace of a job that is named like those which the kvass tenants command writes.
func tenantNamespace(job *config.ScrapeConfig) (string, bool) {
	namespace, name, _ := strings.Cut(job.JobName, "/")
	return namespace, name == "kube-apiserver" || name == "others"
}

// tenantDiscovery returns the pod discovery of a job that a podWatch can serve, and nil for any other job.
func tenantDiscovery(job *config.ScrapeConfig) *kubernetes.SDConfig {
	namespace, ok := tenantNamespace(job)
	if !ok || len(job.ServiceDiscoveryConfigs) != 1 {
		return nil
	}
	sd, ok := job.ServiceDiscoveryConfigs[0].(*kubernetes.SDConfig)
	if !ok || sd.Role != kubernetes.RolePod || len(sd.Selectors) > 0 ||
		!reflect.DeepEqual(sd.NamespaceDiscovery, kubernetes.NamespaceDiscovery{Names: []string{namespace}}) ||
		slices.ContainsFunc(job.RelabelConfigs, readsOtherLabels) {
		return nil
	}
	return sd
}

func readsOtherLabels(rule *relabel.Config) bool {
	return !slices.Contains([]relabel.Action{relabel.Keep, relabel.Drop, relabel.Replace}, rule.Action) ||
		slices.ContainsFunc(rule.SourceLabels, func(name model.LabelName) bool { return !slices.Contains(podLabels, name) })
}

// podWatch discovers the pods of all tenants with one watch. Prometheus's discovery would open a watch for each
// namespace, and cache whole pods.
type podWatch struct {
	config   kubernetes.SDConfig // without namespaces
	informer cache.SharedIndexInformer
	stop     context.CancelFunc

	lock    sync.Mutex
	changed map[string]bool // namespaces
}

// podWatchFor returns the watch on the API server that sd names, and starts it if needed.
func (d *Discovery) podWatchFor(sd kubernetes.SDConfig) (*podWatch, error) {
	sd.NamespaceDiscovery = kubernetes.NamespaceDiscovery{}
	sd.KubeConfig = cmp.Or(sd.KubeConfig, d.Kubeconfig)
	for _, w := range d.watches {
		if reflect.DeepEqual(w.config, sd) {
			return w, nil
		}
	}
	rest, err := restConfig(&sd)
	if err != nil {
		return nil, err
	}
	rest.ContentType = runtime.ContentTypeProtobuf
	client, err := coreclient.NewForConfig(rest)
	if err != nil {
		return nil, err
	}
	pods := cache.NewListWatchFromClient(client.RESTClient(), "pods", metav1.NamespaceAll, fields.Everything())
	w := &podWatch{config: sd, changed: map[string]bool{}, informer: cache.NewSharedIndexInformer(
		pods, &corev1.Pod{}, 0, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})}
	_, err = w.informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: w.markChanged, DeleteFunc: w.markChanged,
		UpdateFunc: func(before, after any) {
			if !reflect.DeepEqual(before.(*cachedPod).group, after.(*cachedPod).group) {
				w.markChanged(after)
			}
		},
	})
	countFailure := func(ctx context.Context, r *cache.Reflector, err error) {
		d.watchFailures.Inc()
		cache.DefaultWatchErrorHandler(ctx, r, err)
	}
	err = cmp.Or(err, w.informer.SetTransform(reducePod), w.informer.SetWatchErrorHandlerWithContext(countFailure))
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(d.ctx)
	w.stop, d.watches = stop, append(d.watches, w)
	go w.informer.RunWithContext(ctx)
	return w, nil
}

func (w *podWatch) markChanged(pod any) {
	if name, err := cache.DeletionHandlingObjectToName(pod); err == nil {
		w.lock.Lock()
		defer w.lock.Unlock()
		w.changed[name.Namespace] = true
	}
}

// takeChanged returns the namespaces whose pods have changed since the last call.
func (w *podWatch) takeChanged() map[string]bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	changed := w.changed
	w.changed = map[string]bool{}
	return changed
}

// groups returns the complete result for a namespace. The informer must have synced.
func (w *podWatch) groups(namespace string) []*targetgroup.Group {
	groups := syncMarker()
	pods, _ := w.informer.GetIndexer().ByIndex(cache.NamespaceIndex, namespace) // The index exists.
	for _, pod := range pods {
		if g := pod.(*cachedPod).group; g != nil {
			groups = append(groups, g)
		}
	}
	return groups
}

// cachedPod is what the informer keeps of a pod.
type cachedPod struct {
	metav1.ObjectMeta
	group *targetgroup.Group // nil if the pod has no address
}

// reducePod is the informer's transform. Like Prometheus, it makes a target of each port or portless container.
func reducePod(object any) (any, error) {
	pod, ok := object.(*corev1.Pod)
	if !ok {
		return object, nil
	}
	cached := &cachedPod{}
	cached.Namespace, cached.Name, cached.ResourceVersion = pod.Namespace, pod.Name, pod.ResourceVersion
	if pod.Status.PodIP == "" {
		return cached, nil
	}
	g := &targetgroup.Group{Source: pod.Name, Labels: model.LabelSet{
		namespaceLabel: model.LabelValue(pod.Namespace),
		podLabel:       model.LabelValue(pod.Name),
		phaseLabel:     model.LabelValue(pod.Status.Phase),
		componentLabel: model.LabelValue(pod.Labels[v1alpha1.ComponentLabel]),
		appLabel:       model.LabelValue(pod.Labels["app.kubernetes.io/name"]),
	}}
	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		if len(c.Ports) == 0 {
			g.Targets = append(g.Targets, model.LabelSet{model.AddressLabel: model.LabelValue(pod.Status.PodIP)})
		}
		for _, port := range c.Ports {
			address := net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(int(port.ContainerPort)))
			g.Targets = append(g.Targets, model.LabelSet{
				model.AddressLabel: model.LabelValue(address), portLabel: model.LabelValue(port.Name),
			})
		}
	}
	cached.group = g
	return cached, nil
}
