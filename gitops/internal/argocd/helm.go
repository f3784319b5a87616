package argocd

import (
	"cmp"
	"os"
	"path"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/strvals"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/helm"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

func (b *argoBuild) buildRemoteChart(s *argoSource) (build.Result, error) {
	repository := s.RepoURL
	if !strings.Contains(repository, "://") {
		repository = "oci://" + repository
	}
	name, err := b.RemoteChart(repository, s.Chart, s.TargetRevision)
	if err != nil {
		return build.Result{}, b.notRenderableAt(build.FetchRemote, s, "chart", "the chart %s is in a remote repository%s", s.Chart, source.RemoteNote(err))
	}
	return b.buildChart(s, name)
}

// buildChart renders a source as Argo CD's call of helm template does.
func (b *argoBuild) buildChart(s *argoSource, folder string) (built build.Result, err error) {
	h := cmp.Or(s.Helm, &argoHelm{})
	c, err := helm.Load(b.Repository, &b.Files, folder)
	if err != nil {
		return built, b.errorAt(s, "path", "%w", err)
	}
	in := &helm.Installation{
		Owner: b.owner, Chart: c, Name: cmp.Or(h.ReleaseName, b.owner.GetName()),
		Namespace: cmp.Or(h.Namespace, b.spec.Destination.Namespace, build.DefaultNamespace),
		SkipCRDs:  h.SkipCRDs, SkipSchema: h.SkipSchemaValidation, KubeVersion: h.KubeVersion, APIVersions: h.APIVersions,
	}
	for _, reference := range h.ValueFiles {
		if err := b.addValueFile(in, s, folder, reference); err != nil {
			return built, err
		}
	}
	if err := b.addInlineValues(in, s, h); err != nil {
		return built, err
	}
	if err := b.addParameters(in, s, h, folder); err != nil {
		return built, b.errorAt(s, "helm.parameters", "%w", err)
	}
	return in.Build(), nil
}

// valueFile resolves a file that is relative to the chart, to the repository (/file), or to another source ($ref/file).
func (b *argoBuild) valueFile(s *argoSource, folder, reference string) (string, error) {
	first, rest, _ := strings.Cut(reference, "/")
	if i := slices.IndexFunc(b.spec.Sources, func(s argoSource) bool { return s.Ref != "" && "$"+s.Ref == first }); i >= 0 {
		files, err := b.repositoryOf(&b.spec.Sources[i])
		if err != nil {
			return "", err
		}
		return files.FromRoot(rest), nil
	}
	switch {
	case s.files == nil || source.IsRemote(reference) || strings.ContainsAny(reference, "*?[$"):
		return "", b.notRenderableAt(build.CommitValues, s, "helm.valueFiles", "%s is not the name of a file in this repository", source.WithoutCredentials(reference))
	case first == "":
		return s.files.FromRoot(rest), nil
	}
	return b.Join(folder, reference), nil
}

func (b *argoBuild) addValueFile(in *helm.Installation, s *argoSource, folder, reference string) error {
	name, err := b.valueFile(s, folder, reference)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(in.Layers, func(l build.Layer) bool { return l.File == b.Original(name) }): // Argo CD passes it once.
		return nil
	case !b.Exists(name) && s.Helm.IgnoreMissingValueFiles:
		return nil
	case !b.Exists(name):
		return b.errorAt(s, "helm.valueFiles", "%s is not a file in this repository", reference)
	}
	l, err := helm.FileLayer(b.Repository, name)
	in.Add(l)
	return err
}

// addInlineValues adds valuesObject, or else values.
func (b *argoBuild) addInlineValues(in *helm.Installation, s *argoSource, h *argoHelm) error {
	if h.ValuesObject != nil {
		in.Add(helm.InlineLayer(b.owner, h.ValuesObject, slices.Concat(s.field, []string{"helm", "valuesObject"})...))
		return nil
	}
	if h.Values == "" {
		return nil
	}
	l, err := helm.TextLayer(helm.EmbeddedPlace(b.owner, slices.Concat(s.field, []string{"helm", "values"})...), h.Values)
	in.Add(l)
	return err
}

func (b *argoBuild) addParameters(in *helm.Installation, s *argoSource, h *argoHelm, folder string) error {
	if len(h.Parameters)+len(h.FileParameters) == 0 {
		return nil
	}
	in.Add(helm.InlineLayer(b.owner, nil, slices.Concat(s.field, []string{"helm", "parameters"})...))
	for _, p := range h.Parameters {
		value, parse := b.expand(s, p.Value), strvals.ParseInto
		if !strings.HasPrefix(value, "{") || !strings.HasSuffix(value, "}") { // Commas separate only the items of a list.
			value = strings.ReplaceAll(strings.ReplaceAll(value, `\,`, ","), ",", `\,`)
		}
		if p.ForceString {
			parse = strvals.ParseIntoString
		}
		if err := parse(p.Name+"="+value, in.Values); err != nil {
			return err
		}
	}
	for _, p := range h.FileParameters {
		err := strvals.ParseIntoFile(p.Name+"="+path.Clean(p.Path), in.Values, func(reference []rune) (any, error) {
			name, err := b.valueFile(s, folder, string(reference))
			if err != nil {
				return nil, err
			}
			b.MarkUsed(name)
			text, err := b.ReadBytes(name)
			return string(text), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// expand replaces Argo CD's build environment variables. It keeps ARGOCD_APP_REVISION*, which differ in every commit.
func (b *argoBuild) expand(s *argoSource, text string) string {
	environment := map[string]string{
		"$": "$", "ARGOCD_APP_NAME": b.owner.GetName(), "ARGOCD_APP_NAMESPACE": b.spec.Destination.Namespace,
		"ARGOCD_APP_PROJECT_NAME": b.spec.Project, "ARGOCD_APP_SOURCE_PATH": s.Path,
		"ARGOCD_APP_SOURCE_REPO_URL": s.RepoURL, "ARGOCD_APP_SOURCE_TARGET_REVISION": s.TargetRevision,
	}
	return os.Expand(text, func(name string) string {
		if strings.HasPrefix(name, "ARGOCD_APP_REVISION") {
			return "$" + name
		}
		return environment[name]
	})
}
