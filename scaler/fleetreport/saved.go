package fleetreport

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Latest selects the newest report in place of a name.
const Latest = "latest"

// Saved returns the FleetReport with a name, or the latest one. An empty namespace searches all.
func (r Reader) Saved(ctx context.Context, namespace, name string) (*v1alpha1.FleetReport, error) {
	options := []client.ListOption{client.InNamespace(namespace)}
	if name != Latest {
		options = append(options, client.MatchingFields{"metadata.name": name})
	}
	var found []client.ObjectKey
	newest := metav1.Time{}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("FleetReportList"))
	err := r.Each(ctx, list, func() {
		for i := range list.Items {
			item := &list.Items[i]
			if name == Latest && item.CreationTimestamp.Before(&newest) {
				continue
			}
			newest = item.CreationTimestamp
			if name == Latest {
				found = nil
			}
			found = append(found, client.ObjectKeyFromObject(item))
		}
	}, options...)
	if err != nil {
		return nil, ListError("FleetReports", err)
	}
	key, err := exactlyOne(found, name)
	if err != nil {
		return nil, err
	}
	saved := &v1alpha1.FleetReport{}
	if err := r.Client.Get(ctx, key, saved); err != nil {
		return nil, fmt.Errorf("reading FleetReport %s: %w", key, err)
	}
	saved.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("FleetReport"))
	return saved, nil
}

// exactlyOne returns the only match, or an error with a remedy.
func exactlyOne(found []client.ObjectKey, name string) (client.ObjectKey, error) {
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		var all []string
		for _, key := range found {
			all = append(all, key.Namespace)
		}
		return client.ObjectKey{}, fmt.Errorf("FleetReport %s exists in namespaces %s; select one with -n", name, strings.Join(all, ", "))
	case name == Latest:
		return client.ObjectKey{}, errors.New("no FleetReport exists yet; the cluster-scaler creates them on its --report-schedule. " +
			"Omit --saved to generate a report now")
	}
	return client.ObjectKey{}, fmt.Errorf("FleetReport %s not found; list them with kubectl get fleetreports -A, or use --saved latest", name)
}
