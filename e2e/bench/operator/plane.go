package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const systemNamespace = v1alpha1.SystemNamespace

// plane is the meta cluster's etcd and kube-apiserver.
type plane struct{ *controlplane.Plane }

func startPlane(dataDir string) (*plane, error) {
	p, err := controlplane.New()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dataDir, 0o700); err != nil {
		return nil, err
	}
	p.Env.ControlPlane.Etcd.DataDir = dataDir
	p.Env.ControlPlane.Etcd.Configure().Set("quota-backend-bytes", "8589934592").Set("unsafe-no-fsync", "true")
	// No node lifecycle controller runs that would remove the taint of a new node.
	p.Env.ControlPlane.GetAPIServer().Configure().Append("disable-admission-plugins", "TaintNodesByCondition").
		// The defaults suit a larger machine, and would let requests compete for the CPU instead of waiting by priority.
		Set("max-requests-inflight", "80").Set("max-mutating-requests-inflight", "40").
		Set("service-cluster-ip-range", "10.96.0.0/12").
		Set("advertise-address", "127.0.0.1").Set("endpoint-reconciler-type", "none") // There is no other address.
	// Both inherit these, and trade memory for CPU. The measured programs get an environment of their own.
	if err := errors.Join(os.Setenv("GOGC", "200"), os.Setenv("GOMEMLIMIT", "12GiB")); err != nil {
		return nil, err
	}
	if err := p.Start(); err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return &plane{p}, nil
}

// install creates the chart's RBAC, priority classes and admission policies.
func (p *plane) install(ctx context.Context) error {
	for _, name := range []string{systemNamespace, fleetNamespace} {
		if err := p.createAll(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+"}}"); err != nil {
			return err
		}
	}
	image := map[string]any{"image": "none"}
	manifests, err := charts.Render(charts.Metapilot, systemNamespace, component.DefaultVersion,
		map[string]any{
			"masterOperator": image, "clusterScaler": image, "workloadRecommender": image,
			"apiPriority": map[string]any{"enabled": true}, // as in the chart's sizes for large fleets
		})
	if err != nil {
		return err
	}
	return p.createAll(ctx, manifests, "Deployment", "Service", "NetworkPolicy", "PodDisruptionBudget")
}

func (p *plane) createAll(ctx context.Context, manifests string, skippedKinds ...string) error {
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
			return err
		}
		if o.GetKind() == "" || slices.Contains(skippedKinds, o.GetKind()) {
			continue
		}
		err := p.Create(ctx, o)
		if apierrors.IsAlreadyExists(err) { // It comes from a snapshot, and the chart may have changed since.
			err = p.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), client.FieldOwner("bench"), client.ForceOwnership)
		}
		if err != nil {
			return fmt.Errorf("creating %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return nil
}

// sizeSeries describe the meta cluster's contents. After a restore, they would make every tenant look that large.
var sizeSeries = regexp.MustCompile(`(?m)^(apiserver_(storage|resource)_(objects|size)|etcd_mvcc_db_total_size).*\n`)

// scrape returns the metrics of kube-apiserver and etcd.
func (p *plane) scrape(ctx context.Context) (apiServer, etcd []byte, err error) {
	apiServer, etcd, err = p.Scrape(ctx)
	return sizeSeries.ReplaceAll(apiServer, nil), sizeSeries.ReplaceAll(etcd, nil), err
}
