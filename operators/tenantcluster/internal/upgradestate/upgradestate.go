// Package upgradestate observes what package upgrade decides on, and runs the checks that it asks for.
package upgradestate

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/internal/upgradecheck"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenantapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	policyplan "github.com/metapilot/metapilot/operators/upgradepolicy/plan"
)

// AddVersions adds the versions of the pods, and the check pods.
func AddVersions(state *plan.UpgradeState, pods []corev1.Pod) {
	for i := range pods {
		p := &pods[i]
		if component := p.Labels[plan.UpgradeCheckLabel]; component != "" {
			state.CheckPods = append(state.CheckPods, workload.ReadPod(p, component))
		}
		component, version := p.Labels[v1alpha1.ComponentLabel], p.Annotations[plan.VersionAnnotation]
		if pod := workload.ReadPod(p, component); component != "" && version != "" && !pod.Finished {
			state.Pods = append(state.Pods, plan.VersionedPod{
				Component: component, Version: version, Ready: pod.Ready, Terminating: pod.Terminating,
			})
		}
	}
}

// Verdict returns whether the UpgradePolicies admit the tenant's upgrade. An admission from the cache is confirmed by
// an uncached read, because a policy may have been created together with the change of the version.
func Verdict(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster) (policyplan.Verdict, error) {
	verdict, err := readVerdict(ctx, c, tc)
	if u := tc.Status.Upgrade; err == nil && u.Pending() && !u.InProgress() && len(verdict.WaitsFor) == 0 {
		return readVerdict(ctx, c.Direct, tc)
	}
	return verdict, err
}

func readVerdict(ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster) (policyplan.Verdict, error) {
	var policies v1alpha1.UpgradePolicyList
	if err := reader.List(ctx, &policies, client.InNamespace(tc.Namespace)); err != nil {
		return policyplan.Verdict{}, fmt.Errorf("listing UpgradePolicies: %w", err)
	}
	return policyplan.VerdictFor(tc, policies.Items), nil
}

// AdmittedTenants maps an UpgradePolicy to the tenants that it has let start.
func AdmittedTenants(_ context.Context, o client.Object) (requests []reconcile.Request) {
	for _, admitted := range o.(*v1alpha1.UpgradePolicy).Status.Admitted {
		requests = append(requests, watches.Request(o.GetNamespace(), admitted.Name))
	}
	return requests
}

// inspectionTimeout bounds how long the checks in a tenant delay its reconcile.
const inspectionTimeout = 10 * time.Second

// Checker gathers what the preflight checks and the backup of one tenant need.
type Checker struct {
	Client metacluster.Client
	Tenant *v1alpha1.TenantCluster
	Pods   []corev1.Pod
}

// Run adds to state what currentNeeds asks for. It calls currentNeeds again if admission rejects a check pod.
func (c Checker) Run(ctx context.Context, state *plan.UpgradeState, currentNeeds func() plan.UpgradeRequirements) (err error) {
	needs := currentNeeds()
	if needs.Backups {
		state.Backups, err = metacluster.ActiveBackups(ctx, c.Client, c.Tenant)
		if err != nil {
			return err
		}
	}
	if err := member.FitLimitRanges(ctx, c.Client.Direct, needs.CheckPods...); err != nil {
		return err
	}
	for _, pod := range needs.CheckPods {
		if c.podRefusal(ctx, pod) != "" {
			state.RefusedCheckPods = append(state.RefusedCheckPods, pod.Name)
		}
	}
	if len(state.RefusedCheckPods) > 0 {
		needs = currentNeeds()
	}
	if !needs.Inspect {
		return nil
	}
	state.Inspected, state.Findings = true, append(c.inspect(ctx, needs.From, needs.To), c.refusedPods(ctx, needs)...)
	return nil
}

// refusedPods tries the pods that the rollouts create before they replace any.
func (c Checker) refusedPods(ctx context.Context, needs plan.UpgradeRequirements) (findings []v1alpha1.UpgradeBlocker) {
	if etcd := needs.EtcdMember; etcd != nil {
		pod := etcdset.PreflightPod(tenant.Meta(c.Tenant, etcdnames.ForTenant("").PreflightPod(), ""), *etcd, nil)
		refusal, err := member.AdmitPreflight(ctx, c.Client, c.Client.Direct, pod, etcd.Containers[0].Resources)
		if err != nil {
			refusal = agentpod.Truncate(err.Error())
		}
		if refusal != "" {
			findings = append(findings, v1alpha1.UpgradeBlocker{
				Name:    v1alpha1.CheckSurgePod,
				Message: "admission rejects etcd's preflight pod: " + refusal + "; " + podstate.AdmissionRemedy(refusal),
			})
		}
	}
	if needs.SurgePod != nil {
		if refusal := c.podRefusal(ctx, needs.SurgePod); refusal != "" {
			findings = append(findings, plan.SurgePodFinding(refusal))
		}
	}
	return findings
}

// podRefusal is why a dry run cannot create a pod; empty if it can. A webhook that is down refuses pods too.
func (c Checker) podRefusal(ctx context.Context, pod *corev1.Pod) string {
	if err := c.Client.Create(ctx, pod.DeepCopy(), client.DryRunAll); err != nil && !apierrors.IsAlreadyExists(err) {
		return agentpod.Truncate(err.Error())
	}
	return ""
}

// inspect runs the checks in the tenant, with a connection to each ready API server.
func (c Checker) inspect(ctx context.Context, from, to string) (blockers []v1alpha1.UpgradeBlocker) {
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	err := tenantapi.WithAPIServers(ctx, c.Client, c.Tenant, c.Pods, func(servers []kubernetes.Interface) error {
		blockers = upgradecheck.Run(ctx, servers, from, to)
		return nil
	})
	if err != nil {
		return upgradecheck.NotRun(err)
	}
	return blockers
}

// Act creates the check pods, and requests snapshots from EtcdBackups in the given namespace.
func Act(ctx context.Context, c metacluster.Client, namespace string, steps plan.UpgradeSteps) (errs error) {
	if err := member.FitLimitRanges(ctx, c.Direct, steps.CheckPods...); err != nil {
		return err
	}
	for _, pod := range steps.CheckPods {
		if err := c.Create(ctx, pod, client.FieldOwner(metacluster.Owner)); client.IgnoreAlreadyExists(err) != nil {
			errs = errors.Join(errs, fmt.Errorf("creating pod %s: %w", client.ObjectKeyFromObject(pod), err))
		}
	}
	for _, name := range steps.RequestSnapshot {
		errs = errors.Join(errs, c.RequestSnapshot(ctx, namespace, name, steps.SnapshotRequest))
	}
	return errs
}
