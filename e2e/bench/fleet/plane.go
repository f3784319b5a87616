package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// user is the cluster-scaler's ServiceAccount.
const user = "system:serviceaccount:metapilot-system:cluster-scaler"

// metaCluster is the real etcd and kube-apiserver against which the cluster-scaler runs.
type metaCluster struct {
	*controlplane.Plane
	audit string // path of the audit log
}

// auditPolicy logs only the scaler's requests.
const auditPolicy = `{"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"], "rules": [
{"level": "Metadata", "users": ["` + user + `"]}, {"level": "None"}]}`

func (p *metaCluster) start() error {
	p.audit = p.Path("audit.log")
	p.Env.ControlPlane.Etcd.Configure().Set("quota-backend-bytes", "8589934592").Set("unsafe-no-fsync", "true")
	p.Env.ControlPlane.GetAPIServer().Configure().
		Set("audit-policy-file", p.Path("audit-policy.json")).Set("audit-log-path", p.audit).
		Set("watch-cache", "false"). // It would take over 16 GiB for 10,000 tenants, and only one client watches.
		Set("service-account-lookup", "false").Append("disable-admission-plugins", "PodSecurity")
	// The API server inherits GOGC. By default, garbage collection is 40% of its work during the first lists.
	return errors.Join(p.Write("audit-policy.json", auditPolicy), os.Setenv("GOGC", "400"), p.Start())
}

// install creates the scaler's RBAC from the chart.
func (p *metaCluster) install(ctx context.Context) error {
	if err := p.CreateManifests(ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: metapilot-system}"); err != nil {
		return err
	}
	off := map[string]any{"enabled": false}
	manifests, err := charts.Render(charts.Metapilot, "metapilot-system", component.DefaultVersion, map[string]any{
		"masterOperator": off, "workloadRecommender": off, "clusterScaler": map[string]any{"image": "none"},
	})
	if err != nil {
		return err
	}
	for document := range strings.SplitSeq(manifests, "---\n") {
		if strings.Contains(document, "apiVersion: rbac.authorization.k8s.io/v1\n") {
			if err := p.CreateManifests(ctx, document); err != nil {
				return fmt.Errorf("creating the scaler's RBAC: %w", err)
			}
		}
	}
	return nil
}
