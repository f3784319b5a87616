package tenant

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// podSummary holds the columns that metapilot status shows for a control-plane pod.
type podSummary struct {
	name, node      string
	ready           bool
	restarts        int32
	requests, usage resources
	memoryLimit     resource.Quantity
	created         time.Time
}

// formatMemoryLimit shows a dash for a pod without a limit.
func (p *podSummary) formatMemoryLimit() string {
	if p.memoryLimit.IsZero() {
		return "-"
	}
	return p.memoryLimit.String()
}

// resources is a sum of CPU and memory. Its zero value is unknown, which is not the same as zero.
type resources struct {
	millicores, bytes int64
	known             bool
}

func resourcesOf(list corev1.ResourceList) resources {
	return resources{list.Cpu().MilliValue(), list.Memory().Value(), true}
}

func (r *resources) add(other resources) {
	*r = resources{r.millicores + other.millicores, r.bytes + other.bytes, r.known || other.known}
}

func (r *resources) String() string {
	if !r.known {
		return "-"
	}
	return fmt.Sprintf("%dm %dMi", r.millicores, r.bytes>>20)
}

// formatRequests is like String, but shows a dash for a resource that is not requested.
func (r *resources) formatRequests() string {
	switch {
	case r.millicores == 0 && r.bytes == 0:
		return "-"
	case r.millicores == 0:
		return fmt.Sprintf("- %dMi", r.bytes>>20)
	case r.bytes == 0:
		return fmt.Sprintf("%dm -", r.millicores)
	}
	return r.String()
}

// readPods returns a tenant's pods, ordered by component.
func readPods(ctx context.Context, c client.Client, tc *v1alpha1.TenantCluster) (pods []podSummary, err error) {
	if tc.Status.Namespace == "" {
		return nil, nil
	}
	list, err := tenanttrust.Pods(ctx, c, tc, client.HasLabels{v1alpha1.TenantLabel})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of tenant %s: %w", tc.Name, err)
	}
	usage := readUsage(ctx, c, tc.Status.Namespace)
	for _, selector := range componentSelectors(tc) {
		for i := range list.Items {
			if p := &list.Items[i]; selector.AsSelectorPreValidated().Matches(labels.Set(p.Labels)) {
				pods = append(pods, summarizePod(p, usage[p.Name]))
			}
		}
	}
	members, err := readTargetPods(ctx, c, tc)
	return append(pods, members...), err
}

// componentSelectors returns the labels of each component's pods, in the order in which they are shown.
func componentSelectors(tc *v1alpha1.TenantCluster) (all []labels.Set) {
	var gateways []labels.Set
	for _, name := range plan.ComponentsOf(tc) {
		all = append(all, labels.Set{v1alpha1.ComponentLabel: name})
		if dedicated, isEtcd := v1alpha1.EtcdComponent(name); isEtcd {
			gateways = append(gateways, auxiliary.EtcdGateway(dedicated).Selector(tc.Name))
		}
	}
	for _, spec := range tc.Spec.ExtraComponents {
		all = append(all, labels.Set{v1alpha1.ComponentLabel: auxiliary.Extra(spec).Name})
	}
	return append(all, gateways...)
}

// readTargetPods returns the members of the EtcdClusters to which the tenant's data was migrated. They run in the
// TenantCluster's namespace, where the user may not be allowed to list pods.
func readTargetPods(ctx context.Context, c client.Client, tc *v1alpha1.TenantCluster) (pods []podSummary, _ error) {
	for _, target := range tc.MigrationTargets() {
		var list corev1.PodList
		members := client.MatchingLabels{v1alpha1.EtcdClusterLabel: target, "app.kubernetes.io/name": "etcd"}
		if err := c.List(ctx, &list, client.InNamespace(tc.Namespace), members); err != nil && !apierrors.IsForbidden(err) {
			return nil, fmt.Errorf("listing the pods of EtcdCluster %s: %w", target, err)
		}
		usage := readUsage(ctx, c, tc.Namespace)
		for i := range list.Items {
			member := summarizePod(&list.Items[i], usage[list.Items[i].Name])
			member.name = tc.Namespace + "/" + member.name
			pods = append(pods, member)
		}
	}
	return pods, nil
}

func summarizePod(p *corev1.Pod, usage resources) podSummary {
	summary := podSummary{name: p.Name, node: p.Spec.NodeName, usage: usage, created: p.CreationTimestamp.Time}
	for _, container := range p.Spec.Containers {
		summary.requests.add(resourcesOf(container.Resources.Requests))
		summary.memoryLimit.Add(*container.Resources.Limits.Memory())
	}
	for _, cond := range p.Status.Conditions {
		summary.ready = summary.ready || cond.Type == corev1.PodReady && cond.Status == corev1.ConditionTrue
	}
	for _, s := range p.Status.ContainerStatuses {
		summary.restarts += s.RestartCount
	}
	return summary
}

// readUsage returns usage by pod name. Without the metrics API it is unknown, which is not an error.
func readUsage(ctx context.Context, c client.Client, namespace string) map[string]resources {
	var metrics metricsv1beta1.PodMetricsList
	if err := c.List(ctx, &metrics, client.InNamespace(namespace)); err != nil {
		return nil
	}
	usage := map[string]resources{}
	for _, m := range metrics.Items {
		var sum resources
		for _, container := range m.Containers {
			sum.add(resourcesOf(container.Usage))
		}
		usage[m.Name] = sum
	}
	return usage
}
