package gitops

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/rendered"
)

// unrendered marks an error as no mistake in the repository.
type unrendered struct {
	error
	class rendered.Class
}

func opaque(err error) error { return unrendered{err, rendered.Opaque} }

// opaqueAt returns the error for an object that needs something which is not in the repository.
func (o *object) opaqueAt(field, format string, args ...any) error {
	return opaque(o.errorAt(field, "%s %s is not rendered, because %s", o.GetKind(), o.GetName(), fmt.Sprintf(format, args...)))
}

// failure is a part of a repository whose objects are unknown.
type failure struct {
	rendered.Gap
	entry string // The file or folder that cannot be built, if that is the cause.
	name  string // Distinguishes the failure's cell from the others of its region.
}

// newFailure returns a mistake if any of the joined errors is one.
func newFailure(err error) (f failure) {
	f.Err = withoutQuotedInput(err)
	for _, one := range split(err) {
		var u unrendered
		if !errors.As(one, &u) {
			return failure{Gap: rendered.Gap{Err: f.Err}}
		}
		f.Class = u.class
	}
	return f
}

// objectFailure returns the failure of a single object.
func objectFailure(o *object, err error) failure {
	f := newFailure(err)
	f.Key, f.Subject, f.File, f.Namespace = identity(o.Unstructured, ""), subjectOf(o), o.file, o.GetNamespace()
	f.setInputs(o.Object)
	f.Suspect = isOurs(o) || f.Suspect && (isDeployer(o) || isRelease(o))
	return f
}

func subjectOf(o *object) string {
	return o.GetKind() + " " + strings.TrimPrefix(o.GetNamespace()+"/", "/") + o.GetName()
}

func (f failure) isMistake() bool { return f.Class == rendered.Mistake }

// isRemote reports whether the failure is an owner that applies nothing of this repository.
func (f failure) isRemote() bool { return !f.isMistake() && f.entry == "" && len(f.Evidence) == 0 }

// setInputs records the values that determine the failure's objects.
func (f *failure) setInputs(inputs any) {
	text, _ := json.Marshal(inputs) // They were decoded from YAML.
	f.Inputs = strings.ReplaceAll(string(text), skipAnnotation, "")
	f.Suspect = mentionsMetapilot.MatchString(f.Inputs) || namesTenants(inputs)
}

// assign makes the failure one of a scope.
func (f *failure) assign(scope string) {
	f.Key, f.Scopes = strings.TrimSpace(scope+" "+f.entry+" "+f.Key), []string{scope}
	f.Subject, f.File = cmp.Or(f.Subject, f.entry), cmp.Or(f.File, f.entry)
	if f.Evidence == nil {
		f.Evidence = f.Paths
	}
}

// scheduling are the fields of Flux's and Argo CD's kinds that do not affect which objects are applied.
var scheduling = []string{"interval", "retryInterval", "timeout", "dependsOn", "wait", "healthChecks", "driftDetection"}

// inputsOf returns the spec of an owner, with the sources and values that it refers to.
func (r *repository) inputsOf(c *cluster, o *object) map[string]any {
	specOf := func(o *object) map[string]any {
		spec, _ := o.Object["spec"].(map[string]any)
		spec = maps.Clone(spec)
		maps.DeleteFunc(spec, func(field string, _ any) bool { return slices.Contains(scheduling, field) })
		return spec
	}
	var refs struct {
		SourceRef, ChartRef sourceRef
		Chart               struct{ Spec struct{ SourceRef sourceRef } }
		ValuesFrom          []sourceRef
	}
	_ = convert(o.Object["spec"], &refs) // Rendering reports an invalid spec.
	var sources, values []any
	for _, ref := range []sourceRef{refs.SourceRef, refs.ChartRef, refs.Chart.Spec.SourceRef} {
		if source, found := r.sourceOf(c, o, ref); found {
			sources = append(sources, specOf(&source))
		}
	}
	for _, ref := range refs.ValuesFrom {
		if config, found := r.sourceOf(c, o, ref); found {
			data, _ := dataOf(&config)
			values = append(values, data)
		}
	}
	if o.unknown != nil {
		values = append(values, o.unknown.inputs)
	}
	return map[string]any{"name": o.GetName(), "spec": specOf(o), "sources": sources, "values": values}
}

// attribute completes the failures of an owner itself, as opposed to those of its files and objects.
func (r *repository) attribute(c *cluster, owner *object, failures []failure) {
	r.inputs.Store(owner.scope(), func() string {
		var f failure
		f.setInputs(r.inputsOf(c, owner))
		return f.Inputs
	})
	for i := range failures {
		f := &failures[i]
		if f.isMistake() && (owner.unknown != nil || isEncrypted(owner)) {
			f.Class = rendered.Opaque
		}
		if f.entry != "" || f.Subject != "" {
			continue
		}
		f.Subject, f.File = subjectOf(owner), owner.file
		if f.Inputs == "" {
			f.setInputs(r.inputsOf(c, owner))
			f.Evidence = slices.Concat(f.Paths, r.evidenceOf(owner))
		}
		if isRelease(owner) {
			f.Namespace = cmp.Or(stringAt(owner, "spec", "targetNamespace"), owner.GetNamespace())
		}
	}
}

// result is the outcome of building files or folders.
type result struct {
	objects  []object
	failures []failure
	local    bool // It comes from files of this repository.
}

func (b *result) add(entry string, objects []object, err error) {
	if err != nil {
		f := newFailure(err)
		f.entry, f.Paths = entry, []string{entry}
		b.failures = append(b.failures, f)
		return
	}
	b.objects = append(b.objects, objects...)
}

func (b *result) merge(other result) {
	b.objects, b.failures = append(b.objects, other.objects...), append(b.failures, other.failures...)
	b.local = b.local || other.local
}

// setSource records the folder and branch that an owner has built.
func (b *result) setSource(folder, branch string) {
	b.local = true
	for i := range b.objects {
		b.objects[i].origin.Folder, b.objects[i].origin.Branch = folder, branch
	}
}

// tolerateTemplates takes the files that do not parse and have placeholders for the templates of another tool.
func (b *result) tolerateTemplates(r *repository) {
	for i := range b.failures {
		if text, _ := r.readBytes(b.failures[i].entry); bytes.Contains(text, []byte("{{ ")) || bytes.Contains(text, []byte("{% ")) {
			b.failures[i].Class = rendered.Opaque
		}
	}
}
