package demo

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// stormUserAgent is the user agent, without its version, of the client that overloads the tenant with lists.
const stormUserAgent = "careless-dashboard/"

// refill creates the first storm's Events again if they have expired, which they do after an hour.
func (d *demonstration) refill(ctx context.Context) error {
	if d.inTenant(ctx, "--namespace=default", "get", "event", fmt.Sprint("load-", objects-1)).Run() == nil {
		return nil
	}
	config, err := clientcmd.BuildConfigFromFlags("", d.kubeconfig)
	if err != nil {
		return err
	}
	return load.Fill(ctx, config, load.Etcd, objects, size)
}

// enableGateway turns on the tenant's API gateway, and waits for the rollout.
func (d *demonstration) enableGateway(ctx context.Context) (string, error) {
	if all, err := d.records(ctx); err != nil || slices.ContainsFunc(all, isVerifiedRule) {
		return "skipped: already done for this tenant", err
	}
	if err := d.refill(ctx); err != nil { // Do this first, or the gateway would see it as a write storm.
		return "", err
	}
	_, err := d.c.RunKubectl(ctx, "--namespace", fleet, "patch", "tenantcluster", tenant, "--type=merge", "-p", `{"spec":{"apiGateway":{}}}`)
	if err != nil {
		return "", err
	}
	return "", cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		out, err := d.c.RunKubectl(ctx, "--namespace", fleet, "get", "tenantcluster", tenant, "-o",
			`jsonpath={.status.apiGateway.updatedGateways} {.status.conditions[?(@.type=="RollingOut")].status}`)
		updated, rolling, _ := strings.Cut(out, " ")
		return updated != "" && updated != "0" && rolling != "True", fmt.Sprint(out, err)
	})
}

func limitsStormClient(rule *v1alpha1.APIGatewayRule) bool {
	return rule != nil && len(rule.Verbs) == 0 && slices.Equal(rule.UserAgents, []string{stormUserAgent})
}

func isVerifiedRule(r v1alpha1.ScalingRecord) bool {
	return limitsStormClient(r.Spec.Rule) && r.Status.Phase == v1alpha1.PhaseVerified
}

// ruleEffect returns the effect of the rule against the storm, or "" until that is measured. It fails if a rule
// in force limits another client, or did not lower the load.
func ruleEffect(records []v1alpha1.ScalingRecord) (effect string, err error) {
	for _, r := range records {
		switch {
		case r.Spec.Rule == nil || r.Spec.DryRun || r.Spec.Rule.ExpiresAt.Time.Before(time.Now()):
		case !limitsStormClient(r.Spec.Rule):
			return "", fmt.Errorf("the wrong client was limited: %s", r.Spec.Reason)
		case r.Status.Phase == v1alpha1.PhaseDegraded:
			return "", fmt.Errorf("rule %s was not verified: %s", r.Spec.Rule.Name, r.Status.Message)
		case isVerifiedRule(r):
			effect = r.Status.Message
		}
	}
	return effect, nil
}

// protect repeats the storm until the cluster-scaler has limited its client, and has measured the effect.
func (d *demonstration) protect(ctx context.Context) (effect string, err error) {
	if before, err := d.records(ctx); err != nil || slices.ContainsFunc(before, isVerifiedRule) {
		return "skipped: already done for this tenant", err
	}
	config, err := clientcmd.BuildConfigFromFlags("", d.kubeconfig)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	config.UserAgent = stormUserAgent + "1.0"
	if _, err := load.Storm(ctx, config, load.EtcdScan, clients); err != nil {
		return "", err
	}
	var failure error
	if err := cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		all, err := d.records(ctx)
		effect, failure = ruleEffect(all)
		return effect != "" || failure != nil, fmt.Sprintf("no rule with a measured effect among %d decisions; %v", len(all), err)
	}); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, d.metapilot, "--kubeconfig", d.c.Kubeconfig(), "-n", fleet, "top", "clients", tenant, "--limit=3").
		CombinedOutput()
	d.r.Say("\n$ metapilot -n %s top clients %s\n%s", fleet, tenant, out)
	return effect, cmp.Or(failure, err)
}
