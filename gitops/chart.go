package gitops

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	yamlv3 "go.yaml.in/yaml/v3"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/ignore"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// chartFolder is a chart as it lies in the repository.
type chartFolder struct {
	folder   string
	files    []*archive.BufferedFile
	defaults layer
	schema   *jsonschema.Schema // nil if it has none
	texts    any                // of the schema
}

// chart loads a chart's folder or archive once for all releases.
func (r *repository) chart(name string) (*chartFolder, error) {
	once, _ := r.charts.LoadOrStore(name, sync.OnceValues(func() (*chartFolder, error) {
		files, err := r.chartFiles(name, nil)
		c := &chartFolder{folder: name, files: files, defaults: layer{place: place{file: name + "/values.yaml", root: &yamlv3.Node{}}}}
		for _, f := range files {
			err = errors.Join(err, c.know(f.Name, f.Data))
		}
		return c, err
	}))
	return once.(func() (*chartFolder, error))()
}

// chartFiles returns the files of a chart and of its dependencies in this repository. Parents are the charts that
// depend on it.
func (r *repository) chartFiles(folder string, parents []string) (files []*archive.BufferedFile, err error) {
	r.use(folder)
	if strings.HasSuffix(folder, ".tgz") {
		packed, err := r.readBytes(folder)
		if err != nil {
			return nil, err
		}
		return archive.LoadArchiveFiles(bytes.NewReader(packed))
	}
	if !r.exists(path.Join(folder, "Chart.yaml")) {
		return nil, fmt.Errorf("no chart found in %s; set the path to a chart directory, such as ./%s/region", folder, chartsFolder)
	}
	if slices.Contains(parents, folder) {
		return nil, fmt.Errorf("the chart %s depends on itself", folder)
	}
	if files, err = r.readChartFolder(folder); err != nil {
		return nil, err
	}
	r.useChartFiles(folder, files)
	return r.addDependencies(files, folder, parents)
}

var chartFile = regexp.MustCompile(`^(Chart\.(yaml|lock)|requirements\..*|values\.(yaml|schema\.json)|(templates|charts|crds)/.*)$`)

// useChartFiles leaves out the files that Helm loads but that have no effect, such as the values of an environment.
func (r *repository) useChartFiles(folder string, files []*archive.BufferedFile) {
	readsFiles := slices.ContainsFunc(files, func(f *archive.BufferedFile) bool { return bytes.Contains(f.Data, []byte(".Files")) })
	for _, f := range files {
		if chartFile.MatchString(f.Name) || readsFiles && !strings.HasPrefix(f.Name, "values") {
			r.use(path.Join(folder, f.Name))
		}
	}
}

func (r *repository) readChartFolder(folder string) (files []*archive.BufferedFile, err error) {
	ignored, err := r.helmIgnore(folder)
	if err != nil {
		return nil, err
	}
	walkErr := r.walk(folder, func(name string, isDir bool) bool {
		inside := strings.TrimPrefix(name, folder+"/")
		if info, statErr := r.stat(name); statErr == nil && ignored.Ignore(inside, info) {
			return false
		}
		if !isDir {
			read := r.readBytes
			if isYAML(name) {
				read = r.readText
			}
			text, readErr := read(name)
			files = append(files, &archive.BufferedFile{Name: inside, Data: bytes.TrimPrefix(text, []byte("\ufeff"))})
			err = errors.Join(err, readErr)
		}
		return true
	})
	return files, errors.Join(err, walkErr)
}

// addDependencies adds the missing ones, as helm dependency build does. A remote one may stay missing.
func (r *repository) addDependencies(files []*archive.BufferedFile, folder string, parents []string) ([]*archive.BufferedFile, error) {
	c, err := loader.LoadFiles(files)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", folder, err)
	}
	present := map[string]bool{}
	for _, sub := range c.Dependencies() {
		present[sub.Name()] = true
	}
	for _, d := range c.Metadata.Dependencies {
		reference, local := strings.CutPrefix(d.Repository, "file://")
		if present[d.Name] {
			continue
		}
		present[d.Name] = true
		name := r.join(folder, reference)
		if !local {
			if name, err = r.remoteChart(d.Repository, d.Name, d.Version); err != nil {
				continue
			}
		}
		inner, err := r.chartFiles(name, append(slices.Clip(parents), folder))
		if err != nil {
			return nil, err
		}
		for _, f := range inner {
			files = append(files, &archive.BufferedFile{Name: path.Join("charts", d.Name, f.Name), Data: f.Data})
		}
	}
	return files, nil
}

func (r *repository) helmIgnore(folder string) (*ignore.Rules, error) {
	rules := ignore.Empty()
	if text, err := r.readBytes(path.Join(folder, ignore.HelmIgnore)); err == nil {
		if rules, err = ignore.Parse(bytes.NewReader(text)); err != nil {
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

// capabilities are what charts see: Kubernetes 1.36, the first version that Metapilot uses fully, with its CRDs.
var capabilities = func() *common.Capabilities {
	c := common.DefaultCapabilities.Copy()
	c.KubeVersion = common.KubeVersion{Version: "v1.36.0", Major: "1", Minor: "36"}
	scheme := runtime.NewScheme()
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	c.APIVersions = append(slices.Clone(c.APIVersions), v1alpha1.GroupVersion.String())
	for kind := range scheme.KnownTypes(v1alpha1.GroupVersion) {
		c.APIVersions = append(c.APIVersions, v1alpha1.GroupVersion.String()+"/"+kind)
	}
	return c
}()

const notDeterministic = "is not deterministic, so its output cannot be reviewed"

// steady functions take the place of those that give something else each time. lookup and getHostByName find nothing without being told to.
var steady = func() template.FuncMap {
	f := template.FuncMap{"now": func() time.Time { return time.Unix(0, 0).UTC() }}
	for _, name := range []string{
		"randAlphaNum", "randAlpha", "randAscii", "randNumeric", "randBytes", "randInt", "shuffle", "uuidv4", "bcrypt", "htpasswd", "encryptAES",
		"genPrivateKey", "genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
	} {
		f[name] = func(...any) (string, error) {
			return "", fmt.Errorf("%s %s; store the value in a Secret instead", name, notDeterministic)
		}
	}
	return f
}()
