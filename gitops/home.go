package gitops

import (
	"errors"
	"io/fs"
	"slices"
	"sync"
)

// Home is a place in the repository where a ScalingPolicy for a [Cell] can be added. Either Values or Folder is set.
type Home struct {
	// Values is a file with Helm values that define tenants. Line is the line of their first key.
	Values string
	Line   int
	// Folder is where a new manifest belongs. If Kustomization is set, that file must also list the manifest.
	Folder, Kustomization string
}

// Homes returns the places that the cell's ClusterScalers come from, the most specific first.
func (c *Cell) Homes() (homes []Home) {
	for i := range c.builtObjects {
		if c.builtObjects[i].GetKind() != "ClusterScaler" {
			continue
		}
		for _, home := range c.builtObjects[i].Homes {
			if !slices.Contains(homes, Home(home)) {
				homes = append(homes, Home(home))
			}
		}
	}
	return homes
}

// Editable reads a file that a [Home] names, which may be anywhere in the tree's Git repository. target is the name
// with symbolic links resolved. text is nil if the file does not exist.
func (t *Tree) Editable(name string) (target string, text []byte, err error) {
	s := sourceFor(t)
	target = s.Resolve(name)
	text, err = s.ReadBytes(target)
	if errors.Is(err, fs.ErrNotExist) {
		return target, nil, nil
	}
	return target, text, err
}

// Preview renders the tree with some files added or replaced.
func (t *Tree) Preview(files map[string][]byte) (*Fleet, error) {
	s := sourceFor(t)
	s.Edits = files
	return renderSource(s, &sync.Map{}, assumptions{})
}
