package target

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/internal/vpa"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Resolver finds the targets of ClusterScalers. It is safe for concurrent use.
type Resolver struct {
	cache             client.Reader
	index             Index
	clock             clock.PassiveClock
	calendar          *calendar.Calendar
	writes            *Writes
	policiesInstalled bool
	vpas              *vpa.Watcher
}

// NewResolver returns a Resolver. It reads ScalingPolicies only if their CRD is installed.
func NewResolver(
	cache client.Reader, index Index, writes *Writes, vpas *vpa.Watcher, clock clock.PassiveClock, policiesInstalled bool,
) *Resolver {
	return &Resolver{
		cache: cache, index: index, writes: writes, clock: clock, calendar: calendar.New(),
		policiesInstalled: policiesInstalled, vpas: vpas,
	}
}

// Resolve returns the target of a ClusterScaler. A user's mistake is not an error; it is reported in Target.Fault.
func (r *Resolver) Resolve(ctx context.Context, cs *v1alpha1.ClusterScaler) (*Target, error) {
	now := r.clock.Now()
	t, err := r.find(ctx, cs, now)
	if err != nil {
		return nil, err
	}
	policies, err := r.listPolicies(ctx, cs.Namespace)
	if err != nil {
		return nil, fmt.Errorf("listing ScalingPolicies: %w", err)
	}
	if fault := orphanFault(cs, policies); fault.Reason != "" {
		t = &Target{Fault: fault}
	}
	t.Layers = policy.For(plan.Defaults(), cs, policies)
	t.Maintenance, t.MaintenanceError = r.calendar.Maintenance(t.Layers, now)
	t.Freeze = r.calendar.Freeze(t.Layers, now)
	return t, nil
}

func (r *Resolver) find(ctx context.Context, cs *v1alpha1.ClusterScaler, now time.Time) (*Target, error) {
	for _, other := range r.index.WithSameTarget(cs) {
		if other.DeletionTimestamp.IsZero() && Older(other, cs) { // both would react to the same OOM kill
			message := fmt.Sprintf("ClusterScaler %s already manages %s; delete one of the two ClusterScalers or "+
				"remove the target from one",
				other.Name, sharedTarget(cs, other))
			return &Target{Fault: Fault{ReasonTargetTaken, message}}, nil
		}
	}
	if len(cs.Spec.Workloads) > 0 {
		return r.findWorkloads(ctx, cs, now)
	}
	return r.findTenant(ctx, cs, now)
}

// orphanFault returns a fault for a discovered ClusterScaler that its policy no longer selects. It must stop scaling,
// because it may have lost a mode such as DryRun together with the policy.
func orphanFault(cs *v1alpha1.ClusterScaler, policies []v1alpha1.ScalingPolicy) Fault {
	creator := cs.Annotations[v1alpha1.DiscoveredByAnnotation]
	applies := func(p v1alpha1.ScalingPolicy) bool {
		return p.Namespace+"/"+p.Name == creator && policy.Selects(&p, cs)
	}
	if creator == "" || slices.ContainsFunc(policies, applies) {
		return Fault{}
	}
	return Fault{ReasonPolicyNotFound, "ScalingPolicy " + creator + " created this ClusterScaler but no longer selects it; " +
		"restore the policy or delete the ClusterScaler"}
}

// listPolicies returns the ScalingPolicies of Metapilot's own namespace and of the given one.
func (r *Resolver) listPolicies(ctx context.Context, namespace string) ([]v1alpha1.ScalingPolicy, error) {
	if !r.policiesInstalled {
		return nil, nil
	}
	var policies []v1alpha1.ScalingPolicy
	for _, namespace := range slices.Compact([]string{v1alpha1.SystemNamespace, namespace}) {
		var list v1alpha1.ScalingPolicyList
		if err := r.cache.List(ctx, &list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, err
		}
		policies = append(policies, list.Items...)
	}
	return policies, nil
}

// unknownComponent reports the first component in the spec that the target lacks. It ignores expired overrides.
func unknownComponent(cs *v1alpha1.ClusterScaler, known []string, now time.Time) Fault {
	fault := func(field, name string) Fault {
		return Fault{ReasonUnknownComponent, fmt.Sprintf("%s refers to unknown component %q; use one of: %s",
			field, name, strings.Join(known, ", "))}
	}
	for _, c := range cs.Spec.Components {
		if !slices.Contains(known, c.Name) {
			return fault("spec.components", c.Name)
		}
	}
	for _, o := range cs.Spec.Overrides {
		if o.Active(now) && !slices.Contains(known, o.Name) {
			f := fault("spec.overrides", o.Name) // It may have existed, such as the etcd of a split that was rolled back.
			f.Message += "; or remove the entry with metapilot override --clear"
			return f
		}
	}
	return Fault{}
}
