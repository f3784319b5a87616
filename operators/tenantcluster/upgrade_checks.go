package tenantcluster

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/internal/upgradecheck"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// inspectionTimeout bounds how long the checks in a tenant delay its reconcile.
const inspectionTimeout = 10 * time.Second

// observeUpgradeChecks gathers what the preflight checks and the backup need, while they need it.
func (r *Reconciler) observeUpgradeChecks(ctx context.Context, obs *plan.Observed, pods []corev1.Pod) error {
	needs := plan.UpgradeNeeds(*obs, r.Config)
	if needs.Backups {
		var backups v1alpha1.EtcdBackupList
		if err := r.Client.List(ctx, &backups, client.InNamespace(obs.Tenant.Namespace), client.UnsafeDisableDeepCopy); err != nil {
			return fmt.Errorf("listing EtcdBackups: %w", err)
		}
		obs.Upgrade.Backups = plan.ActiveBackups(obs.Tenant, backups.Items)
	}
	for _, pod := range needs.CheckPods {
		if r.podRefusal(ctx, pod) != "" {
			obs.Upgrade.RefusedCheckPods = append(obs.Upgrade.RefusedCheckPods, pod.Name)
		}
	}
	if len(obs.Upgrade.RefusedCheckPods) > 0 {
		needs = plan.UpgradeNeeds(*obs, r.Config)
	}
	if !needs.Inspect {
		return nil
	}
	obs.Upgrade.Inspected, obs.Upgrade.Findings = true, r.inspect(ctx, obs.Tenant, pods, needs)
	if needs.SurgePod == nil {
		return nil
	}
	if refusal := r.podRefusal(ctx, needs.SurgePod); refusal != "" {
		obs.Upgrade.Findings = append(obs.Upgrade.Findings, plan.SurgePodFinding(refusal))
	}
	return nil
}

// podRefusal is why a dry run cannot create a pod; empty if it can. A webhook that is down refuses pods too.
func (r *Reconciler) podRefusal(ctx context.Context, pod *corev1.Pod) string {
	if err := r.Client.Create(ctx, pod.DeepCopy(), client.DryRunAll); err != nil && !apierrors.IsAlreadyExists(err) {
		return agentpod.Truncate(err.Error())
	}
	return ""
}

// inspect runs the checks in the tenant, with a connection to each ready API server.
func (r *Reconciler) inspect(
	ctx context.Context, tc *v1alpha1.TenantCluster, pods []corev1.Pod, needs plan.UpgradeRequirements,
) []v1alpha1.UpgradeBlocker {
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	servers, closeAll, err := r.connectAPIServers(ctx, tc, pods)
	defer closeAll()
	if err != nil {
		return upgradecheck.NotRun(err)
	}
	return upgradecheck.Run(ctx, servers, needs.From, needs.To)
}

// apiServerDialers reach one ready API server each. A single one is reached through the Service.
func apiServerDialers(pods []corev1.Pod) (dialers []tenantaccess.Dialer) {
	for i := range pods {
		p := &pods[i]
		if p.Labels[v1alpha1.ComponentLabel] != plan.APIServer || !p.DeletionTimestamp.IsZero() || !podOf(p, plan.APIServer).Ready {
			continue
		}
		if address := apiAddress(p); address != "" {
			dialers = append(dialers, func(ctx context.Context, network, _ string) (net.Conn, error) {
				return (&net.Dialer{}).DialContext(ctx, network, address)
			})
		}
	}
	if len(dialers) < 2 {
		return []tenantaccess.Dialer{nil}
	}
	return dialers
}

// apiAddress is where the Service sends a pod's clients.
func apiAddress(p *corev1.Pod) string {
	for _, containers := range [][]corev1.Container{p.Spec.Containers, p.Spec.InitContainers} {
		for _, c := range containers {
			for _, port := range c.Ports {
				if port.Name == "api" && p.Status.PodIP != "" {
					return net.JoinHostPort(p.Status.PodIP, strconv.Itoa(int(port.ContainerPort)))
				}
			}
		}
	}
	return ""
}
