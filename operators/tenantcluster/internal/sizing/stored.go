package sizing

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// sizingPrefix marks the annotations of a tenant's namespace that the sizer owns and the admission policy reads.
	sizingPrefix    = "sizing.metapilot.io/"
	stateAnnotation = sizingPrefix + "state"

	// SizeCheckAnnotation on a dry-run pod makes the admission policy leave it alone, so that a size can be tried
	// before it is stored.
	SizeCheckAnnotation = sizingPrefix + "check"
)

// StoredSizes are the sizes that new pods get, by component.
type StoredSizes map[string]StoredSize

// StoredSize is the size of a component's new pods: the one that spec.sizing asks for, unless admission rejects it.
type StoredSize struct {
	Size     Size      `json:"size"`
	Since    time.Time `json:"since"`
	Previous *Size     `json:"previous,omitempty"`

	// Refusal is set while admission refuses RefusedSize.
	Refusal     *SizeProblem `json:"refusal,omitempty"`
	RefusedSize Size         `json:"refusedSize,omitzero"`
	// RefusedItself is the time since which admission has rejected Size as well; zero if it accepts Size.
	RefusedItself time.Time `json:"refusedItself,omitzero"`
	// Override is set while new pods are created with another size than Size.
	Override *SizeProblem `json:"override,omitempty"`
}

// SizeProblem describes how admission has rejected or changed a size, and when that was last checked.
type SizeProblem struct {
	Message string    `json:"message"`
	Checked time.Time `json:"checked"`
}

// With returns the state after storing a size.
func (s StoredSize) With(size Size, now time.Time) StoredSize {
	if !s.Size.Equal(size) {
		previous := s.Size
		s.Size, s.Since, s.Previous = size, now, &previous
	}
	s.RefusedItself = time.Time{}
	return s
}

// WithoutRefusal returns the state with no refusal.
func (s StoredSize) WithoutRefusal() StoredSize {
	s.Refusal, s.RefusedSize, s.RefusedItself = nil, Size{}, time.Time{}
	return s
}

// RefusalOf returns why admission refuses a size that is therefore not stored; "" if that is not known.
func (s StoredSize) RefusalOf(size Size) string {
	if s.Refusal == nil || !s.RefusedSize.Equal(size) || s.Size.Equal(size) {
		return ""
	}
	return s.Refusal.Message
}

// ReadStoredSizes reads the annotations of a tenant's namespace. Components without a usable size are left out.
func ReadStoredSizes(annotations map[string]string) StoredSizes {
	var stored StoredSizes
	if json.Unmarshal([]byte(annotations[stateAnnotation]), &stored) != nil || stored == nil {
		return StoredSizes{}
	}
	maps.DeleteFunc(stored, func(component string, s StoredSize) bool {
		_, isAuxiliary := auxiliary.Parse(component)
		return !tenant.IsComponent(component) && !isAuxiliary || !s.Size.complete()
	})
	return stored
}

// Annotate returns a namespace's annotations with these sizes in place of earlier ones.
func (s StoredSizes) Annotate(annotations map[string]string) (map[string]string, error) {
	state, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	all := map[string]string{stateAnnotation: string(state)}
	for key, value := range annotations {
		if !strings.HasPrefix(key, sizingPrefix) {
			all[key] = value
		}
	}
	for key, value := range s.data() {
		all[sizingPrefix+key] = value
	}
	return all, nil
}

// State is what the sizer has stored and what admission has objected to. Each message names a component or pod.
type State struct {
	Stored    StoredSizes
	Refused   []string // decided sizes that pods do not get
	Blocked   []string // pods that have their size and cannot be replaced
	Overrides []string // components whose new pods get another size than the stored one

	Auxiliary []v1alpha1.ComponentSize // sizes of gateways, the tunnel server and backup agents
	Resizing  []string                 // their containers that do not have their size yet
}

// TemplateSize is the size for a pod template, where no admission policy sets it.
func TemplateSize(s State, t *v1alpha1.TenantCluster, component string) Size {
	if stored, ok := s.Stored[component]; ok {
		return stored.Size
	}
	return EffectiveSize(t, component)
}

// Refusal is why a decided size is not applied.
func Refusal(s State) tenant.Fault {
	return sizingFault("SizeRefused", s.Refused, "lower spec.sizing, or change the quota, policy or node that rejects it")
}

// Fault is what an administrator has to fix about sizes.
func Fault(s State) tenant.Fault {
	return cmp.Or(
		Refusal(s),
		sizingFault("ReplacementRefused", s.Blocked, "the pod is kept until its replacement would be admitted"),
		sizingFault("SizeOverridden", s.Overrides, "check that MutatingAdmissionPolicy sizing.metapilot.io and its binding "+
			"exist, and that no mutating webhook changes the resources of this namespace's pods"),
	)
}

func sizingFault(reason string, messages []string, remedy string) tenant.Fault {
	if len(messages) == 0 {
		return tenant.Fault{}
	}
	return tenant.Stall(reason, strings.Join(append(slices.Sorted(slices.Values(messages)), remedy), "; "))
}
