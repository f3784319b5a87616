package gitops

import (
	"errors"
	"io/fs"
	"slices"
	"sync"
)

// Home is a place where a policy for a cell can be added. It has either Values or Folder.
type Home struct {
	// Values is a file with Helm values that define tenants. Their first key is in Line.
	Values string
	Line   int
	// Folder is where a new manifest is applied, once it is listed in Kustomization if that is not empty.
	Folder, Kustomization string
}

// Homes returns the places that the cell's ClusterScalers come from, the most specific first.
func (c *Cell) Homes() (homes []Home) {
	for i := range c.origins {
		if c.origins[i].GetKind() != "ClusterScaler" {
			continue
		}
		for _, home := range c.origins[i].Homes {
			if !slices.Contains(homes, Home(home)) {
				homes = append(homes, Home(home))
			}
		}
	}
	return homes
}

// Editable returns a file by the name that a [Home] has for it, which may lead out of the tree's folder to the rest of
// its Git repository. It also returns the name of the file itself, if the name is that of a link. A missing file is nil.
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
