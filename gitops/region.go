package gitops

import (
	"bytes"
	_ "embed" // for the template of a new region
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"text/template"

	"k8s.io/apimachinery/pkg/util/validation"
)

//go:embed region.yaml.tmpl
var regionFile string

// NewRegion describes a region to add to a repository.
type NewRegion struct {
	Name, Environment string
	Cells             []NewCell
}

// NewCell is a product in a new region, with the version that its tenants run.
type NewCell struct{ Region, Environment, Product, Version string }

// File returns the path and content of the region's manifest. It fails if the region exists.
func (n *NewRegion) File(tree fs.FS) (name string, text []byte, err error) {
	if problems := validation.IsDNS1123Label(n.Name); len(problems) > 0 {
		return "", nil, fmt.Errorf("region %q: %s", n.Name, strings.Join(problems, "; "))
	}
	name = path.Join(regionsFolder, n.Name, "region.yaml")
	for _, taken := range []string{path.Dir(name), path.Dir(name) + ".yaml", path.Dir(name) + ".yml"} {
		if _, err := fs.Stat(tree, taken); !errors.Is(err, fs.ErrNotExist) {
			return "", nil, errors.Join(fmt.Errorf("region %s already exists in %s; edit it or choose another name", n.Name, taken), err)
		}
	}
	if len(n.Cells) == 0 {
		return "", nil, errors.New("a region needs at least one product")
	}
	for i := range n.Cells {
		n.Cells[i].Region, n.Cells[i].Environment = n.Name, n.Environment
	}
	var out bytes.Buffer
	err = template.Must(template.New("region").Parse(regionFile)).Execute(&out, n)
	return name, out.Bytes(), err
}
