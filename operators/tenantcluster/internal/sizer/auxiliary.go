package sizer

import (
	"context"
	"errors"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// AgentIndex names a cache index of backup agents' Deployments by tenant. A fleet namespace has thousands of them.
// If it is empty, they are selected by label.
type AgentIndex string

// NewAgentIndex adds the index for one controller.
func NewAgentIndex(m ctrl.Manager, controller string) (AgentIndex, error) {
	name := controller + "/backup-agents"
	return AgentIndex(name), m.GetFieldIndexer().IndexField(context.Background(), &appsv1.Deployment{}, name,
		func(o client.Object) []string {
			if auxiliary.BackupOf(o.GetLabels()) == "" {
				return nil
			}
			return []string{o.GetLabels()[v1alpha1.TenantLabel]}
		})
}

func (i AgentIndex) of(tenant string) client.ListOption {
	if i == "" {
		return client.MatchingLabels{v1alpha1.TenantLabel: tenant}
	}
	return client.MatchingFields{string(i): tenant}
}

// auxiliaryComponents returns the sidecars and extra components that the tenant's spec asks for, and its etcd gateways
// and backup agents that have a Deployment.
func auxiliaryComponents(
	ctx context.Context, c client.Reader, index AgentIndex, tc *v1alpha1.TenantCluster,
) (all []*sizedComponent, err error) {
	add := func(component auxiliary.Component, replicas int32, memoryLimit *resource.Quantity) {
		initial := component.InitialSize(memoryLimit)
		all = append(all, &sizedComponent{
			name: component.Name, container: component.Container, replicas: int(replicas),
			preset: sizeOf(initial), desired: sizeOf(component.Size(tc, initial)), selector: component.Selector(tc.Name),
			workload:  client.ObjectKey{Namespace: component.Namespace(tc.Namespace, plan.Namespace(tc)), Name: component.Deployment},
			auxiliary: true, backupAgent: component.Backup != "", sizedByTemplate: !component.SizedByAdmission(),
		})
	}
	if gateway := tc.Spec.APIGateway; gateway != nil {
		add(auxiliary.Sidecar(auxiliary.APIGateway), tc.APIServers(), gateway.MemoryLimit)
	}
	if plan.HasTunnel(tc) {
		add(auxiliary.Sidecar(auxiliary.TunnelServer), tc.APIServers(), nil)
	}
	for _, spec := range tc.Spec.ExtraComponents {
		component := auxiliary.Extra(spec)
		add(component, plan.PodCount(tc, component.Deployment), spec.MemoryLimit)
	}
	var own, agents appsv1.DeploymentList
	err = errors.Join(c.List(ctx, &own, client.InNamespace(plan.Namespace(tc)), client.UnsafeDisableDeepCopy),
		c.List(ctx, &agents, client.InNamespace(tc.Namespace), index.of(tc.Name), client.UnsafeDisableDeepCopy))
	if err != nil {
		return nil, err
	}
	deployments := slices.Concat(own.Items, agents.Items)
	slices.SortFunc(deployments, func(a, b appsv1.Deployment) int { return strings.Compare(a.Name, b.Name) })
	for i := range deployments {
		d := &deployments[i]
		component, found := auxiliary.Parse(d.Name)
		if !found || component.SizedByAdmission() || d.Namespace != component.Namespace(tc.Namespace, plan.Namespace(tc)) {
			continue
		}
		memoryLimit, err := configuredMemoryLimit(ctx, c, tc, component)
		if apierrors.IsNotFound(err) { // The garbage collector is about to delete the Deployment.
			continue
		} else if err != nil {
			return nil, err
		}
		add(component, *d.Spec.Replicas, memoryLimit)
	}
	return all, nil
}

// configuredMemoryLimit returns the user's setting for a backup agent or an etcd gateway, or nil.
func configuredMemoryLimit(
	ctx context.Context, c client.Reader, tc *v1alpha1.TenantCluster, component auxiliary.Component,
) (*resource.Quantity, error) {
	if component.Backup != "" {
		var backup v1alpha1.EtcdBackup
		err := c.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: component.Backup}, &backup)
		return backup.Spec.MemoryLimit, err
	}
	var cluster v1alpha1.EtcdCluster
	err := c.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: component.EtcdClusterName(tc.Name)}, &cluster)
	if err != nil || cluster.Spec.Gateway == nil {
		return nil, client.IgnoreNotFound(err)
	}
	return cluster.Spec.Gateway.MemoryLimit, nil
}

func sizeOf(r corev1.ResourceRequirements) plan.Size {
	return plan.Size{
		Requests: plan.Amounts{CPU: *r.Requests.Cpu(), Memory: *r.Requests.Memory()},
		Limits:   plan.Amounts{CPU: *r.Limits.Cpu(), Memory: *r.Limits.Memory()},
	}
}
