package build

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Place is the location of a YAML document.
type Place struct {
	File       string
	Root       *yamlv3.Node
	LineOffset int // lines in the file before the document
}

// At returns FILE:LINE of a path, or of its closest existing parent, and how many of its elements exist.
func (p Place) At(path ...string) (where string, found int) {
	if p.Root == nil {
		return p.File, 0
	}
	_, line, found := manifest.Descend(p.Root, path...)
	return fmt.Sprintf("%s:%d", p.File, p.LineOffset+line), found
}

// Object is a Kubernetes object with its origin.
type Object struct {
	*unstructured.Unstructured
	Place
	Entry      string            // The file or kustomization folder that was built to produce it.
	Cluster    *Cluster          // Where it is applied.
	Target     *Cluster          // For a HelmRelease with a kubeConfig, where its objects are.
	ApplierIDs []string          // The root folder and the IDs of the owners that apply it, outermost first.
	Patches    []string          // Files that may have changed it since it was read, in the order of their application.
	Generated  map[string]string // For a generated ConfigMap or Secret, the file of each key.
	Layers     []Layer           // For the output of a chart, its values.
	Homes      []Home            // Where a ScalingPolicy can be added beside it.
	Origin     rendered.Origin   // The owner (a Flux or Argo CD object) and the chart that apply it.
	Unknown    *UnknownValues    // Nil unless some of its values are encrypted or not in the repository.
}

// ID identifies the object across revisions, by its root folder, its remote cluster if any, its kind and its name.
func (o *Object) ID() string {
	where := o.RootFolder()
	if o.Cluster != nil && o.Cluster.Placement == NamedCluster {
		where += " " + o.Cluster.Name
	}
	return strings.TrimSpace(where + " " + Identity(o.Unstructured, ""))
}

// RootFolder returns the top-level folder whose rendering led to the object, or the empty string.
func (o *Object) RootFolder() string {
	if len(o.ApplierIDs) == 0 {
		return ""
	}
	return o.ApplierIDs[0]
}

// ApplierIDsWithSelf returns the ApplierIDs of the objects that this object applies: its own, followed by its ID.
func (o *Object) ApplierIDsWithSelf() []string { return append(slices.Clip(o.ApplierIDs), o.ID()) }

// Parse returns the objects of a file.
func Parse(name string, text []byte) ([]Object, error) {
	decoded, err := manifest.Decode(name, text)
	all := make([]Object, len(decoded))
	for i, o := range decoded {
		all[i] = Object{Unstructured: o.Unstructured, File: name, Root: o.Node, Entry: name}
	}
	return all, err
}

func (o *Object) is(group, kind string) bool {
	return o.GetKind() == kind && strings.HasPrefix(o.GetAPIVersion(), group+"/")
}

// ErrorAt returns an error that starts with the position of a field, given as a dotted path.
func (o *Object) ErrorAt(field, format string, args ...any) error {
	where, _ := o.At(manifest.SplitPath(field)...)
	return fmt.Errorf("%s: %w", where, fmt.Errorf(format, args...))
}

// DecodeSpec fills a struct with the fields of the object's spec that it has.
func (o *Object) DecodeSpec(into any) error {
	raw, err := json.Marshal(o.Object["spec"])
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		return o.ErrorAt("spec", "%s %s: %w", o.GetKind(), o.GetName(), err)
	}
	return nil
}

var yamlLine = regexp.MustCompile(`^(?:yaml: )?(?:unmarshal errors:\s*)?line (\d+): `)

// WithFileAndLine rewrites a YAML parser's error as FILE:LINE: MESSAGE.
func WithFileAndLine(name string, lineOffset int, err error) error {
	message := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "error converting YAML to JSON: "), "yaml: ")
	if found := yamlLine.FindStringSubmatch(message); found != nil {
		line, _ := strconv.Atoi(found[1])
		return fmt.Errorf("%s:%d: %s", name, lineOffset+line, message[len(found[0]):])
	}
	if strings.HasPrefix(message, "found ") || strings.HasPrefix(message, "mapping values") { // The scanner omits line 1.
		return fmt.Errorf("%s:%d: %s", name, lineOffset+1, message)
	}
	return fmt.Errorf("%s: %s", name, message)
}

// StringAt returns a field, or the empty string.
func StringAt(o *Object, path ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

// UnknownField matches the error of a strict decoder, and captures the field.
var UnknownField = regexp.MustCompile(`unknown field "(.*)"`)

// Home is a place where a ScalingPolicy can be added beside an object. See gitops.Home.
type Home struct {
	Values                string
	Line                  int
	Folder, Kustomization string
}
