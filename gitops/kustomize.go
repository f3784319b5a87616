package gitops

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

	"github.com/metapilot/metapilot/gitops/internal/redact"
)

// overlay changes a kustomization before it is built, as Flux and Argo CD do.
type overlay struct {
	file  string // Where the change is written.
	apply func(*types.Kustomization)
}

// kustomize builds the kustomization of a folder, without the parts that cannot be rendered. The overlay may be nil.
func (r *repository) kustomize(s *source, folder string, change *overlay) (built result) {
	file := s.kustomizationFile(s.resolve(folder))
	r.use(file)
	k, err := s.readKustomization(file)
	if err != nil {
		built.add(folder, nil, err)
		return built
	}
	if change != nil {
		change.apply(k)
	}
	refs := s.references(file, k)
	r.use(refs.names...)
	if change != nil {
		refs.patches = append(refs.patches, change.file)
	}
	objects, err := r.runChecked(refs, file, k)
	if err != nil {
		if refs.err == nil && len(refs.dropped) > 0 { // The kustomization may need what was dropped.
			err = opaque(fmt.Errorf("%w; without it: %w", refs.dropped[0].Err, err))
		} else if refs.err == nil && change != nil && len(r.kustomize(s, folder, nil).failures) == 0 {
			err = fmt.Errorf("%s: %s", change.file, strings.TrimPrefix(err.Error(), file+": "))
		}
		built.add(folder, nil, err)
		built.failures[0].Paths = refs.files()
		return built
	}
	for i := range objects {
		objects[i].entry = folder
	}
	return result{objects: objects, failures: refs.gaps(folder, objects)}
}

// runChecked builds a kustomization unless its references have errors.
func (r *repository) runChecked(refs *references, file string, k *types.Kustomization) ([]object, error) {
	for _, name := range refs.resources { // Kustomize's own messages about syntax have no line.
		refs.err = errors.Join(refs.err, r.file(name).err)
	}
	if refs.err != nil {
		return nil, refs.err
	}
	refs.targetPatches()
	key := refs.digest(k)
	if r.builds[key] == nil {
		objects, err := r.run(refs, file, k)
		if err != nil {
			return nil, err
		}
		r.builds[key] = objects
	}
	return slices.Clone(r.builds[key]), nil
}

// digest identifies a build by all that it reads, so that it runs once for all clusters and both revisions.
func (c *references) digest(k *types.Kustomization) string {
	hash := sha256.New()
	top, _ := json.Marshal(k) // It was decoded from YAML.
	fmt.Fprintf(hash, "%q %q", top, c.patches)
	for _, name := range c.names {
		text, _ := c.readBytes(name) // A folder has none.
		fmt.Fprintf(hash, "%q %q %d %s", name, c.original(name), len(text), text)
	}
	return string(hash.Sum(nil))
}

func (r *repository) run(refs *references, file string, k *types.Kustomization) ([]object, error) {
	keepOrigin := slices.Contains(k.BuildMetadata, types.OriginAnnotations)
	k.BuildMetadata = append(k.BuildMetadata, types.OriginAnnotations)
	resources, err := runKustomize(refs, file, k)
	if err != nil {
		return nil, cmp.Or(r.nameErrors(refs.resources), err)
	}
	objects := make([]object, len(resources))
	for i, res := range resources {
		if objects[i], err = r.built(res, refs, file, keepOrigin); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return objects, nil
}

// nameErrors finds the names that make kustomize fail with a message that has no line: missing ones, and those with a
// comma, which it uses as a separator.
func (r *repository) nameErrors(files []string) (err error) {
	for _, file := range files {
		for _, o := range r.file(file).objects {
			if name := o.GetName(); name == "" || strings.Contains(name, ",") {
				err = errors.Join(err, r.validate(&o))
			}
		}
	}
	return err
}

func (s *source) references(file string, k *types.Kustomization) *references {
	refs := &references{source: s, names: []string{file}, generated: map[string]string{}, all: map[string]*types.Kustomization{}}
	refs.collect(file, k)
	for i := range refs.patches {
		refs.patches[i] = s.original(refs.patches[i])
	}
	return refs
}

// built converts a resource that the kustomization in the file has produced.
func (r *repository) built(res *resource.Resource, refs *references, file string, keepOrigin bool) (o object, err error) {
	origin, err := res.GetOrigin()
	if err == nil && !keepOrigin {
		err = res.SetOrigin(nil)
	}
	if err != nil {
		return o, err
	}
	written := r.original(file)
	o = object{place: place{file: written}, patches: refs.patches, homes: []Home{{Folder: path.Dir(written), Kustomization: written}}}
	if o.Unstructured, err = fromResource(res); err != nil {
		return o, err
	}
	switch {
	case origin == nil: // A patch has replaced all annotations.
		o.place = cmp.Or(r.placeOf(&o, refs.resources), o.place)
	case origin.Path != "":
		name := r.join(path.Dir(file), origin.Path)
		o.place = cmp.Or(r.placeOf(&o, []string{name}), place{file: r.original(name)})
	default:
		o.file, o.generated = r.original(r.join(path.Dir(file), origin.ConfiguredIn)), generatedFiles(refs.generated, o.GetName())
	}
	return o, nil
}

// generatedFiles returns the files of the generator with the longest name that the object's name contains.
func generatedFiles(all map[string]string, name string) map[string]string {
	files := map[string]string{}
	for _, id := range slices.SortedFunc(maps.Keys(all), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }) {
		if generator, key, _ := strings.Cut(id, "/"); strings.Contains(name, generator) {
			files[key] = all[id]
		}
	}
	return files
}

// placeOf finds the manifest of an object whose name may have got a prefix or a suffix.
func (r *repository) placeOf(o *object, files []string) (found place) {
	best, kind, name := 0, o.GetKind(), o.GetName()
	for _, file := range files {
		objects := r.file(file).objects
		for i := range objects {
			written := &objects[i]
			if written.Object["kind"] != kind || !strings.Contains(name, written.GetName()) {
				continue
			}
			score := 2*len(written.GetName()) + 1
			if written.GetNamespace() == o.GetNamespace() {
				score++
			}
			if score > best {
				best, found = score, written.place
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

// transform applies an overlay to objects that are built already. Its references are relative to the folder.
func (r *repository) transform(s *source, folder string, objects []object, change *overlay) ([]object, error) {
	const input = "metapilot-objects.yaml"
	var text []byte
	for i, o := range objects {
		marked := o.DeepCopy()
		marked.SetAnnotations(merged(marked.GetAnnotations(), map[string]string{indexAnnotation: strconv.Itoa(i)}))
		raw, err := marked.MarshalJSON()
		if err != nil {
			return nil, err
		}
		text = append(append(text, "---\n"...), raw...)
	}
	edited := *s
	edited.edits = merged(s.edits, map[string][]byte{path.Join(folder, input): text})
	k := &types.Kustomization{Resources: []string{input}}
	change.apply(k)
	file := path.Join(folder, "kustomization.yaml")
	refs := edited.references(file, k)
	for _, f := range refs.dropped {
		refs.err = errors.Join(refs.err, f.Err)
	}
	if r.use(refs.names...); refs.err != nil {
		return nil, fmt.Errorf("%s: %w", change.file, refs.err)
	}
	resources, err := runKustomize(refs, file, k)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", change.file, strings.TrimPrefix(err.Error(), file+": "))
	}
	transformed := make([]object, len(resources))
	for i, res := range resources {
		u, err := fromResource(res)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", change.file, err)
		}
		o := unmark(u, objects, object{place: place{file: change.file}, entry: folder})
		o.patches = slices.Concat(o.patches, refs.patches, []string{change.file})
		transformed[i] = o
	}
	return transformed, nil
}

// unmark gives a transformed object the origin of its input.
func unmark(u *unstructured.Unstructured, inputs []object, o object) object {
	annotations := u.GetAnnotations()
	index, err := strconv.Atoi(annotations[indexAnnotation])
	if err != nil { // It is new, or a patch has replaced all annotations.
		index = slices.IndexFunc(inputs, func(in object) bool { return in.GetKind() == u.GetKind() && in.GetName() == u.GetName() })
	}
	if index >= 0 && index < len(inputs) {
		o = inputs[index]
	}
	if delete(annotations, indexAnnotation); len(annotations) == 0 {
		annotations = nil
	}
	u.SetAnnotations(annotations)
	o.Unstructured = u
	return o
}

// merged returns a new map in which the second one overrides the first.
func merged[V any](first, second map[string]V) map[string]V {
	all := make(map[string]V, len(first)+len(second))
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// convert fills a struct from a decoded JSON value.
func convert(value, into any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// kustomizeLock protects kustomize's global OpenAPI schema.
var kustomizeLock sync.Mutex

// runKustomize builds a kustomization as if it were the content of the file. Its references must have been checked.
func runKustomize(refs *references, file string, k *types.Kustomization) (resources []*resource.Resource, err error) {
	edited, err := refs.edited(file)
	if err != nil {
		return nil, err
	}
	kustomizeLock.Lock()
	defer kustomizeLock.Unlock()
	defer func() {
		if refs.ownOpenAPI {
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

// kustomizeFS lets kustomize read a source. The embedded file system is empty, and gets the calls that a build omits.
type kustomizeFS struct {
	filesys.FileSystem
	source *source
}

func (k kustomizeFS) absolute(name string) string { return path.Join(mountPoint, k.source.full(name)) }

func (k kustomizeFS) name(absolute string) string {
	return k.source.relative(path.Join(".", strings.TrimPrefix(path.Clean(absolute), mountPoint)))
}

func (k kustomizeFS) Exists(file string) bool { return k.source.exists(k.name(file)) }

func (k kustomizeFS) IsDir(file string) bool { return k.source.isDir(k.name(file)) }

func (k kustomizeFS) ReadFile(file string) ([]byte, error) { return k.source.readBytes(k.name(file)) }

func (k kustomizeFS) CleanedAbs(file string) (filesys.ConfirmedDir, string, error) {
	name := k.source.resolve(k.name(file))
	switch {
	case k.source.isDir(name):
		return filesys.ConfirmedDir(k.absolute(name)), "", nil
	case k.source.exists(name):
		return filesys.ConfirmedDir(k.absolute(path.Dir(name))), path.Base(name), nil
	}
	return "", "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}
