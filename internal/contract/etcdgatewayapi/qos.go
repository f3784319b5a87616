package etcdgatewayapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// DefaultMaxWait is how long a class queues a request unless it sets maxWait.
	DefaultMaxWait = time.Second
	longestMaxWait = 10 * time.Second
	maxPriority    = 100
	// maxQuantity, 1Pi, keeps sizes far from overflowing.
	maxQuantity = 1 << 50
)

// Operations lists all operations that a rule can name.
var Operations = []v1alpha1.EtcdOperation{
	v1alpha1.EtcdOperationRange, v1alpha1.EtcdOperationPut, v1alpha1.EtcdOperationDeleteRange, v1alpha1.EtcdOperationTxn,
	v1alpha1.EtcdOperationWatch, v1alpha1.EtcdOperationLeaseGrant, v1alpha1.EtcdOperationAuthenticate,
}

// Preset returns the classes and rules of a preset, and whether it exists.
func Preset(name v1alpha1.EtcdQoSPreset) (v1alpha1.EtcdQoS, bool) {
	if name != v1alpha1.EtcdQoSPresetEvents {
		return v1alpha1.EtcdQoS{}, false
	}
	var q v1alpha1.EtcdQoS
	add := func(class v1alpha1.EtcdQoSClass, rule v1alpha1.EtcdQoSRule, operations ...v1alpha1.EtcdOperation) {
		class.Name, rule.Class, rule.Prefixes, rule.Operations = rule.Name, rule.Name, []string{"/registry/events/"}, operations
		q.Classes, q.Rules = append(q.Classes, class), append(q.Rules, rule)
	}
	// kubectl describe shows a rejected read as an absence of events, so reads wait for as long as a class may. The
	// bursts cover a few people who read a pod's events at once, and the deletion of a namespace's events.
	readWait := &metav1.Duration{Duration: longestMaxWait}
	// Deletes free space, so a full database does not slow them further.
	add(v1alpha1.EtcdQoSClass{QPS: 1},
		v1alpha1.EtcdQoSRule{Name: "events-quota", Priority: 40, QuotaUsedAbovePercent: 90}, v1alpha1.EtcdOperationPut)
	add(v1alpha1.EtcdQoSClass{QPS: 1, Burst: 20, MaxInFlight: 1, MaxWait: readWait},
		v1alpha1.EtcdQoSRule{Name: "events-scan", Priority: 30, KeysScannedAbove: 1000}, v1alpha1.EtcdOperationRange)
	// Writes come before reads, because kube-apiserver's write transactions read the key if they fail.
	add(v1alpha1.EtcdQoSClass{QPS: 20, Burst: 500}, v1alpha1.EtcdQoSRule{Name: "events-write", Priority: 20},
		v1alpha1.EtcdOperationPut, v1alpha1.EtcdOperationDeleteRange)
	add(v1alpha1.EtcdQoSClass{QPS: 20, Burst: 500, MaxInFlight: 2, MaxWait: readWait},
		v1alpha1.EtcdQoSRule{Name: "events-read", Priority: 10}, v1alpha1.EtcdOperationRange)
	return q, true
}

// Expand adds the classes and rules of the presets, and sorts the rules in the order in which they are tried.
func Expand(q v1alpha1.EtcdQoS) v1alpha1.EtcdQoS {
	q.Classes, q.Rules = slices.Clone(q.Classes), slices.Clone(q.Rules)
	for _, name := range q.Presets {
		preset, _ := Preset(name)
		for _, class := range preset.Classes {
			if !HasClass(q, class.Name) {
				q.Classes = append(q.Classes, class)
			}
		}
		for _, rule := range preset.Rules {
			if !HasRule(q, rule.Name) {
				q.Rules = append(q.Rules, rule)
			}
		}
	}
	slices.SortFunc(q.Rules, func(a, b v1alpha1.EtcdQoSRule) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Name, b.Name))
	})
	return q
}

// HasClass reports whether q lists a class. It does not expand presets.
func HasClass(q v1alpha1.EtcdQoS, name string) bool {
	return slices.ContainsFunc(q.Classes, func(c v1alpha1.EtcdQoSClass) bool { return c.Name == name })
}

// HasRule reports whether q lists a rule. It does not expand presets.
func HasRule(q v1alpha1.EtcdQoS, name string) bool {
	return slices.ContainsFunc(q.Rules, func(r v1alpha1.EtcdQoSRule) bool { return r.Name == name })
}

// ValidateQoS returns the first error in a rule set.
func ValidateQoS(q v1alpha1.EtcdQoS) error {
	if len(q.Classes) > MaxClasses || len(q.Rules) > MaxRules {
		return fmt.Errorf("there may be at most %d classes and %d rules", MaxClasses, MaxRules)
	}
	if !validSize(q.Quota) {
		return errors.New("quota must be from 1 byte to 1Pi")
	}
	for _, name := range q.Presets {
		if _, found := Preset(name); !found {
			return fmt.Errorf("preset %.63q is unknown; use %s", name, v1alpha1.EtcdQoSPresetEvents)
		}
	}
	q = Expand(q)
	classes, err := validateEach("class", q.Classes, func(c v1alpha1.EtcdQoSClass) (string, error) {
		return c.Name, validateClass(c)
	})
	if err != nil {
		return err
	}
	_, err = validateEach("rule", q.Rules, func(r v1alpha1.EtcdQoSRule) (string, error) {
		if !slices.Contains(classes, r.Class) {
			return r.Name, fmt.Errorf("class %.63q does not exist", r.Class)
		}
		return r.Name, cmp.Or(validateSubjects(r), validateConditions(r))
	})
	return err
}

func validateEach[T any](kind string, items []T, validate func(T) (string, error)) (names []string, _ error) {
	for _, item := range items {
		name, err := validate(item)
		if err := checkName(kind, name, names); err != nil {
			return nil, err
		}
		if err != nil {
			return nil, fmt.Errorf("%s %q: %w", kind, name, err)
		}
		names = append(names, name)
	}
	return names, nil
}

func validateClass(c v1alpha1.EtcdQoSClass) error {
	switch {
	case min(c.QPS, c.Burst, c.MaxInFlight) < 0:
		return errors.New("qps, burst and maxInFlight must not be negative")
	case c.QPS == 0 && c.MaxInFlight == 0:
		return errors.New("set qps, maxInFlight or both")
	case c.QPS == 0 && c.Burst > 0:
		return errors.New("burst requires qps")
	case c.MaxWait != nil && (c.MaxWait.Duration < 0 || c.MaxWait.Duration > longestMaxWait):
		return fmt.Errorf("maxWait must be from 0s to %s", longestMaxWait)
	}
	return nil
}

func validateSubjects(r v1alpha1.EtcdQoSRule) error {
	invalid := func(p string) bool { return p == "" || utf8.RuneCountInString(p) > MaxPrefixBytes }
	if len(r.Prefixes) > MaxPrefixes || slices.ContainsFunc(r.Prefixes, invalid) {
		return fmt.Errorf("there may be at most %d prefixes, each of 1 to %d characters", MaxPrefixes, MaxPrefixBytes)
	}
	for i, op := range r.Operations {
		switch {
		case !slices.Contains(Operations, op):
			return fmt.Errorf("operation %.63q is unknown; use one of %v", op, Operations)
		case slices.Contains(r.Operations[:i], op):
			return fmt.Errorf("operation %s is listed twice", op)
		case len(r.Prefixes) > 0 && (op == v1alpha1.EtcdOperationLeaseGrant || op == v1alpha1.EtcdOperationAuthenticate):
			return fmt.Errorf("operation %s has no key, so it needs a rule without prefixes", op)
		}
	}
	return nil
}

func validateConditions(r v1alpha1.EtcdQoSRule) error {
	switch {
	case r.Priority < 0 || r.Priority > maxPriority:
		return fmt.Errorf("priority must be from 0 to %d", maxPriority)
	case r.KeysScannedAbove < 0:
		return errors.New("keysScannedAbove must not be negative")
	case r.QuotaUsedAbovePercent < 0 || r.QuotaUsedAbovePercent > 99:
		return errors.New("quotaUsedAbovePercent must be from 1 to 99")
	case !validSize(r.ResponseSizeAbove):
		return errors.New("responseSizeAbove must be from 1 byte to 1Pi")
	}
	return nil
}

func validSize(q *resource.Quantity) bool {
	return q == nil || q.AsApproximateFloat64() >= 1 && q.AsApproximateFloat64() <= maxQuantity
}
