package build

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Unrendered wraps the error of a part that is valid but is not rendered, such as a remote chart.
type Unrendered struct {
	error
	class  rendered.Class
	remedy rendered.Remedy
}

// Remedies tell the user how to make an unrendered part reviewable.
const (
	FetchRemote  rendered.Remedy = "run with --fetch-remote"
	CommitValues rendered.Remedy = "commit the values that tenants need unencrypted, and apply the others separately"
	CommitOutput rendered.Remedy = "commit the manifests that it produces"
	CommitOwner  rendered.Remedy = "commit the Application, HelmRelease or Kustomization that uses it"
	ListTargets  rendered.Remedy = "generate its Applications from a list or from this repository"
)

// Opaque marks an error as that of a part which cannot be rendered from the repository alone.
func Opaque(remedy rendered.Remedy, err error) error { return Unrendered{err, rendered.Opaque, remedy} }

// Skipped returns the error for an owner that has the skip annotation.
func Skipped(err error) error { return Unrendered{err, rendered.Skipped, "remove the annotation"} }

// OpaqueAt returns the error for an object that needs something which is not in the repository.
func (o *Object) OpaqueAt(remedy rendered.Remedy, field, format string, args ...any) error {
	return Opaque(remedy, o.ErrorAt(field, "%s %s is not rendered, because %s", o.GetKind(), o.GetName(), fmt.Sprintf(format, args...)))
}

// Failure is a part of a repository that was not rendered, so that its objects are unknown.
type Failure struct {
	rendered.Gap
	Owner *Object // The owner that would apply the objects, if it is known.
	Entry string  // The file or folder that cannot be built, if that is the cause.
	Name  string  // Distinguishes the failure's cell from the others of its region.
}

// NewFailure converts an error. The failure is a mistake in the files unless all joined errors are [Unrendered].
func NewFailure(err error) (f Failure) {
	f.Err = withoutQuotedInput(err)
	for _, one := range SplitErrors(err) {
		var u Unrendered
		if !errors.As(one, &u) {
			return Failure{Gap: rendered.Gap{Err: f.Err}}
		}
		f.Class, f.Remedy = u.class, u.remedy
	}
	return f
}

// ObjectFailure returns the failure of a single object.
func ObjectFailure(o *Object, err error) Failure {
	f := NewFailure(err)
	f.Key, f.Subject, f.File, f.Namespace = Identity(o.Unstructured, ""), subjectOf(o), o.File, o.GetNamespace()
	f.SetInputs(o.Object)
	if !IsDeployer(o) && !IsRelease(o) {
		f.Suspect, f.Sign = IsMetapilot(o), ""
	}
	return f
}

func subjectOf(o *Object) string {
	return o.GetKind() + " " + strings.TrimPrefix(o.GetNamespace()+"/", "/") + o.GetName()
}

// IsMistake reports whether the files are wrong, as opposed to incomplete.
func (f Failure) IsMistake() bool { return f.Class == rendered.Mistake }

// SetInputs records the values that determine the unrendered objects, and whether they suggest Metapilot's objects.
func (f *Failure) SetInputs(inputs any) {
	text, _ := json.Marshal(inputs) // They were decoded from YAML.
	f.Inputs = strings.ReplaceAll(string(text), SkipAnnotation, "")
	f.Sign = suspicionReason(inputs, f.Inputs)
	f.Suspect = f.Sign != ""
}

// SetScope records the scope in which the failure occurred, and makes its key unique to that scope.
func (f *Failure) SetScope(scope string) {
	f.Key, f.Scopes = strings.TrimSpace(scope+" "+f.Entry+" "+f.Key), []string{scope}
	f.Subject, f.File = cmp.Or(f.Subject, f.Entry), cmp.Or(f.File, f.Entry)
	if f.Evidence == nil {
		f.Evidence = f.Paths
	}
}

// Result is the outcome of building files or folders.
type Result struct {
	Objects  []Object
	Failures []Failure
	Local    bool // The objects come from files of this repository.
}

// Add adds the objects of a file or folder, or its failure.
func (b *Result) Add(entry string, objects []Object, err error) {
	if err != nil {
		f := NewFailure(err)
		f.Entry, f.Paths = entry, []string{entry}
		b.Failures = append(b.Failures, f)
		return
	}
	b.Objects = append(b.Objects, objects...)
}

// Merge adds another result.
func (b *Result) Merge(other Result) {
	b.Objects, b.Failures = append(b.Objects, other.Objects...), append(b.Failures, other.Failures...)
	b.Local = b.Local || other.Local
}

// SetSource records the folder and branch that an owner has built.
func (b *Result) SetSource(folder, branch string) {
	b.Local = true
	for i := range b.Objects {
		b.Objects[i].Origin.Folder, b.Objects[i].Origin.Branch = folder, branch
	}
}

// TolerateTemplates marks unparsable files that contain {{ or {% as another tool's templates, instead of as mistakes.
func (b *Result) TolerateTemplates(r *Repository) {
	for i := range b.Failures {
		if text, _ := r.ReadBytes(b.Failures[i].Entry); bytes.Contains(text, []byte("{{ ")) || bytes.Contains(text, []byte("{% ")) {
			b.Failures[i].Class = rendered.Opaque
		}
	}
}

// SplitErrors returns the errors that have been joined.
func SplitErrors(err error) (all []error) {
	many, joined := err.(interface{ Unwrap() []error }) // Not errors.As: only a top-level errors.Join is split.
	switch {
	case err == nil:
		return nil
	case !joined:
		return []error{err}
	}
	for _, one := range many.Unwrap() {
		all = append(all, SplitErrors(one)...)
	}
	return all
}

// Messages returns the message of each of the joined errors.
func Messages(err error) (all []string) {
	for _, one := range SplitErrors(err) {
		all = append(all, one.Error())
	}
	return all
}

// MissingFolder returns the error of an owner whose path does not exist.
func (o *Object) MissingFolder(field, folder, branch string) error {
	if branch != "" {
		return o.OpaqueAt(CommitOutput, field, "its path %s is on the branch %s, and not in this revision", folder, branch)
	}
	return o.ErrorAt(field, "%s %s: %s is not a directory in this repository", o.GetKind(), o.GetName(), folder)
}

// SetFailureOwner records the owner on each failure. If the owner has unknown values, its failures are not mistakes.
func (b *Result) SetFailureOwner(owner *Object) {
	for i := range b.Failures {
		f := &b.Failures[i]
		if f.IsMistake() && (owner.Unknown != nil || IsEncrypted(owner)) {
			f.Class, f.Remedy = rendered.Opaque, CommitValues
		}
		if f.Entry == "" && f.Subject != "" { // It is about a single object.
			continue
		}
		f.Owner, f.Gap.Owner = owner, owner.Cluster.Describe(owner, DefaultNamespace)
		if f.Entry == "" {
			f.Subject, f.File = subjectOf(owner), owner.File
		}
		if IsRelease(owner) {
			f.Namespace = cmp.Or(StringAt(owner, "spec", "targetNamespace"), owner.GetNamespace())
		}
	}
}
