package plan

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"text/template"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

//go:embed manifests
var manifestFiles embed.FS

var manifests = template.Must(template.New("").Funcs(template.FuncMap{"json": toJSON, "digest": Digest}).
	ParseFS(manifestFiles, "manifests/*.yaml"))

// values are the parameters of the built-in manifests.
type values struct {
	Endpoint, Tunnel v1alpha1.Endpoint
	CABundle         string
	Image            string
	Replicas         int32
	App              string // the pods' label k8s-app
	Budget           bool

	Domain, DNSAddress string
	Addresses          []string
	Family             string

	ClusterInfo, ClusterConfiguration string
	Configuration                     string // of the kubelet or kube-proxy
}

// render returns the built-in add-on of that name.
func render(name string, v values) Addon {
	var text strings.Builder
	if err := manifests.ExecuteTemplate(&text, name+".yaml", v); err != nil {
		return failed(name, fmt.Sprintf("rendering the manifests: %v", err))
	}
	addon := Addon{Name: name, Image: v.Image}
	for document := range strings.SplitSeq(text.String(), "\n---\n") {
		var object Object
		if err := yaml.UnmarshalStrict([]byte(document), &object); err != nil {
			return failed(name, fmt.Sprintf("rendering the manifests: %v", err))
		}
		addon.Objects = append(addon.Objects, object)
	}
	return addon
}

func toJSON(value any) (string, error) {
	raw, err := json.Marshal(value)
	return string(raw), err
}

// Digest returns the SHA-256 of a text in hex.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// configuration returns a component's configuration file: the defaults, with the user's JSON merged over them.
func configuration(apiVersion, kind string, defaults map[string]any, user []byte) (string, error) {
	var overrides map[string]any
	if err := yaml.Unmarshal(user, &overrides); err != nil {
		return "", err
	}
	for key, want := range map[string]string{"apiVersion": apiVersion, "kind": kind} {
		if have, set := overrides[key]; set && have != want {
			return "", fmt.Errorf("%s must be %s, or be omitted", key, want)
		}
		defaults[key] = want
	}
	raw, err := yaml.Marshal(merge(defaults, overrides))
	return string(raw), err
}

// merge replaces lists and scalars, and merges objects.
func merge(base, overrides map[string]any) map[string]any {
	merged := maps.Clone(base)
	for key, value := range overrides {
		baseObject, baseIsObject := base[key].(map[string]any)
		overrideObject, overrideIsObject := value.(map[string]any)
		if baseIsObject && overrideIsObject {
			value = merge(baseObject, overrideObject)
		}
		merged[key] = value
	}
	return merged
}
