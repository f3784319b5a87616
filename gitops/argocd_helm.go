package gitops

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/strvals"
)

func (b *argoBuild) buildRemoteChart(s *argoSource) (result, error) {
	repository := s.RepoURL
	if !strings.Contains(repository, "://") {
		repository = "oci://" + repository
	}
	name, err := b.remoteChart(repository, s.Chart, s.TargetRevision)
	if err != nil {
		return result{}, b.opaqueAt(s, "chart", "the chart %s is in a remote repository%s", s.Chart, remoteNote(err))
	}
	return b.buildChart(s, name)
}

// buildChart renders a source as Argo CD's call of helm template does.
func (b *argoBuild) buildChart(s *argoSource, folder string) (built result, err error) {
	h := cmp.Or(s.Helm, &argoHelm{})
	c, err := b.chart(folder)
	if err != nil {
		return built, b.errorAt(s, "path", "%w", err)
	}
	in := &installation{
		owner: b.owner, chart: c, name: cmp.Or(h.ReleaseName, b.owner.GetName()),
		namespace: cmp.Or(h.Namespace, b.spec.Destination.Namespace, defaultNamespace),
		skipCRDs:  h.SkipCRDs, skipSchema: h.SkipSchemaValidation,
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
	return in.build(), nil
}

// valueFile resolves a file that is relative to the chart, to the repository (/file), or to another source ($ref/file).
func (b *argoBuild) valueFile(s *argoSource, folder, reference string) (string, error) {
	first, rest, _ := strings.Cut(reference, "/")
	if i := slices.IndexFunc(b.spec.Sources, func(s argoSource) bool { return s.Ref != "" && "$"+s.Ref == first }); i >= 0 {
		files, err := b.repositoryOf(&b.spec.Sources[i])
		if err != nil {
			return "", err
		}
		return files.fromRoot(rest), nil
	}
	switch {
	case s.files == nil || isRemote(reference) || strings.ContainsAny(reference, "*?["):
		return "", b.opaqueAt(s, "helm.valueFiles", "%s is not the name of a file in this repository", withoutCredentials(reference))
	case first == "":
		return s.files.fromRoot(rest), nil
	}
	return b.join(folder, reference), nil
}

func (b *argoBuild) addValueFile(in *installation, s *argoSource, folder, reference string) error {
	name, err := b.valueFile(s, folder, reference)
	switch {
	case err != nil:
		return err
	case !b.exists(name) && s.Helm.IgnoreMissingValueFiles:
		return nil
	case !b.exists(name):
		return b.errorAt(s, "helm.valueFiles", "%s is not a file in this repository", reference)
	}
	l, err := b.fileLayer(name)
	in.add(l)
	return err
}

// addInlineValues adds valuesObject, or else values.
func (b *argoBuild) addInlineValues(in *installation, s *argoSource, h *argoHelm) error {
	if h.ValuesObject != nil {
		in.add(inlineLayer(b.owner, h.ValuesObject, slices.Concat(s.field, []string{"helm", "valuesObject"})...))
		return nil
	}
	if h.Values == "" {
		return nil
	}
	l, err := textLayer(embeddedPlace(b.owner, slices.Concat(s.field, []string{"helm", "values"})...), h.Values)
	in.add(l)
	return err
}

func (b *argoBuild) addParameters(in *installation, s *argoSource, h *argoHelm, folder string) error {
	if len(h.Parameters)+len(h.FileParameters) == 0 {
		return nil
	}
	in.add(inlineLayer(b.owner, nil, slices.Concat(s.field, []string{"helm", "parameters"})...))
	environment := strings.NewReplacer(b.buildEnvironment(s)...)
	for _, p := range h.Parameters {
		value, parse := environment.Replace(p.Value), strvals.ParseInto
		if !strings.HasPrefix(value, "{") { // Commas separate only the items of a list.
			value = strings.ReplaceAll(strings.ReplaceAll(value, `\,`, ","), ",", `\,`)
		}
		if p.ForceString {
			parse = strvals.ParseIntoString
		}
		if err := parse(p.Name+"="+value, in.values); err != nil {
			return err
		}
	}
	for _, p := range h.FileParameters {
		err := strvals.ParseIntoFile(p.Name+"="+path.Clean(p.Path), in.values, func(reference []rune) (any, error) {
			name, err := b.valueFile(s, folder, string(reference))
			if err != nil {
				return nil, err
			}
			b.use(name)
			text, err := b.readBytes(name)
			return string(text), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// buildEnvironment returns pairs of Argo CD's variables and their values.
func (b *argoBuild) buildEnvironment(s *argoSource) (pairs []string) {
	for name, value := range map[string]string{
		"ARGOCD_APP_NAME": b.owner.GetName(), "ARGOCD_APP_NAMESPACE": b.spec.Destination.Namespace, "ARGOCD_APP_SOURCE_PATH": s.Path,
	} {
		pairs = append(pairs, "${"+name+"}", value)
	}
	return append(pairs, "$ARGOCD_APP_NAMESPACE", b.spec.Destination.Namespace, "$ARGOCD_APP_NAME", b.owner.GetName())
}
