package tenants

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"
)

// Metrics selects and limits the series of tenants. The zero value keeps all of them.
type Metrics struct {
	Selection `json:",inline"`
	// Overrides are keyed by the namespace of TenantClusters, or by <namespace>/<name>, which takes precedence. Each
	// field that an override sets replaces the inherited one.
	Overrides map[string]Selection `json:"overrides,omitempty"`
}

// Selection is what is scraped from one tenant.
type Selection struct {
	Set MetricSet `json:"set,omitempty"`
	// Keep and Drop are regular expressions for whole metric names, to add to the set and remove from it. Drop wins.
	Keep []string `json:"keep,omitempty"`
	Drop []string `json:"drop,omitempty"`
	// SampleLimit fails the scrape of a pod that has more series after filtering. 0 leaves the limit to the shard.
	SampleLimit *uint32 `json:"sampleLimit,omitempty"`
}

// ParseMetrics reads and validates YAML or JSON.
func ParseMetrics(text string) (m Metrics, err error) {
	if err := yaml.UnmarshalStrict([]byte(text), &m); err != nil {
		return m, err
	}
	for _, key := range slices.Sorted(maps.Keys(m.Overrides)) {
		for _, part := range strings.SplitN(key, "/", 2) {
			if len(validation.IsDNS1123Subdomain(part)) > 0 {
				return m, fmt.Errorf("overrides: invalid key %q: expected <namespace> or <namespace>/<name>", key)
			}
		}
		if err := m.Overrides[key].validate(); err != nil {
			return m, fmt.Errorf("overrides: %s: %w", key, err)
		}
	}
	return m, m.validate()
}

func (s Selection) validate() error {
	if !slices.Contains([]MetricSet{"", Minimal, Standard, All}, s.Set) {
		return fmt.Errorf("unknown set %q: expected Minimal, Standard or All", s.Set)
	}
	for _, expression := range slices.Concat(s.Keep, s.Drop) {
		_, errAlone := regexp.Compile(expression)
		_, errGrouped := regexp.Compile(anyOf([]string{expression}))
		if err := cmp.Or(errAlone, errGrouped); err != nil {
			return fmt.Errorf("invalid metric name pattern %q: %w", expression, err)
		}
	}
	return nil
}

// selection returns the settings of one tenant.
func (m Metrics) selection(namespace, name string) Selection {
	s := m.Selection
	for _, o := range []Selection{m.Overrides[namespace], m.Overrides[namespace+"/"+name]} {
		s.Set, s.SampleLimit = cmp.Or(o.Set, s.Set), cmp.Or(o.SampleLimit, s.SampleLimit)
		if o.Keep != nil {
			s.Keep = o.Keep
		}
		if o.Drop != nil {
			s.Drop = o.Drop
		}
	}
	return s
}

// rule is an entry of metric_relabel_configs.
type rule struct {
	SourceLabels []string `json:"source_labels,omitempty"`
	Regex        string   `json:"regex"`
	TargetLabel  string   `json:"target_label,omitempty"`
	Replacement  string   `json:"replacement,omitempty"`
	Action       string   `json:"action,omitempty"`
}

// keepLabel marks the series that are selected, until the others are dropped.
const keepLabel = "__tmp_keep"

func (s Selection) rules(job string) (rules []rule) {
	name, set := []string{"__name__"}, strings.Join(minimal[job], "|")
	mark := func(labels []string, regex string) {
		rules = append(rules, rule{SourceLabels: labels, Regex: regex, TargetLabel: keepLabel, Replacement: "1"})
	}
	switch {
	case s.Set == Minimal && len(s.Keep) == 0:
		rules = []rule{{SourceLabels: selectorLabels, Regex: set, Action: "keep"}}
	case s.Set == Minimal || s.Set == Standard:
		mark(selectorLabels, set)
		if len(s.Keep) > 0 {
			mark(name, anyOf(s.Keep))
		}
		unmarked := ";.+" // an empty keepLabel, the separator, and any metric name
		if s.Set == Standard {
			unmarked = ";.+_bucket"
		}
		rules = append(rules, rule{SourceLabels: []string{keepLabel, "__name__"}, Regex: unmarked, Action: "drop"},
			rule{Regex: keepLabel, Action: "labeldrop"})
	}
	if len(s.Drop) > 0 {
		rules = append(rules, rule{SourceLabels: name, Regex: anyOf(s.Drop), Action: "drop"})
	}
	return rules
}

func anyOf(expressions []string) string { return "(?:" + strings.Join(expressions, ")|(?:") + ")" }

// jobFields returns the lines of YAML that apply the selection to a job.
func (s Selection) jobFields(job string) (fields string, err error) {
	if s.SampleLimit != nil && *s.SampleLimit > 0 {
		fields = fmt.Sprintf("  sample_limit: %d\n", *s.SampleLimit)
	}
	rules := s.rules(job)
	if len(rules) == 0 {
		return fields, nil
	}
	list, err := json.Marshal(rules)
	return fields + fmt.Sprintf("  metric_relabel_configs: %s\n", list), err
}
