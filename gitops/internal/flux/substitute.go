package flux

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/envsubst"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

type postBuild struct {
	Substitute     map[string]string `json:"substitute"`
	Strategy       string            `json:"substituteStrategy"`
	SubstituteFrom []struct {
		Kind     string `json:"kind"`
		Name     string `json:"name"`
		Optional bool   `json:"optional"`
	} `json:"substituteFrom"`
}

// ErrNotAppliedYet marks a missing object that another Kustomization may still apply.
var ErrNotAppliedYet = errors.New("not applied yet")

// variables are the postBuild substitution variables of a Flux Kustomization.
type variables struct {
	values        map[string]string
	unknown       map[string]*build.UnknownValues
	missingSource string // A substituteFrom source that is not in Git, and so may define any other variable.
	// optional is true if all missing sources are optional, so that the variables' defaults may apply.
	optional bool
	files    []string

	missingInputs string // The names and SealedSecret or ExternalSecret specs of missing sources, to detect changes.
}

// variablesOf collects the variables of a Kustomization. It returns nil if Flux substitutes nothing.
func variablesOf(r *build.Repository, c *build.Cluster, owner *build.Object, p *postBuild) (*variables, error) {
	if p == nil {
		return nil, nil
	}
	v := &variables{values: map[string]string{}, unknown: map[string]*build.UnknownValues{}, optional: true}
	for i, from := range p.SubstituteFrom {
		config, found := c.Config(from.Kind, owner.GetNamespace(), from.Name)
		switch {
		case !found && !c.ConfigsComplete:
			return nil, ErrNotAppliedYet
		case !found:
			producer := secretProducerSpec(c, owner.GetNamespace(), from.Name)
			v.missingSource = from.Kind + " " + from.Name
			v.optional = v.optional && from.Optional && producer == ""
			v.missingInputs += v.missingSource + producer
			continue
		}
		r.ValueSources.Store(config.Unstructured, true)
		if err := v.addFrom(&config); err != nil {
			return nil, owner.ErrorAt(fmt.Sprintf("spec.postBuild.substituteFrom[%d]", i), "Kustomization %s: %w", owner.GetName(), err)
		}
	}
	v.add(owner, p.Substitute)
	if len(v.values) == 0 && v.missingSource == "" && p.Strategy != "Always" {
		return nil, nil
	}
	return v, nil
}

func (v *variables) addFrom(config *build.Object) error {
	data, err := build.DataOf(config)
	v.add(config, data)
	for name, value := range data {
		if build.IsEncrypted(config) && strings.HasPrefix(value, "ENC[") {
			reason := fmt.Sprintf("the variable %s is encrypted in %s %s", name, config.GetKind(), config.GetName())
			v.values[name], v.unknown[name] = placeholder(name), &build.UnknownValues{Reason: reason, Inputs: value}
		}
	}
	return err
}

// add sets variables. A value that still contains ${...} inherits the unknown values of the object that defines it.
func (v *variables) add(from *build.Object, values map[string]string) {
	v.files = append(v.files, from.File)
	for name, value := range values {
		v.values[name], v.unknown[name] = value, nil
		if strings.Contains(value, "${") {
			v.unknown[name] = from.Unknown
		}
	}
}

func placeholder(name string) string { return "${" + name + "}" }

// substitute replaces the variables in the built objects. An object for which that fails becomes a failure.
func substitute(r *build.Repository, v *variables, owner *build.Object, built *build.Result) {
	const optOut = "kustomize.toolkit.fluxcd.io/substitute"
	if v == nil {
		return
	}
	objects := built.Objects
	built.Objects = nil
	for _, o := range objects {
		if o.GetLabels()[optOut] != "disabled" && o.GetAnnotations()[optOut] != "disabled" {
			unsetErr, err := v.substituteIn(&o)
			if unsetErr != nil && build.IsMetapilot(&o) {
				err = unsetErr
			}
			withPosition := func(err error) error {
				return o.ErrorAt("", "%s %s: postBuild of Kustomization %s: %w", o.GetKind(), o.GetName(), owner.GetName(), err)
			}
			if err != nil {
				built.Failures = append(built.Failures, build.ObjectFailure(&o, withPosition(err)))
				continue
			}
			if unsetErr != nil {
				r.UnsetVariables = append(r.UnsetVariables, withPosition(unsetErr).Error())
			}
		}
		built.Objects = append(built.Objects, o)
	}
}

// substituteIn replaces the variables in one object, and leaves those with unknown values as written. An unset variable
// without a default becomes empty, as before Flux 2.9; unsetErr is then the error that later versions report.
func (v *variables) substituteIn(o *build.Object) (unsetErr, err error) {
	if !hasDollar(o.Object) {
		return nil, nil
	}
	raw, err := yaml.Marshal(o.Object)
	if err != nil {
		return nil, err
	}
	text, unsetErr := envsubst.Eval(string(raw), v.lookup(o, true))
	if unsetErr != nil {
		if text, err = envsubst.Eval(string(raw), v.lookup(o, false)); err != nil {
			return nil, err
		}
	}
	if v.missingSource != "" {
		unsetErr = nil
	}
	substituted := &unstructured.Unstructured{}
	raw, err = yaml.YAMLToJSON([]byte(text))
	if err == nil {
		err = substituted.UnmarshalJSON(raw)
	}
	if err == nil {
		o.Unstructured, o.Patches = substituted, slices.Concat(o.Patches, v.files)
	}
	return unsetErr, err
}

// lookup returns the variable resolver for envsubst. It records on the object which unknown variables were used.
func (v *variables) lookup(o *build.Object, strict bool) func(string) (string, bool) {
	return func(name string) (string, bool) {
		value, defined := v.values[name]
		unknown := v.unknown[name]
		// If the missing sources are optional, the strict pass leaves the variable unset, so that its default applies.
		if !defined && v.missingSource != "" && (!strict || !v.optional) {
			value, defined = placeholder(name), true
			unknown = &build.UnknownValues{Reason: fmt.Sprintf("the variable %s may be in %s, which is not in this repository", name, v.missingSource)}
			unknown.Inputs = v.missingInputs
		}
		if unknown != nil {
			previous := cmp.Or(o.Unknown, &build.UnknownValues{Reason: unknown.Reason})
			o.Unknown = &build.UnknownValues{Reason: previous.Reason, Inputs: previous.Inputs + unknown.Inputs}
		}
		return strings.ReplaceAll(value, "\n", ""), defined || !strict
	}
}

func hasDollar(value any) bool {
	switch v := value.(type) {
	case string:
		return strings.Contains(v, "$")
	case []any:
		return slices.ContainsFunc(v, hasDollar)
	case map[string]any:
		for key, inner := range v {
			if hasDollar(key) || hasDollar(inner) {
				return true
			}
		}
	}
	return false
}
