package admission

import (
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/scaler/model"
)

// Refusals remembers, by component, the sizes that admission rejected in a dry run, until they may be retried. Losing
// them in a restart costs one more dry run. The zero value is ready for concurrent use.
type Refusals struct {
	mu          sync.Mutex
	byComponent map[types.UID][]model.Refusal
}

// Add remembers a refusal, and forgets those that have expired.
func (r *Refusals) Add(component types.UID, refusal model.Refusal, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byComponent == nil {
		r.byComponent = map[types.UID][]model.Refusal{}
	}
	for uid, all := range r.byComponent {
		r.byComponent[uid] = slices.DeleteFunc(all, func(old model.Refusal) bool { return !now.Before(old.Until) })
	}
	maps.DeleteFunc(r.byComponent, func(_ types.UID, all []model.Refusal) bool { return len(all) == 0 })
	r.byComponent[component] = append(r.byComponent[component], refusal)
}

// Of returns a copy of a component's refusals, oldest first.
func (r *Refusals) Of(component types.UID) []model.Refusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.byComponent[component])
}
