// Package scaling implements the commands that explain, override and simulate autoscaling.
package scaling

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/explain"
)

// ExplainCommand returns metapilot explain.
func ExplainCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain TENANT",
		Short: "Show what needs attention for a tenant, and why each component has its size",
		Long: `Show what needs attention for a tenant, and why each component has its size.

The first line is the most urgent of: a stall or failure, a blocked scale-up, a change in progress,
a degradation, an override or pause, and a blocked scale-down. A blocked change is shown with its
guard and a remedy. Details for each component follow.

For plain workloads, use the name of their ClusterScaler as TENANT.`,
		Example: `  metapilot explain demo -n fleet`,
		Args:    cli.ExactArgs("TENANT"),
	}
	cmd.AddCommand(explainProfileCommand(o), explainPolicyCommand(o))
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		e, err := readExplanation(cmd.Context(), c, key.Namespace, key.Name, o.SystemNamespace)
		if err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: newExplanationData(e), Text: e.Write}, nil
	})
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

func newExplanationData(e *explain.Explanation) explanationData {
	h := e.Headline()
	d := explanationData{
		Summary: h.Summary, Reason: h.Reason, Change: h.Change, Remedy: h.Remedy, Warnings: e.Warnings,
		Records: cli.NewList(e.Records).Items,
	}
	if e.Scaler != nil {
		d.Scaler = cli.WithKind(e.Scaler)
	}
	if e.Tenant != nil {
		d.Tenant = cli.WithKind(e.Tenant)
	}
	return d
}

func readExplanation(ctx context.Context, c client.Client, namespace, name, systemNamespace string) (*explain.Explanation, error) {
	cs, err := cli.FindScaler(ctx, c, namespace, name)
	if errors.Is(err, cli.ErrNoScaler) {
		tc := &v1alpha1.TenantCluster{}
		if c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, tc) == nil {
			return &explain.Explanation{Tenant: tc, Now: time.Now()}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	e := &explain.Explanation{Scaler: cs, Now: time.Now()}
	if e.Records, err = cli.ListRecords(ctx, c, namespace, cs.Name); err != nil {
		return nil, err
	}
	if tenant := scaler.TenantOf(cs); tenant != "" {
		e.Tenant = &v1alpha1.TenantCluster{}
		if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: tenant}, e.Tenant); err != nil {
			e.Tenant, e.Warnings = nil, append(e.Warnings, "cannot read the TenantCluster: "+err.Error())
		}
	}
	e.Pods, err = readWorkloadPods(ctx, c, cs)
	if err != nil {
		e.Warnings = append(e.Warnings, "cannot check the pods: "+err.Error())
	}
	if e.Downtime, err = shardlease.ScalerDowntime(ctx, c, systemNamespace, shardlease.ShardOf(e.Tenant)); err != nil {
		e.Warnings = append(e.Warnings, "cannot check whether the cluster-scaler is running: "+err.Error())
	}
	return e, nil
}
