package gitops

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	yamlv3 "go.yaml.in/yaml/v3"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/ignore"
)

// chartFolder is a chart as it lies in the repository.
type chartFolder struct {
	files    []*archive.BufferedFile
	defaults layer
	schema   *jsonschema.Schema // nil if it has none
	texts    any                // of the schema
}

// chart of a folder, read once for all cells.
func (r *repository) chart(folder string) (*chartFolder, error) {
	folder = path.Clean(folder)
	once, _ := r.charts.LoadOrStore(folder, sync.OnceValues(func() (*chartFolder, error) { return loadChart(r.tree, folder) }))
	return once.(func() (*chartFolder, error))()
}

func loadChart(tree fs.FS, folder string) (*chartFolder, error) {
	if _, err := fs.Stat(tree, path.Join(folder, "Chart.yaml")); err != nil {
		return nil, fmt.Errorf("no chart found in %s; set the path to a chart directory, such as ./%s/region", folder, chartsFolder)
	}
	c := &chartFolder{defaults: layer{place: place{file: folder + "/values.yaml", root: &yamlv3.Node{}}}}
	ignored, err := ignoredBy(tree, folder)
	if err != nil {
		return nil, err
	}
	err = fs.WalkDir(tree, folder, func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == folder {
			return err
		}
		info, err := e.Info()
		inside := strings.TrimPrefix(name, folder+"/")
		switch {
		case err != nil:
			return err
		case ignored.Ignore(inside, info) && e.IsDir():
			return fs.SkipDir
		case ignored.Ignore(inside, info) || e.IsDir():
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		c.files = append(c.files, &archive.BufferedFile{Name: inside, Data: text})
		return errors.Join(err, c.know(inside, text))
	})
	return c, err
}

func ignoredBy(tree fs.FS, folder string) (*ignore.Rules, error) {
	rules := ignore.Empty()
	if text, err := fs.ReadFile(tree, path.Join(folder, ignore.HelmIgnore)); err == nil {
		if rules, err = ignore.Parse(strings.NewReader(string(text))); err != nil {
			return nil, fmt.Errorf("%s/%s: %w", folder, ignore.HelmIgnore, err)
		}
	}
	rules.AddDefaults()
	return rules, nil
}

// know what values there are.
func (c *chartFolder) know(file string, text []byte) (err error) {
	switch file {
	case "values.yaml":
		err = yamlv3.Unmarshal(text, c.defaults.root)
	case "values.schema.json":
		c.schema, c.texts, err = compile(text)
	}
	if err != nil {
		return fmt.Errorf("%s of the chart: %w", file, err)
	}
	return nil
}

// able is what clusters can do that things are rendered for: Kubernetes 1.36, the first version that Metapilot uses fully.
var able = func() *common.Capabilities {
	c := common.DefaultCapabilities.Copy()
	c.KubeVersion = common.KubeVersion{Version: "v1.36.0", Major: "1", Minor: "36"}
	return c
}()

// steady functions take the place of those that give something else each time. lookup and getHostByName find nothing without being told to.
var steady = func() template.FuncMap {
	f := template.FuncMap{"now": func() time.Time { return time.Unix(0, 0).UTC() }}
	for _, name := range []string{
		"randAlphaNum", "randAlpha", "randAscii", "randNumeric", "randBytes", "randInt", "shuffle", "uuidv4", "bcrypt", "htpasswd", "encryptAES",
		"genPrivateKey", "genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
	} {
		f[name] = func(...any) (string, error) {
			return "", fmt.Errorf("%s is not deterministic, so its output cannot be reviewed; store the value in a Secret instead", name)
		}
	}
	return f
}()
