package argocd

import (
	"encoding/json"
	"net/url"
	"reflect"
	"strconv"
	"strings"

	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// application has the fields of an Argo CD Application's spec that affect what it applies.
type application struct {
	Project        string       `json:"project"`
	Source         *argoSource  `json:"source"`
	Sources        []argoSource `json:"sources"`
	SourceHydrator struct {
		DrySource *argoSource `json:"drySource"`
	} `json:"sourceHydrator"`
	Destination struct {
		Name      string `json:"name"`
		Server    string `json:"server"`
		Namespace string `json:"namespace"`
	} `json:"destination"`
}

type argoSource struct {
	RepoURL        string         `json:"repoURL"`
	TargetRevision string         `json:"targetRevision"`
	Path           string         `json:"path"`
	Chart          string         `json:"chart"`
	Ref            string         `json:"ref"`
	Plugin         map[string]any `json:"plugin"`
	Helm           *argoHelm      `json:"helm"`
	Kustomize      *argoKustomize `json:"kustomize"`
	Directory      *argoDirectory `json:"directory"`

	field []string      // Its path in the Application.
	files *source.Files // Its repository.
}

type argoDirectory struct {
	Recurse                bool   `json:"recurse"`
	Include                string `json:"include"`
	Exclude                string `json:"exclude"`
	DisableExtensionFilter bool   `json:"disableExtensionFilter"`
	// Jsonnet is not rendered. It is decoded because setting it makes Argo CD treat the source as a directory.
	Jsonnet struct {
		ExtVars []any    `json:"extVars"`
		TLAs    []any    `json:"tlas"`
		Libs    []string `json:"libs"`
	} `json:"jsonnet"`
}

type argoHelm struct {
	ReleaseName             string         `json:"releaseName"`
	Namespace               string         `json:"namespace"`
	ValueFiles              []string       `json:"valueFiles"`
	IgnoreMissingValueFiles bool           `json:"ignoreMissingValueFiles"`
	Values                  string         `json:"values"`
	ValuesObject            map[string]any `json:"valuesObject"`
	SkipCRDs                bool           `json:"skipCrds"`
	SkipSchemaValidation    bool           `json:"skipSchemaValidation"`
	KubeVersion             string         `json:"kubeVersion"`
	APIVersions             []string       `json:"apiVersions"`
	Parameters              []struct {
		Name        string `json:"name"`
		Value       string `json:"value"`
		ForceString bool   `json:"forceString"`
	} `json:"parameters"`
	FileParameters []struct {
		Name string `json:"name"`
		Path string `json:"path"`
	} `json:"fileParameters"`

	// These do not affect the output, but setting one makes Argo CD treat the source as a Helm chart.
	Version         string `json:"version"`
	PassCredentials bool   `json:"passCredentials"`
	SkipTests       bool   `json:"skipTests"`
}

type argoKustomize struct {
	NamePrefix              string            `json:"namePrefix"`
	NameSuffix              string            `json:"nameSuffix"`
	Namespace               string            `json:"namespace"`
	Images                  []string          `json:"images"`
	CommonLabels            map[string]string `json:"commonLabels"`
	LabelWithoutSelector    bool              `json:"labelWithoutSelector"`
	LabelIncludeTemplates   bool              `json:"labelIncludeTemplates"`
	CommonAnnotations       map[string]string `json:"commonAnnotations"`
	Patches                 []types.Patch     `json:"patches"`
	Components              []string          `json:"components"`
	IgnoreMissingComponents bool              `json:"ignoreMissingComponents"`
	Replicas                []struct {
		Name  string      `json:"name"`
		Count json.Number `json:"count"`
	} `json:"replicas"`
}

// sources returns the source of the hydrator, or else spec.sources, or else spec.source.
func (a *application) sources() []argoSource {
	if dry := a.SourceHydrator.DrySource; dry != nil {
		dry.field = []string{"spec", "sourceHydrator", "drySource"}
		return []argoSource{*dry}
	}
	if len(a.Sources) == 0 && a.Source != nil {
		a.Source.field = []string{"spec", "source"}
		return []argoSource{*a.Source}
	}
	for i := range a.Sources {
		a.Sources[i].field = []string{"spec", "sources", strconv.Itoa(i)}
	}
	return a.Sources
}

// cluster returns the name of the destination, which is empty for Argo CD's own cluster.
func (a *application) cluster() string {
	name := a.Destination.Name
	if server, err := url.Parse(a.Destination.Server); name == "" && err == nil {
		name = strings.ReplaceAll(server.Host, ":", "-")
	}
	if name == "in-cluster" || strings.HasPrefix(name, "kubernetes.default") {
		return ""
	}
	return strings.ReplaceAll(name, "/", "-")
}

// unlessEmpty drops options that set nothing, as Argo CD does before it chooses the tool.
func unlessEmpty[T any](options *T) *T {
	if options == nil || isEmpty(reflect.ValueOf(*options)) {
		return nil
	}
	return options
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() != reflect.Struct {
		return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
	}
	for i := range v.NumField() {
		if !isEmpty(v.Field(i)) {
			return false
		}
	}
	return true
}

// tools returns the names of the tools that a source has options for.
func (s *argoSource) tools() (names []string) {
	for name, given := range map[string]bool{
		"directory": s.Directory != nil, "helm": s.Helm != nil, "kustomize": s.Kustomize != nil, "plugin": s.Plugin != nil,
	} {
		if given {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

// Destination names the cluster of an Application. It is empty for Argo CD's own.
func Destination(o *build.Object) string {
	var spec application
	_ = o.DecodeSpec(&spec) // Apply reports an invalid spec.
	return spec.cluster()
}

// VisitGitSources calls visit with the repository URL and path of each source that is not a remote chart.
func VisitGitSources(o *build.Object, visit func(url, path string)) {
	var spec application
	_ = o.DecodeSpec(&spec) // Apply reports an invalid spec.
	for _, s := range spec.sources() {
		if s.Chart == "" {
			visit(s.RepoURL, s.Path)
		}
	}
}
