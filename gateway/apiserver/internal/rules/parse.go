// Package rules parses the API gateway's rules, merges their sources and matches requests against them.
package rules

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"sigs.k8s.io/json"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Size limits of one source.
const (
	MaxBytes = 128 << 10
	MaxRules = 256
	// maxValues is the limit for each of userAgents, excludeUserAgents and users.
	maxValues      = 64
	maxValueBytes  = 2048
	maxResponseMiB = 256
)

var dnsLabel = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// ParseTKE parses the rules of an environment variable or a ConfigMap key, which determines their action. Blank text
// has no rules.
func ParseTKE(text []byte, action v1alpha1.APIGatewayAction) ([]v1alpha1.APIGatewayRule, error) {
	var document struct {
		Rules []v1alpha1.APIGatewayRule `json:"rules"`
	}
	if err := decode(text, &document); err != nil {
		return nil, err
	}
	for i := range document.Rules {
		r := &document.Rules[i]
		r.Action = cmp.Or(r.Action, action)
		if r.Action != action {
			return nil, fmt.Errorf("rules[%d]: action must be %s here; remove it", i, action)
		}
		r.Name = cmp.Or(r.Name, fmt.Sprint("rule-", i))
	}
	if err := validateAll("rules", document.Rules); err != nil {
		return nil, err
	}
	return document.Rules, nil
}

// ParseFile parses a rules file, which is a TenantCluster's spec.apiGateway as JSON.
func ParseFile(text []byte) (*v1alpha1.APIGateway, error) {
	var file struct {
		v1alpha1.APIGateway
		// These shadow the quantities, whose parser takes unbounded time on a huge exponent.
		ListBudget  any `json:"listBudget"`
		MemoryLimit any `json:"memoryLimit"`
	}
	if err := decode(text, &file); err != nil {
		return nil, err
	}
	spec := &file.APIGateway
	var err error
	if spec.ListBudget, err = parseSize(file.ListBudget); err != nil {
		return nil, fmt.Errorf("listBudget: %w", err)
	}
	if err := cmp.Or(validateAll("rules", spec.Rules), validateAll("automaticRules", spec.AutomaticRules)); err != nil {
		return nil, err
	}
	return spec, nil
}

// decode rejects unknown fields: a misspelled userAgents would otherwise widen a rule to all clients.
func decode(text []byte, into any) error {
	if len(text) > MaxBytes {
		return fmt.Errorf("larger than the limit of %d KiB", MaxBytes>>10)
	}
	text = bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\ufeff")))
	if len(text) == 0 {
		return nil
	}
	strict, err := json.UnmarshalStrict(text, into)
	if err != nil {
		return fmt.Errorf("invalid JSON: %w", err)
	}
	return cmp.Or(strict...)
}

func validateAll(field string, all []v1alpha1.APIGatewayRule) error {
	if len(all) > MaxRules {
		return fmt.Errorf("%s has %d entries; the limit is %d", field, len(all), MaxRules)
	}
	names := map[string]bool{}
	for i := range all {
		r := &all[i]
		if err := cmp.Or(validateSelector(r), validateAction(r), validateVerbs(r)); err != nil {
			return fmt.Errorf("%s[%d]: %w", field, i, err)
		}
		if names[r.Name] {
			return fmt.Errorf("%s[%d]: name %q is used twice", field, i, r.Name)
		}
		names[r.Name] = true
	}
	return nil
}

func validateSelector(r *v1alpha1.APIGatewayRule) error {
	if !dnsLabel.MatchString(r.Name) {
		return fmt.Errorf("name %.70q must be 1 to 63 lowercase letters, digits and hyphens", r.Name)
	}
	if r.Resource != "*" && !dnsLabel.MatchString(r.Resource) {
		return fmt.Errorf(`resource %.70q must be a lowercase plural without API group, such as pods, or "*"`, r.Resource)
	}
	return cmp.Or(validateValues("userAgents", r.UserAgents), validateValues("excludeUserAgents", r.ExcludeUserAgents),
		validateValues("users", r.Users))
}

func validateVerbs(r *v1alpha1.APIGatewayRule) error {
	if len(r.Verbs) > 0 && r.Action != v1alpha1.ActionLimit {
		return errors.New("verbs applies only to action Limit")
	}
	for _, verb := range r.Verbs {
		if !slices.Contains([]string{List, Watch, Create, Update, Patch, Delete}, verb) {
			return fmt.Errorf("verb %.70q must be list, watch, create, update, patch or delete", verb)
		}
	}
	return nil
}

func validateValues(field string, values []string) error {
	if len(values) > maxValues {
		return fmt.Errorf("%s has %d entries; the limit is %d", field, len(values), maxValues)
	}
	if slices.ContainsFunc(values, func(v string) bool { return v == "" || len(v) > maxValueBytes }) {
		return fmt.Errorf("each entry of %s must have 1 to %d bytes", field, maxValueBytes)
	}
	return nil
}

func validateAction(r *v1alpha1.APIGatewayRule) error {
	actions := []v1alpha1.APIGatewayAction{v1alpha1.ActionReadCache, v1alpha1.ActionSkipLimit, v1alpha1.ActionLimit}
	switch {
	case !slices.Contains(actions, r.Action):
		return fmt.Errorf("action %.70q must be ReadCache, SkipLimit or Limit", r.Action)
	case min(r.RequestsPerMinute, r.Burst, r.MaxInFlight, r.MaxResponseMiB) < 0:
		return errors.New("requestsPerMinute, burst, maxInFlight and maxResponseMiB must not be negative")
	case (r.Action == v1alpha1.ActionLimit) != (max(r.RequestsPerMinute, r.MaxInFlight) > 0):
		return errors.New("action Limit needs requestsPerMinute or maxInFlight, and no other action takes them")
	case r.Burst > 0 && r.RequestsPerMinute == 0:
		return errors.New("burst needs requestsPerMinute")
	case r.MaxResponseMiB > maxResponseMiB, r.MaxResponseMiB > 0 && r.Action != v1alpha1.ActionSkipLimit:
		return fmt.Errorf("maxResponseMiB applies only to SkipLimit, and must be at most %d", maxResponseMiB)
	}
	return nil
}
