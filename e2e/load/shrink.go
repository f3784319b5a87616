package load

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/actuator"
)

// shrunk holds the requests and limits that an idle tenant of preset S has after weeks of scale-downs.
var shrunk = map[string]struct{ cpu, memory, limit string }{
	"etcd":                    {"10m", "32Mi", "512Mi"},
	"kube-apiserver":          {"40m", "210Mi", "1Gi"},
	"kube-controller-manager": {"10m", "56Mi", "512Mi"},
	"kube-scheduler":          {"10m", "32Mi", "256Mi"},
}

// Shrink applies the sizes in shrunk to a tenant, as the cluster-scaler would. meta is the meta cluster's config.
func Shrink(ctx context.Context, meta *rest.Config, tenant client.ObjectKey) error {
	c, err := client.New(meta, client.Options{})
	if err != nil {
		return err
	}
	writer := actuator.Tenant{Client: c, Live: c}
	for component, size := range shrunk {
		change := actuator.Change{Resources: &v1alpha1.Resources{
			Requests: v1alpha1.Amounts{CPU: new(resource.MustParse(size.cpu)), Memory: new(resource.MustParse(size.memory))},
			Limits:   v1alpha1.Amounts{Memory: new(resource.MustParse(size.limit))},
		}}
		if _, err := writer.Apply(ctx, writer.Read(ctx, tenant), component, change); err != nil {
			return fmt.Errorf("shrinking %s of tenant %s: %w", component, tenant, err)
		}
	}
	return nil
}
