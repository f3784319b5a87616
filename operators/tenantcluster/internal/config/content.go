package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Kinds of configuration files.
const (
	auditPolicyKind     = "Policy"
	AuthenticationKind  = "AuthenticationConfiguration"
	AuthorizationKind   = "AuthorizationConfiguration"
	schedulerConfigKind = "KubeSchedulerConfiguration"
)

// configFile has those fields of the kinds above that can break a tenant's control plane. The component itself
// validates the other fields when it starts.
type configFile struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Rules      []struct {
		Level string `json:"level"`
	} `json:"rules"`
	Anonymous *struct {
		Enabled    bool `json:"enabled"`
		Conditions []struct {
			Path string `json:"path"`
		} `json:"conditions"`
	} `json:"anonymous"`
	Authorizers []struct {
		Type string `json:"type"`
	} `json:"authorizers"`
	ClientConnection struct {
		Kubeconfig string `json:"kubeconfig"`
	} `json:"clientConnection"`
}

// configFormats maps a flag to the kind that its file must have, and to a check that returns a problem or "".
var configFormats = map[string]struct {
	kind  string
	check func(configFile) string
}{
	"audit-policy-file":     {auditPolicyKind, checkAuditRules},
	"authentication-config": {AuthenticationKind, checkAnonymous},
	"authorization-config":  {AuthorizationKind, checkAuthorizers},
	"config":                {schedulerConfigKind, checkSchedulerClient},
}

// contentFault validates the file that a flag names. The message never quotes the file, which may come from a Secret.
func contentFault(in Component, flag string, f MountedFile) tenant.Fault {
	format, checked := configFormats[flag]
	if !checked {
		return tenant.Fault{}
	}
	accepted := Minors[nearestSeries(in.Version)].ConfigVersions[format.kind]
	content, _ := f.content(in)
	var file configFile
	var problem string
	switch err := yaml.Unmarshal(content, &file); {
	case err != nil:
		problem = fmt.Sprintf("is not a valid YAML or JSON %s%s; correct it", format.kind, yamlLine(err))
	case bytes.HasPrefix(bytes.TrimSpace(content), []byte("{")) && !json.Valid(content):
		problem = "starts with {, so Kubernetes reads it as JSON, which it is not; use block-style YAML"
	case file.Kind != format.kind:
		problem = fmt.Sprintf("is not what --%s reads; use kind %s", flag, format.kind)
	case !slices.Contains(accepted, file.APIVersion):
		problem = fmt.Sprintf("has an apiVersion that %s %s does not read; use %s", in.Name, in.Version, accepted[0])
	default:
		problem = format.check(file)
	}
	if problem == "" {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.FileInvalidReason, fmt.Sprintf("%s: key %s of %s %s", f.field, f.key, f.object, problem))
}

// yamlLine returns the position of a syntax error, if the parser names one.
func yamlLine(err error) string {
	var line int
	_, rest, _ := strings.Cut(err.Error(), "yaml: line ")
	if _, err := fmt.Sscanf(rest, "%d:", &line); err != nil {
		return ""
	}
	return fmt.Sprintf(" (line %d)", line)
}

func checkAuditRules(file configFile) string {
	for i, rule := range file.Rules {
		if !slices.Contains([]string{"None", "Metadata", "Request", "RequestResponse"}, rule.Level) {
			return fmt.Sprintf("has no valid level in rules[%d]; use None, Metadata, Request or RequestResponse", i)
		}
	}
	return refusedUnless(len(file.Rules) > 0, "has no rules; add one, such as level: Metadata")
}

func checkAnonymous(file configFile) string {
	if file.Anonymous == nil {
		return ""
	}
	var paths []string
	for _, c := range file.Anonymous.Conditions {
		paths = append(paths, c.Path)
	}
	probed := len(paths) == 0 || slices.Contains(paths, "/livez") && slices.Contains(paths, "/readyz")
	return refusedUnless(file.Anonymous.Enabled && probed,
		"would fail the kubelet's probes; enable anonymous requests for the paths /livez and /readyz")
}

func checkAuthorizers(file configFile) string {
	var types []string
	for _, a := range file.Authorizers {
		types = append(types, a.Type)
	}
	return refusedUnless(
		slices.Contains(types, "Node") && slices.Contains(types, "RBAC") && !slices.Contains(types, "AlwaysAllow"),
		"replaces Metapilot's authorizers; list the types Node and RBAC, and not AlwaysAllow")
}

func checkSchedulerClient(file configFile) string {
	kubeconfig := path.Join(tenant.ConfFolder, "kubeconfig")
	return refusedUnless(file.ClientConnection.Kubeconfig == kubeconfig,
		"makes kube-scheduler ignore --kubeconfig; set clientConnection.kubeconfig to "+kubeconfig)
}
