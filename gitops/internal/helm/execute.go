package helm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/engine"
	"k8s.io/utils/dump"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// output is the cached result of rendering a chart with one set of values.
type output struct {
	objects         []build.Object
	tenantTemplates []string
	calledLookup    bool
}

// execute runs the templates, unless another cluster or revision has done so with the same inputs.
func (in *Installation) execute(installed *chart.Chart, values common.Values) ([]build.Object, error) {
	// Unlike JSON, the dump distinguishes integers from floats, as templates do.
	key := sha256.Sum256([]byte(dump.ForHash([]any{
		in.Chart.digest, in.Name, in.Namespace, in.upgrade, in.SkipCRDs, in.KubeVersion, in.APIVersions, in.Defaults, in.Values,
	})))
	if cached, found := in.Chart.outputs.Load(key); found {
		out := cached.(output)
		in.tenantTemplates = slices.Concat(in.tenantTemplates, out.tenantTemplates)
		in.calledLookup = in.calledLookup || out.calledLookup
		return slices.Clone(out.objects), nil
	}
	renderer := engine.Engine{CustomTemplateFuncs: build.Merged(deterministicFuncs, map[string]any{"lookup": in.lookup})}
	files, err := renderer.RenderWithContext(context.Background(), installed, values) // Only lookups in a cluster use the context.
	if err != nil {
		return nil, err
	}
	objects, err := in.objects(installed, files)
	if err == nil {
		in.Chart.outputs.Store(key, output{slices.Clone(objects), slices.Clone(in.tenantTemplates), in.calledLookup})
	}
	return objects, err
}

func digestOf(files []*archive.BufferedFile) []byte {
	hash := sha256.New()
	for _, f := range files {
		fmt.Fprintf(hash, "%q %d %s", f.Name, len(f.Data), f.Data)
	}
	return hash.Sum(nil)
}
