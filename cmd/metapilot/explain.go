package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
)

func explainCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain TENANT",
		Short: "Show what needs attention for a tenant, and why each component has its size",
		Long: `Show what needs attention for a tenant, and why each component has its size.

The first line is the most urgent of: a stall or failure, a blocked scale-up, a change in progress,
a degradation, an override or pause, and a blocked scale-down. A blocked change is shown with its
guard and a remedy. Details for each component follow.

For plain workloads, use the name of their ClusterScaler as TENANT.`,
		Example: `  metapilot explain demo -n fleet`,
		Args:    exactArgs("TENANT"),
	}
	cmd.AddCommand(explainProfileCommand(o), explainPolicyCommand(o))
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		e, err := readExplanation(cmd.Context(), c, namespace, args[0], o.systemNamespace)
		if err != nil {
			return result{}, err
		}
		return result{data: e.data(), text: e.write}, nil
	})
}

// explanation holds the inputs of explain.
type explanation struct {
	scaler   *v1alpha1.ClusterScaler
	tenant   *v1alpha1.TenantCluster  // Nil for plain workloads, or if it cannot be read.
	records  []v1alpha1.ScalingRecord // Newest first.
	downtime time.Duration            // Of the cluster-scaler; zero if it is running.
	warnings []string                 // About optional inputs that could not be read.
	now      time.Time
}

// explanationData is the JSON form of an explanation.
type explanationData struct {
	Summary  string                   `json:"summary"`
	Reason   string                   `json:"reason,omitempty"`
	Change   string                   `json:"change,omitempty"`
	Remedy   string                   `json:"remedy,omitempty"`
	Warnings []string                 `json:"warnings,omitempty"`
	Scaler   *v1alpha1.ClusterScaler  `json:"clusterScaler"`
	Tenant   *v1alpha1.TenantCluster  `json:"tenantCluster,omitempty"`
	Records  []v1alpha1.ScalingRecord `json:"scalingRecords"`
}

func (e *explanation) data() explanationData {
	h := e.headline()
	d := explanationData{
		Summary: h.summary, Reason: h.reason, Change: h.change, Remedy: h.remedy, Warnings: e.warnings,
		Scaler: withKind(e.scaler), Records: newList(e.records).Items,
	}
	if e.tenant != nil {
		d.Tenant = withKind(e.tenant)
	}
	return d
}

func readExplanation(ctx context.Context, c client.Client, namespace, name, systemNamespace string) (*explanation, error) {
	cs, err := findScaler(ctx, c, namespace, name)
	if err != nil {
		return nil, err
	}
	e := &explanation{scaler: cs, now: time.Now()}
	if e.records, err = listRecords(ctx, c, namespace, cs.Name); err != nil {
		return nil, err
	}
	if e.downtime, err = scalerDowntime(ctx, c, systemNamespace); err != nil {
		e.warnings = append(e.warnings, "cannot check whether the cluster-scaler is running: "+err.Error())
	}
	if tenant := scaler.TenantOf(cs); tenant != "" {
		e.tenant = &v1alpha1.TenantCluster{}
		if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: tenant}, e.tenant); err != nil {
			e.tenant, e.warnings = nil, append(e.warnings, "cannot read the TenantCluster: "+err.Error())
		}
	}
	return e, nil
}

// findScaler returns the ClusterScaler of the named tenant, or else the named ClusterScaler of plain workloads.
func findScaler(ctx context.Context, c client.Client, namespace, name string) (found *v1alpha1.ClusterScaler, err error) {
	var list v1alpha1.ClusterScalerList
	err = eachPage(ctx, c, "ClusterScalers", namespace, &list, func() {
		for i := range list.Items {
			if cs := &list.Items[i]; targetName(cs) == name && (found == nil || takesPrecedence(cs, found)) {
				found = cs.DeepCopy()
			}
		}
	})
	if err == nil && found == nil {
		err = fmt.Errorf("no ClusterScaler in namespace %s manages %s; check the name and -n, "+
			"or enable autoscaling by creating a ClusterScaler with the tenant's name", namespace, name)
	}
	return found, err
}

// targetName is the name that users pass for a ClusterScaler: its tenant's, or its own if it manages plain workloads.
func targetName(cs *v1alpha1.ClusterScaler) string { return cmp.Or(scaler.TenantOf(cs), cs.Name) }

// takesPrecedence chooses between ClusterScalers with the same target name. That of a tenant wins, and then the older
// one, because only it acts.
func takesPrecedence(cs, other *v1alpha1.ClusterScaler) bool {
	if a, b := scaler.TenantOf(cs) != "", scaler.TenantOf(other) != ""; a != b {
		return a
	}
	return scaler.Older(cs, other)
}

// scalerDowntime returns the time since the cluster-scaler renewed its Lease, or zero if it did so recently.
func scalerDowntime(ctx context.Context, c client.Client, namespace string) (time.Duration, error) {
	var lease coordinationv1.Lease
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: actuator.Owner}, &lease); err != nil {
		return 0, err
	}
	if lease.Spec.RenewTime == nil || lease.Spec.LeaseDurationSeconds == nil {
		return 0, nil
	}
	age := time.Since(lease.Spec.RenewTime.Time)
	if age < 2*time.Duration(*lease.Spec.LeaseDurationSeconds)*time.Second {
		return 0, nil
	}
	return age, nil
}
