package kustomize

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/kustomize/kyaml/openapi"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/redact"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// Overlay changes a kustomization before it is built, as Flux and Argo CD do.
type Overlay struct {
	File  string // Where the change is written.
	Apply func(*types.Kustomization)
}

// Build builds the kustomization of a folder, without the parts that cannot be rendered. The overlay may be nil.
func Build(r *build.Repository, s *source.Files, folder string, overlay *Overlay) (built build.Result) {
	file := s.KustomizationFile(s.Resolve(folder))
	r.MarkUsed(file)
	k, err := Read(s, file)
	if err != nil {
		built.Add(folder, nil, err)
		return built
	}
	if overlay != nil {
		overlay.Apply(k)
	}
	refs := ReferencesOf(s, file, k)
	r.MarkUsed(refs.Names...)
	if overlay != nil {
		refs.patches = append(refs.patches, overlay.File)
	}
	objects, err := runChecked(r, refs, file, k)
	if err != nil {
		if refs.err == nil && len(refs.dropped) > 0 { // The kustomization may need a remote part or plugin that was left out.
			err = build.NotRenderable(refs.dropped[0].Remedy, fmt.Errorf("%w; without it: %w", refs.dropped[0].Err, err))
		} else if refs.err == nil && overlay != nil && len(Build(r, s, folder, nil).Failures) == 0 {
			err = fmt.Errorf("%s: %s", overlay.File, strings.TrimPrefix(err.Error(), file+": ")) // Blame the overlay.
		}
		return refs.failedBuild(folder, err)
	}
	for i := range objects {
		objects[i].Entry = folder
	}
	return build.Result{Objects: objects, Failures: refs.droppedFailure(folder, objects)}
}

// failedBuild returns the result of a failed build. It fails the review if the dropped parts may hold Metapilot's objects.
func (c *References) failedBuild(folder string, err error) (built build.Result) {
	built.Add(folder, nil, err)
	built.Failures[0].Paths = c.files()
	for _, dropped := range c.droppedFailure(folder, nil) {
		built.Failures[0].Paths = append(c.files(), dropped.Paths...)
		built.Failures[0].FailsReview = dropped.FailsReview
	}
	return built
}

// runChecked builds a kustomization unless its references have errors.
func runChecked(r *build.Repository, refs *References, file string, k *types.Kustomization) ([]build.Object, error) {
	for _, name := range refs.Resources { // Kustomize's own messages about syntax have no line.
		refs.err = errors.Join(refs.err, r.File(name).Err)
	}
	if refs.err != nil {
		return nil, refs.err
	}
	refs.addPatchTargets()
	key := refs.digest(k)
	if cached, found := r.BuildCache.Load(key); found {
		return slices.Clone(cached.([]build.Object)), nil
	}
	objects, err := run(r, refs, file, k)
	if err == nil {
		r.BuildCache.Store(key, objects)
	}
	return slices.Clone(objects), err
}

// digest hashes all inputs of a build. It is the cache key, so that a build runs once for all clusters and revisions.
func (c *References) digest(k *types.Kustomization) string {
	hash := sha256.New()
	top, _ := json.Marshal(k) // It was decoded from YAML.
	fmt.Fprintf(hash, "%q %q", top, c.patches)
	for _, name := range c.Names {
		text, _ := c.ReadBytes(name) // A folder has none.
		fmt.Fprintf(hash, "%q %q %d %s", name, c.Original(name), len(text), text)
	}
	return string(hash.Sum(nil))
}

func run(r *build.Repository, refs *References, file string, k *types.Kustomization) ([]build.Object, error) {
	keepOrigin := slices.Contains(k.BuildMetadata, types.OriginAnnotations)
	k.BuildMetadata = append(k.BuildMetadata, types.OriginAnnotations)
	resources, err := runKustomize(refs, file, k)
	if err != nil {
		return nil, cmp.Or(nameErrors(r, refs.Resources), err)
	}
	objects := make([]build.Object, len(resources))
	for i, res := range resources {
		if objects[i], err = toObject(r, res, refs, file, keepOrigin); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return objects, nil
}

// nameErrors reports missing names and names with a comma, on which kustomize fails without a line number.
func nameErrors(r *build.Repository, files []string) (err error) {
	for _, file := range files {
		for _, o := range r.File(file).Objects {
			if name := o.GetName(); name == "" || strings.Contains(name, ",") {
				err = errors.Join(err, build.Validate(&r.Files, &o))
			}
		}
	}
	return err
}

// ReferencesOf collects everything that the kustomization k, read from file, refers to.
func ReferencesOf(s *source.Files, file string, k *types.Kustomization) *References {
	refs := &References{Files: s, Names: []string{file}, generated: map[string]string{}, kustomizations: map[string]*types.Kustomization{}}
	refs.collect(file, k)
	for i := range refs.patches {
		refs.patches[i] = s.Original(refs.patches[i])
	}
	return refs
}

// toObject converts a resource that the kustomization in the file has produced.
func toObject(r *build.Repository, res *resource.Resource, refs *References, file string, keepOrigin bool) (o build.Object, err error) {
	origin, err := res.GetOrigin()
	if err == nil && !keepOrigin {
		err = res.SetOrigin(nil)
	}
	if err != nil {
		return o, err
	}
	written := r.Original(file)
	o = build.Object{File: written, Patches: refs.patches, Homes: []build.Home{{Folder: path.Dir(written), Kustomization: written}}}
	if o.Unstructured, err = fromResource(res); err != nil {
		return o, err
	}
	switch {
	case origin == nil: // A patch has replaced all annotations.
		o.Place = cmp.Or(placeOf(r, &o, refs.Resources), o.Place)
	case origin.Path != "":
		name := r.Join(path.Dir(file), origin.Path)
		o.Place = cmp.Or(placeOf(r, &o, []string{name}), build.Place{File: r.Original(name)})
	default: // A generator has produced it.
		o.File, o.Generated = r.Original(r.Join(path.Dir(file), origin.ConfiguredIn)), generatedFiles(refs.generated, o.GetName())
	}
	return o, nil
}

// generatedFiles returns the source file of each key of a generated ConfigMap or Secret. all is indexed by
// GENERATOR/KEY. Kustomize adds affixes to names, so the longest GENERATOR that name contains wins.
func generatedFiles(all map[string]string, name string) map[string]string {
	files := map[string]string{}
	for _, id := range slices.SortedFunc(maps.Keys(all), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }) {
		if generator, key, _ := strings.Cut(id, "/"); strings.Contains(name, generator) {
			files[key] = all[id]
		}
	}
	return files
}

// placeOf finds the manifest that a built object comes from, even if kustomize added a prefix or suffix to its name.
func placeOf(r *build.Repository, o *build.Object, files []string) (found build.Place) {
	best, kind, name := 0, o.GetKind(), o.GetName()
	for _, file := range files {
		objects := r.File(file).Objects
		for i := range objects {
			written := &objects[i]
			if written.Object["kind"] != kind || !strings.Contains(name, written.GetName()) {
				continue
			}
			score := 2*len(written.GetName()) + 1 // The longest name wins, and the same namespace breaks a tie.
			if written.GetNamespace() == o.GetNamespace() {
				score++
			}
			if score > best {
				best, found = score, written.Place
			}
		}
	}
	return found
}

func fromResource(res *resource.Resource) (*unstructured.Unstructured, error) {
	raw, err := res.MarshalJSON()
	if err != nil {
		return nil, err
	}
	u := &unstructured.Unstructured{}
	return u, u.UnmarshalJSON(raw)
}

// indexAnnotation identifies objects while they are transformed.
const indexAnnotation = "metapilot.io/render-index"

// Transform applies an overlay to objects that are built already. Its references are relative to the folder.
func Transform(r *build.Repository, s *source.Files, folder string, objects []build.Object, overlay *Overlay) ([]build.Object, error) {
	const input = "metapilot-objects.yaml"
	var text []byte
	for i, o := range objects {
		marked := o.DeepCopy()
		marked.SetAnnotations(build.Merged(marked.GetAnnotations(), map[string]string{indexAnnotation: strconv.Itoa(i)}))
		raw, err := marked.MarshalJSON()
		if err != nil {
			return nil, err
		}
		text = append(append(text, "---\n"...), raw...)
	}
	edited := *s
	edited.Edits = build.Merged(s.Edits, map[string][]byte{path.Join(folder, input): text})
	k := &types.Kustomization{Resources: []string{input}}
	overlay.Apply(k)
	file := path.Join(folder, "kustomization.yaml")
	refs := ReferencesOf(&edited, file, k)
	for _, f := range refs.dropped {
		refs.err = errors.Join(refs.err, f.Err)
	}
	r.MarkUsed(refs.Names...)
	if refs.err != nil {
		return nil, fmt.Errorf("%s: %w", overlay.File, refs.err)
	}
	resources, err := runKustomize(refs, file, k)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", overlay.File, strings.TrimPrefix(err.Error(), file+": "))
	}
	transformed := make([]build.Object, len(resources))
	for i, res := range resources {
		u, err := fromResource(res)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", overlay.File, err)
		}
		o := unmark(u, objects, build.Object{File: overlay.File, Entry: folder})
		o.Patches = slices.Concat(o.Patches, refs.patches, []string{overlay.File})
		transformed[i] = o
	}
	return transformed, nil
}

// unmark removes the index annotation from a transformed object, and restores the origin of the matching input.
func unmark(u *unstructured.Unstructured, inputs []build.Object, o build.Object) build.Object {
	annotations := u.GetAnnotations()
	index, err := strconv.Atoi(annotations[indexAnnotation])
	if err != nil { // It is new, or a patch has replaced all annotations.
		index = slices.IndexFunc(inputs, func(in build.Object) bool { return in.GetKind() == u.GetKind() && in.GetName() == u.GetName() })
	}
	if index >= 0 && index < len(inputs) {
		o = inputs[index]
	}
	delete(annotations, indexAnnotation)
	if len(annotations) == 0 {
		annotations = nil
	}
	u.SetAnnotations(annotations)
	o.Unstructured = u
	return o
}

// kustomizeLock protects kustomize's global OpenAPI schema, and the standard error while it is muted.
var kustomizeLock sync.Mutex

// runKustomize builds a kustomization as if it were the content of the file. Its references must have been checked.
func runKustomize(refs *References, file string, k *types.Kustomization) (resources []*resource.Resource, err error) {
	edited, err := refs.edited(file)
	if err != nil {
		return nil, err
	}
	kustomizeLock.Lock()
	defer kustomizeLock.Unlock()
	if refs.hasDeprecatedFields() {
		defer muteNotices()()
	}
	defer func() {
		if refs.customOpenAPI {
			openapi.ResetOpenAPI()
		}
		if cause := recover(); cause != nil { // Kustomize panics on some malformed patches.
			err = fmt.Errorf("%s: kustomize failed: %v", file, cause)
		}
	}()
	options := krusty.MakeDefaultOptions()
	options.LoadRestrictions = types.LoadRestrictionsNone // As in Flux.
	if k.SortOptions != nil {                             // Any other order logs a warning.
		options.Reorder = krusty.ReorderOptionUnspecified
	}
	files := kustomizeFS{FileSystem: filesys.MakeFsInMemory(), source: edited}
	built, err := krusty.MakeKustomizer(options).Run(files, files.absolute(path.Dir(file)))
	if err != nil {
		return nil, fmt.Errorf("%s: %s", file, redact.Patches(strings.ReplaceAll(err.Error(), files.absolute(".")+"/", "")))
	}
	return built.Resources(), nil
}

// mountPoint is where kustomize sees the Git repository.
const mountPoint = "/repository"

// kustomizeFS lets kustomize read the source files. The embedded empty file system supplies the unused methods.
type kustomizeFS struct {
	filesys.FileSystem
	source *source.Files
}

func (k kustomizeFS) absolute(name string) string { return path.Join(mountPoint, k.source.Full(name)) }

func (k kustomizeFS) name(absolute string) string {
	return k.source.Relative(path.Join(".", strings.TrimPrefix(path.Clean(absolute), mountPoint)))
}

func (k kustomizeFS) Exists(file string) bool { return k.source.Exists(k.name(file)) }

func (k kustomizeFS) IsDir(file string) bool { return k.source.IsDir(k.name(file)) }

func (k kustomizeFS) ReadFile(file string) ([]byte, error) { return k.source.ReadBytes(k.name(file)) }

func (k kustomizeFS) CleanedAbs(file string) (filesys.ConfirmedDir, string, error) {
	name := k.source.Resolve(k.name(file))
	switch {
	case k.source.IsDir(name):
		return filesys.ConfirmedDir(k.absolute(name)), "", nil
	case k.source.Exists(name):
		return filesys.ConfirmedDir(k.absolute(path.Dir(name))), path.Base(name), nil
	}
	return "", "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}
