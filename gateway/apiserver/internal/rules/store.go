package rules

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
)

// Names of the feature gates, as in TKE.
const (
	ReadCacheGate = "TKEResetListRVZero"
	SkipLimitGate = "TKEListSkipLimit"
)

// The sources that a rules file holds.
const (
	FileSource      = "rules"
	automaticSource = "automaticRules"
)

// Defaults apply where the rules file sets nothing.
type Defaults struct {
	ReadCache, SkipLimit bool
	ListBudget           int64
}

// Store keeps the last valid rules of each source. It is safe for concurrent use.
type Store struct {
	current atomic.Pointer[Set]

	mu       sync.Mutex
	defaults Defaults
	settings Defaults // the defaults, overridden by the rules file
	digest   string
	rules    map[string][]*Rule
	errors   map[string]error
}

// NewStore returns a Store without rules.
func NewStore(d Defaults) *Store {
	s := &Store{defaults: d, settings: d, rules: map[string][]*Rule{}, errors: map[string]error{}}
	s.publish()
	return s
}

// Current returns the rules in force.
func (s *Store) Current() *Set { return s.current.Load() }

// LoadTKE replaces the rules of a source in TKE's format. If the text is invalid, the source keeps its rules.
func (s *Store) LoadTKE(source string, action v1alpha1.APIGatewayAction, text []byte) error {
	parsed, err := ParseTKE(text, action)
	s.update(source, err, func() { s.replace(source, parsed) })
	return err
}

// LoadFile replaces the rules and settings of the rules file. If the text is invalid, they are kept.
func (s *Store) LoadFile(text []byte) error {
	spec, err := ParseFile(text)
	s.update(FileSource, err, func() {
		s.replace(FileSource, spec.Rules)
		s.replace(automaticSource, spec.AutomaticRules)
		s.settings, s.digest = s.defaults, gatewayapi.Digest(text)
		if gates := spec.FeatureGates; gates != nil {
			s.settings.ReadCache = ptr.Deref(gates.ResetListRVZero, s.defaults.ReadCache)
			s.settings.SkipLimit = ptr.Deref(gates.ListSkipLimit, s.defaults.SkipLimit)
		}
		if spec.ListBudget != nil {
			s.settings.ListBudget = spec.ListBudget.Value()
		}
	})
	return err
}

// SetError reports a problem with reading a source, or clears it if err is nil.
func (s *Store) SetError(source string, err error) { s.update(source, err, func() {}) }

func (s *Store) update(source string, err error, apply func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.errors[source] = err
	if err == nil {
		apply()
	}
	s.publish()
}

// replace sets a source's rules. Unchanged rules keep their pointer, and with it their counters and limiters.
func (s *Store) replace(source string, specs []v1alpha1.APIGatewayRule) {
	old, next := s.rules[source], make([]*Rule, len(specs))
	for i, spec := range specs {
		if at := slices.IndexFunc(old, func(r *Rule) bool { return reflect.DeepEqual(r.APIGatewayRule, spec) }); at >= 0 {
			next[i] = old[at]
		} else {
			next[i] = &Rule{APIGatewayRule: spec, Source: source}
		}
	}
	s.rules[source] = next
}

func (s *Store) publish() {
	set := &Set{ListBudget: s.settings.ListBudget, Digest: s.digest}
	var named []*Rule
	for _, source := range slices.Sorted(maps.Keys(s.errors)) {
		if err := s.errors[source]; err != nil {
			set.Errors = append(set.Errors, fmt.Sprintf("%s: %.400s; its last valid rules stay in force", source, err))
		}
	}
	for _, source := range slices.Sorted(maps.Keys(s.rules)) {
		for _, r := range s.rules[source] {
			set.Errors = append(set.Errors, r.warnings()...)
			switch gate := s.closedGate(r.Action); {
			case gate != "":
				set.Errors = append(set.Errors,
					fmt.Sprintf("%s: %s rules are ignored because feature gate %s is false", source, r.Action, gate))
			case r.Resource == "*":
				set.Rules = append(set.Rules, r)
			default:
				named = append(named, r)
			}
		}
	}
	set.Errors = append(set.Errors, budgetWarnings(set.ListBudget)...)
	set.Rules, set.Errors = append(set.Rules, named...), slices.Compact(set.Errors)
	s.current.Store(set)
}

// closedGate returns the feature gate that disables an action, if any.
func (s *Store) closedGate(action v1alpha1.APIGatewayAction) string {
	switch {
	case action == v1alpha1.ActionReadCache && !s.settings.ReadCache:
		return ReadCacheGate
	case action == v1alpha1.ActionSkipLimit && !s.settings.SkipLimit:
		return SkipLimitGate
	}
	return ""
}
