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

// Latest is the name by which the newest report is asked for.
const Latest = "latest"

// Saved is a FleetReport of the given name, or the latest one; of all namespaces if none is given.
func (r Reader) Saved(ctx context.Context, namespace, name string) (*v1alpha1.FleetReport, error) {
	where := []client.ListOption{client.InNamespace(namespace)}
	if name != Latest {
		where = append(where, client.MatchingFields{"metadata.name": name})
	}
	var found []client.ObjectKey
	newest := metav1.Time{}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("FleetReportList"))
	err := r.Each(ctx, list, func() {
		for i := range list.Items {
			one := &list.Items[i]
			if name == Latest && one.CreationTimestamp.Before(&newest) {
				continue
			}
			if newest = one.CreationTimestamp; name == Latest {
				found = nil
			}
			found = append(found, client.ObjectKeyFromObject(one))
		}
	}, where...)
	if err != nil {
		return nil, ListError("FleetReports", err)
	}
	key, err := only(found, name)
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

// only one of those that were found is meant.
func only(found []client.ObjectKey, name string) (client.ObjectKey, error) {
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
