package profile

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/source/oom"
)

// loadMissedEvictions finds the memory evictions from before this process became responsible. Their pods may be gone,
// but the events last an hour.
func (r *Recommender) loadMissedEvictions(ctx context.Context, profiles []*v1alpha1.WorkloadProfile) {
	if r.evictionAttempts >= maxAttempts {
		return
	}
	r.evictionAttempts++
	evictions, err := r.listEvictions(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read evictions from before startup", "attempt", r.evictionAttempts, "maxAttempts", maxAttempts)
		return
	}
	r.evictionAttempts, r.missedEvictions = maxAttempts, map[types.UID][]oom.Kill{}
	for _, p := range profiles {
		for _, k := range evictions[p.Namespace] {
			if podNameMatches(p.Spec.TargetRef, k.Replica) {
				r.missedEvictions[p.UID] = append(r.missedEvictions[p.UID], k)
			}
		}
	}
}

// listEvictions returns the memory evictions that events report, by namespace.
func (r *Recommender) listEvictions(ctx context.Context) (map[string][]oom.Kill, error) {
	all := map[string][]oom.Kill{}
	selector := client.MatchingFieldsSelector{Selector: fields.Set{"reason": reasonEvicted, "involvedObject.kind": "Pod"}.AsSelector()}
	for next := ""; ; {
		var list corev1.EventList
		bounded, cancel := context.WithTimeout(ctx, apiTimeout)
		err := r.Live.List(bounded, &list, selector, client.Limit(pageSize), client.Continue(next))
		cancel()
		if err != nil {
			return nil, fmt.Errorf("listing eviction events: %w", err)
		}
		for i := range list.Items {
			for _, k := range oom.OfEvent(&list.Items[i]) {
				all[k.Namespace] = append(all[k.Namespace], k)
			}
		}
		next = list.Continue
		if next == "" {
			return all, nil
		}
	}
}
