// Package etcdgatewayapi is what the etcd gateway, its operator and the CLI share: the configuration with its
// validation and presets, and the admin API through which replicas receive and acknowledge it.
package etcdgatewayapi

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Size limits of a configuration. Those of the rules match the CRD.
const (
	MaxConfigBytes = 512 << 10
	MaxClasses     = 32
	MaxRules       = 64
	MaxPrefixes    = 16
	MaxPrefixBytes = 256
	MaxEndpoints   = 9
	MaxBackends    = 8
	MaxRoutes      = 32
	MaxFences      = 32
)

// DefaultBackend is the name of the cluster at Config.Endpoints.
const DefaultBackend = "default"

// Config is the configuration of a gateway. A rule file for standalone use needs only the fields of EtcdQoS.
type Config struct {
	v1alpha1.EtcdQoS `json:",inline"`

	// Version orders configurations. A gateway ignores one whose version is lower than that of its current one.
	Version int64 `json:"version,omitempty"`
	// Endpoints are the client URLs of the default backend. They replace the gateway's --endpoints.
	Endpoints []string `json:"endpoints,omitempty"`
	// Routing is set by operations that move data.
	Routing Routing `json:"routing,omitzero"`
}

// Parse reads and validates a configuration in YAML or JSON.
func Parse(data []byte) (Config, error) {
	if len(data) > MaxConfigBytes {
		return Config{}, fmt.Errorf("the configuration is larger than %d bytes", MaxConfigBytes)
	}
	if hugeExponent.Match(data) {
		return Config{}, errors.New("a quantity has an exponent of more than two digits")
	}
	if hasSecondDocument(data) {
		return Config{}, errors.New("the configuration has several YAML documents; merge them into one")
	}
	// A file that is being overwritten is empty for a moment, which must not remove all rules.
	var c *Config
	if err := yaml.UnmarshalStrict(data, &c); err != nil {
		return Config{}, err
	}
	if c == nil {
		return Config{}, errors.New("the configuration is empty; write {} for one without rules")
	}
	return *c, c.Validate()
}

// hasSecondDocument detects further YAML documents, whose rules would be silently ignored.
func hasSecondDocument(data []byte) bool {
	decoder := yamlv3.NewDecoder(bytes.NewReader(data))
	for n := 0; ; n++ {
		var document yamlv3.Node
		if decoder.Decode(&document) != nil {
			return false
		}
		if n > 0 && len(document.Content) > 0 && document.Content[0].Tag != "!!null" {
			return true
		}
	}
}

// hugeExponent finds quantities that would take very long to parse.
var hugeExponent = regexp.MustCompile(`(?i)(quota|responseSizeAbove)["']?\s*:\s*["']?[-+0-9.]+e[-+]?[0-9]{3}`)

// Validate returns the first error in the configuration.
func (c Config) Validate() error {
	if err := ValidateQoS(c.EtcdQoS); err != nil {
		return err
	}
	if err := ValidateEndpoints(c.Endpoints); err != nil {
		return err
	}
	return c.Routing.Validate()
}

// ValidateEndpoints checks a list of client URLs.
func ValidateEndpoints(endpoints []string) error {
	if len(endpoints) > MaxEndpoints {
		return fmt.Errorf("there are more than %d endpoints", MaxEndpoints)
	}
	for _, endpoint := range endpoints {
		u, err := url.Parse(endpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() == "" ||
			endpoint != u.Scheme+"://"+u.Host {
			return fmt.Errorf("endpoint %.100q must have the form https://host:port or http://host:port", endpoint)
		}
	}
	return nil
}

// Validate returns the first error in the routing.
func (r Routing) Validate() error {
	if len(r.Backends) > MaxBackends || len(r.Routes) > MaxRoutes || len(r.Fences) > MaxFences {
		return fmt.Errorf("routing may have at most %d backends, %d routes and %d fences", MaxBackends, MaxRoutes, MaxFences)
	}
	backends := []string{DefaultBackend}
	for _, b := range r.Backends {
		if err := checkName("backend", b.Name, backends); err != nil {
			return err
		}
		if len(b.Endpoints) == 0 {
			return fmt.Errorf("backend %q has no endpoints", b.Name)
		}
		if err := ValidateEndpoints(b.Endpoints); err != nil {
			return fmt.Errorf("backend %q: %w", b.Name, err)
		}
		backends = append(backends, b.Name)
	}
	if err := validateRoutes(r.Routes, backends); err != nil {
		return err
	}
	return validateFences(r.Fences, backends)
}

func validateRoutes(routes []Route, backends []string) error {
	var prefixes []string
	for _, route := range routes {
		switch {
		case len(route.Prefix) > MaxPrefixBytes:
			return fmt.Errorf("the prefix of a route is longer than %d bytes", MaxPrefixBytes)
		case slices.Contains(prefixes, route.Prefix):
			return fmt.Errorf("prefix %q has two routes", route.Prefix)
		case !slices.Contains(backends, route.Backend):
			return fmt.Errorf("the route of prefix %q names the unknown backend %.63q", route.Prefix, route.Backend)
		case route.MinRevision < 0:
			return fmt.Errorf("the route of prefix %q has a negative minRevision", route.Prefix)
		}
		prefixes = append(prefixes, route.Prefix)
	}
	return nil
}

func validateFences(fences []Fence, backends []string) error {
	var ids []string
	for _, f := range fences {
		if err := checkName("fence", f.ID, ids); err != nil {
			return err
		}
		if f.Deadline.IsZero() || len(f.Prefix) > MaxPrefixBytes {
			return fmt.Errorf("fence %q needs a deadline, and a prefix of at most %d bytes", f.ID, MaxPrefixBytes)
		}
		if err := validateFenceRoute(f, backends); err != nil {
			return fmt.Errorf("fence %q: %w", f.ID, err)
		}
		ids = append(ids, f.ID)
	}
	return nil
}

func validateFenceRoute(f Fence, backends []string) error {
	switch {
	case f.Route == nil && f.Switch:
		return errors.New("switch needs a route")
	case f.Route == nil:
		return nil
	case !f.Committed || f.Route.Prefix != f.Prefix:
		return errors.New("a route needs a committed fence with the same prefix")
	}
	return validateRoutes([]Route{*f.Route}, backends)
}

var namePattern = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)

func checkName(kind, name string, taken []string) error {
	if !namePattern.MatchString(name) {
		return fmt.Errorf("%s name %.80q must be at most 63 lower-case letters, digits and inner hyphens", kind, name)
	}
	if slices.Contains(taken, name) {
		return fmt.Errorf("%s name %q is used twice", kind, name)
	}
	return nil
}
