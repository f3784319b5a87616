package helm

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
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// Chart is a loaded Helm chart.
type Chart struct {
	Folder    string
	files     []*archive.BufferedFile
	defaults  build.Layer
	schema    *jsonschema.Schema // nil if it has none
	rawSchema any                // the decoded values.schema.json
	digest    []byte             // of all files
	outputs   *sync.Map          // cache of rendered releases, shared with other charts and revisions
}

// Load loads a chart's folder or archive once for all releases that see the same files.
func Load(r *build.Repository, s *source.Files, name string) (*Chart, error) {
	once, _ := r.ChartLoaders.LoadOrStore([2]string{name, s.Filter}, sync.OnceValues(func() (*Chart, error) {
		files, err := chartFiles(r, s, name, nil)
		c := &Chart{Folder: name, files: files, defaults: build.Layer{Place: build.Place{File: name + "/values.yaml", Root: &yamlv3.Node{}}}}
		c.digest, c.outputs = digestOf(files), r.BuildCache
		for _, f := range files {
			err = errors.Join(err, c.parseFile(f.Name, f.Data))
		}
		return c, err
	}))
	return once.(func() (*Chart, error))()
}

// chartFiles returns the files of a chart and of its dependencies. parents lists its dependents, to detect cycles.
func chartFiles(r *build.Repository, s *source.Files, folder string, parents []string) (files []*archive.BufferedFile, err error) {
	r.MarkUsed(folder)
	if strings.HasSuffix(folder, ".tgz") {
		packed, err := s.ReadBytes(folder)
		if err != nil {
			return nil, err
		}
		return archive.LoadArchiveFiles(bytes.NewReader(packed))
	}
	if !s.Exists(path.Join(folder, "Chart.yaml")) {
		return nil, fmt.Errorf("no chart found in %s%s; set the path to a chart directory, such as ./charts/region",
			folder, s.ExclusionNote(folder))
	}
	if slices.Contains(parents, folder) {
		return nil, fmt.Errorf("the chart %s depends on itself", folder)
	}
	if files, err = readChartFolder(s, folder); err != nil {
		return nil, err
	}
	markChartFilesUsed(r, folder, files)
	return addDependencies(r, s, files, folder, parents)
}

var chartFile = regexp.MustCompile(`^(Chart\.(yaml|lock)|requirements\..*|values\.(yaml|schema\.json)|(templates|charts|crds)/.*)$`)

// markChartFilesUsed marks the files that affect the chart's output as used. Helm also loads others, such as
// values-prod.yaml, which stay unmarked. If the chart reads .Files, any file except values files may affect it.
func markChartFilesUsed(r *build.Repository, folder string, files []*archive.BufferedFile) {
	readsFiles := slices.ContainsFunc(files, func(f *archive.BufferedFile) bool { return bytes.Contains(f.Data, []byte(".Files")) })
	for _, f := range files {
		if chartFile.MatchString(f.Name) || readsFiles && !strings.HasPrefix(f.Name, "values") {
			r.MarkUsed(path.Join(folder, f.Name))
		}
	}
}

func readChartFolder(s *source.Files, folder string) (files []*archive.BufferedFile, err error) {
	ignored, err := helmIgnore(s, folder)
	if err != nil {
		return nil, err
	}
	walkErr := s.Walk(folder, func(name string, isDir bool) bool {
		inside := strings.TrimPrefix(name, folder+"/")
		if info, statErr := s.Stat(name); statErr == nil && ignored.Ignore(inside, info) {
			return false
		}
		if !isDir {
			read := s.ReadBytes
			if source.IsYAML(name) {
				read = s.ReadText
			}
			text, readErr := read(name)
			files = append(files, &archive.BufferedFile{Name: inside, Data: bytes.TrimPrefix(text, []byte("\ufeff"))})
			err = errors.Join(err, readErr)
		}
		return true
	})
	return files, errors.Join(err, walkErr)
}

// addDependencies adds the files of the dependencies that are not in charts/, as helm dependency build does. A remote
// dependency that is not available is skipped.
func addDependencies(
	r *build.Repository, s *source.Files, files []*archive.BufferedFile, folder string, parents []string,
) ([]*archive.BufferedFile, error) {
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
		name := r.Join(folder, reference)
		if !local {
			if name, err = r.RemoteChart(d.Repository, d.Name, d.Version); err != nil {
				continue
			}
		}
		inner, err := chartFiles(r, s, name, append(slices.Clip(parents), folder))
		if err != nil {
			return nil, err
		}
		for _, f := range inner {
			files = append(files, &archive.BufferedFile{Name: path.Join("charts", d.Name, f.Name), Data: f.Data})
		}
	}
	return files, nil
}

func helmIgnore(s *source.Files, folder string) (*ignore.Rules, error) {
	rules := ignore.Empty()
	if text, err := s.ReadBytes(path.Join(folder, ignore.HelmIgnore)); err == nil {
		if rules, err = ignore.Parse(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("%s/%s: %w", folder, ignore.HelmIgnore, err)
		}
	}
	rules.AddDefaults()
	return rules, nil
}

// parseFile reads the chart's default values and their schema, and ignores other files.
func (c *Chart) parseFile(file string, text []byte) (err error) {
	switch file {
	case "values.yaml":
		err = yamlv3.Unmarshal(text, c.defaults.Root)
	case "values.schema.json":
		c.schema, c.rawSchema, err = compile(text)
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

// deterministicFuncs replace the template functions whose results vary. Helm itself disables lookup and getHostByName.
var deterministicFuncs = func() template.FuncMap {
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
