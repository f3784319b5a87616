// Package upgradecheck runs the preflight checks of an upgrade that need the tenant's API. It only reads, and connects
// to nothing but the tenant's API servers.
package upgradecheck

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/operators/internal/versions"
)

// namesInMessage keeps messages short in a large tenant.
const namesInMessage = 5

// Run returns the failed checks for an upgrade between two Kubernetes versions. There is one client for each API
// server, because each counts only the requests that it has served. A check that cannot be run fails.
func Run(ctx context.Context, servers []kubernetes.Interface, from, to string) (findings []v1alpha1.UpgradeBlocker) {
	report := func(name v1alpha1.UpgradeCheck, problems []string, err error, remedy string) {
		slices.Sort(problems)
		problems = slices.Compact(problems)
		switch {
		case len(problems) > 0:
			findings = append(findings, v1alpha1.UpgradeBlocker{Name: name, Message: units.Abridge(problems, namesInMessage, ", ") + "; " + remedy})
		case err != nil:
			findings = append(findings, cannotCheck(name, err))
		}
	}
	scraped, metricsErr := scrapeAll(ctx, servers)
	if target := versions.Minor(to); target != versions.Minor(from) {
		skewed, err := skewedNodes(ctx, servers[0], target)
		report(v1alpha1.CheckNodeSkew, skewed, err, fmt.Sprintf(
			"%s supports kubelets from 1.%d to 1.%d, so upgrade or remove these nodes", to, target-maxKubeletSkew, target))
		report(v1alpha1.CheckRemovedAPIs, scraped.removedBy(target), metricsErr,
			"migrate the clients, then skip this check: an API server remembers a request until it restarts")
	}
	unresponsive, err := unresponsiveWebhooks(ctx, servers[0], scraped, metricsErr)
	report(v1alpha1.CheckWebhooks, unresponsive, err, "repair or delete the webhook, or set its failurePolicy to Ignore")
	return findings
}

// NotRun returns the findings for a tenant that cannot be reached.
func NotRun(err error) []v1alpha1.UpgradeBlocker {
	return []v1alpha1.UpgradeBlocker{
		cannotCheck(v1alpha1.CheckNodeSkew, err), cannotCheck(v1alpha1.CheckRemovedAPIs, err),
		cannotCheck(v1alpha1.CheckWebhooks, err),
	}
}

func cannotCheck(name v1alpha1.UpgradeCheck, err error) v1alpha1.UpgradeBlocker {
	return v1alpha1.UpgradeBlocker{Name: name, Message: fmt.Sprintf("cannot check: %.300s", err)}
}
