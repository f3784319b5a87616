package demo

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// enableGateway waits until the only API server pod has a gateway.
func (d *demonstration) enableGateway(ctx context.Context) (string, error) {
	_, err := d.kubectl(ctx, "--namespace", fleet, "patch", "tenantcluster", tenant, "--type=merge", "-p", `{"spec":{"apiGateway":{}}}`)
	if err != nil {
		return "", err
	}
	return "", cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		out, err := d.kubectl(ctx, "--namespace", fleet, "get", "tenantcluster", tenant, "-o",
			`jsonpath={.status.apiGateway.updatedGateways} {.status.conditions[?(@.type=="RollingOut")].status}`)
		updated, rolling, _ := strings.Cut(out, " ")
		return updated != "" && updated != "0" && rolling != "True", fmt.Sprint(out, err)
	})
}

func isMeasuredRule(r v1alpha1.ScalingRecord) bool {
	return r.Status.Effect != nil && r.Status.Effect.After != nil
}

// protect repeats the storm until the cluster-scaler has limited its client, and has measured the effect.
func (d *demonstration) protect(ctx context.Context) (effect string, err error) {
	if before, err := d.records(ctx); err != nil || slices.ContainsFunc(before, isMeasuredRule) {
		return "skipped: already done for this tenant", err
	}
	config, err := clientcmd.BuildConfigFromFlags("", d.kubeconfig)
	if err != nil {
		return "", err
	}
	if err := load.Fill(ctx, config, load.Etcd, objects, size); err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	config.UserAgent = "careless-dashboard/1.0"
	if _, err := load.Storm(ctx, config, load.EtcdScan, clients); err != nil {
		return "", err
	}
	if err := cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		all, err := d.records(ctx)
		at := slices.IndexFunc(all, isMeasuredRule)
		if at >= 0 {
			effect = all[at].Status.Message
		}
		return at >= 0, fmt.Sprintf("no rule with a measured effect among %d decisions; %v", len(all), err)
	}); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, d.metapilot, "--kubeconfig", d.c.Kubeconfig(), "-n", fleet, "top", "clients", tenant, "--limit=3").
		CombinedOutput()
	d.r.Say("\n$ metapilot -n %s top clients %s\n%s", fleet, tenant, out)
	return effect, err
}
