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

// NotRenderedError wraps the error of a part that is valid but is not rendered, such as a remote chart.
type NotRenderedError struct {
	error
	class  rendered.FailureClass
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

// NotRenderable marks an error as a warning about a valid part that cannot be rendered from the repository alone.
func NotRenderable(remedy rendered.Remedy, err error) error {
	return NotRenderedError{err, rendered.NotRenderable, remedy}
}

// Skipped returns the error for a Flux or Argo CD object that has the skip annotation.
func Skipped(err error) error {
	return NotRenderedError{err, rendered.Skipped, "remove the annotation"}
}

// NotRenderableAt returns the warning for an object that needs something which is not in the repository. The message
// starts with the position of field, or of the object if field is empty.
func (o *Object) NotRenderableAt(remedy rendered.Remedy, field, format string, args ...any) error {
	return NotRenderable(remedy, o.ErrorAt(field, "%s %s is not rendered, because %s", o.GetKind(), o.GetName(), fmt.Sprintf(format, args...)))
}

// Failure is a file, chart or object that was not rendered: an error if its files are invalid, otherwise a warning.
type Failure struct {
	rendered.UnrenderedPart
	Owner *Object // The Flux or Argo CD object that would apply the objects, if it is known.
	Entry string  // The file or folder that cannot be built, if that is the cause.
	Name  string  // Distinguishes the failure's entry in the report from the others of its region.
}

// NewFailure converts an error. The files count as invalid unless all joined errors are a [NotRenderedError].
func NewFailure(err error) (f Failure) {
	f.Err = withoutQuotedInput(err)
	for _, one := range SplitErrors(err) {
		var u NotRenderedError
		if !errors.As(one, &u) {
			return Failure{Err: f.Err}
		}
		f.Class, f.Remedy = u.class, u.remedy
	}
	return f
}

// ObjectFailure returns the failure of a single object.
func ObjectFailure(o *Object, err error) Failure {
	f := NewFailure(err)
	f.Key = Identity(o.Unstructured, "")
	f.Subject, f.File, f.Namespace = subjectOf(o), o.File, o.GetNamespace()
	f.SetInputs(o.Object)
	if !IsDeployer(o) && !IsRelease(o) { // The object applies no others, so only its own kind matters.
		f.FailsReview, f.FailureHint = IsMetapilot(o), ""
	}
	return f
}

// DowngradeToUnknownValues turns the failure of an object into a warning that some of its values are unknown. isValid
// is true if the object passes validation. It is then rendered, so only its unknown values need a review.
func (f *Failure) DowngradeToUnknownValues(o *Object, isValid bool) {
	f.Err = o.NotRenderableAt(CommitValues, "", "%s", o.Unknown.Reason)
	f.Class, f.Remedy = rendered.NotRenderable, CommitValues
	f.Partial = isValid
	if isValid {
		f.Inputs = o.Unknown.Inputs
	} else {
		f.Inputs += o.Unknown.Inputs
	}
}

func subjectOf(o *Object) string {
	return o.GetKind() + " " + strings.TrimPrefix(o.GetNamespace()+"/", "/") + o.GetName()
}

// HasInvalidFiles reports whether the files are wrong, as opposed to incomplete.
func (f Failure) HasInvalidFiles() bool { return f.Class == rendered.InvalidFiles }

// SetInputs records the values that determine the unrendered objects. If the values suggest Metapilot's objects, it
// sets FailsReview, so that a change to them fails the review, and puts the reason in FailureHint.
func (f *Failure) SetInputs(inputs any) {
	text, _ := json.Marshal(inputs) // They were decoded from YAML.
	f.Inputs = strings.ReplaceAll(string(text), SkipAnnotation, "")
	f.FailureHint = metapilotHint(inputs, f.Inputs)
	f.FailsReview = f.FailureHint != ""
}

// AttributeTo records the ID of the root folder or object whose rendering failed, and makes the key unique to that ID.
func (f *Failure) AttributeTo(id string) {
	f.Key = strings.TrimSpace(id + " " + f.Entry + " " + f.Key)
	f.Scopes = []string{id}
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

// TolerateTemplates only warns about unparsable files that contain {{ or {%, as they are another tool's templates.
func (b *Result) TolerateTemplates(r *Repository) {
	for i := range b.Failures {
		if text, _ := r.ReadBytes(b.Failures[i].Entry); bytes.Contains(text, []byte("{{ ")) || bytes.Contains(text, []byte("{% ")) {
			b.Failures[i].Class = rendered.NotRenderable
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
		return o.NotRenderableAt(CommitOutput, field, "its path %s is on the branch %s, and not in this revision", folder, branch)
	}
	return o.ErrorAt(field, "%s %s: %s is not a directory in this repository", o.GetKind(), o.GetName(), folder)
}

// SetFailureOwner records on each failure the Flux or Argo CD object that was being rendered. If that owner has unknown
// values, its errors become warnings, because the real values may be valid.
func (b *Result) SetFailureOwner(owner *Object) {
	for i := range b.Failures {
		f := &b.Failures[i]
		if f.HasInvalidFiles() && (owner.Unknown != nil || IsEncrypted(owner)) {
			f.Class, f.Remedy = rendered.NotRenderable, CommitValues
		}
		if f.Entry == "" && f.Subject != "" { // The failure is about a single object that the owner applies.
			continue
		}
		f.Owner, f.UnrenderedPart.Owner = owner, owner.Cluster.Describe(owner, DefaultNamespace)
		if f.Entry == "" {
			f.Subject, f.File = subjectOf(owner), owner.File
		}
		if IsRelease(owner) {
			f.Namespace = cmp.Or(StringAt(owner, "spec", "targetNamespace"), owner.GetNamespace())
		}
	}
}
