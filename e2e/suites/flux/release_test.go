package flux

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
)

type object = map[string]any

// root is what flux bootstrap leaves in a cluster. The sources are no GitRepositories here, and the images of Metapilot are in no registry.
func root(s *scenario.Scenario) string {
	s.Helper()
	base := []any{
		fromArtifact("metapilot-crds", "metapilot-crds"),
		fromArtifact("metapilot", "metapilot", object{"op": "replace", "path": "/spec/values", "value": install.Values(s.Cluster.Images)}),
	}
	return rootWith(
		patch("Kustomization", "base", artifactSource, object{"op": "add", "path": "/spec/patches", "value": base}),
		patch("Kustomization", "regions", artifactSource, object{"op": "add", "path": "/spec/patches", "value": []any{fromArtifact(".*", "region")}}),
	)
}

var artifactSource = object{"op": "replace", "path": "/spec/sourceRef/kind", "value": "ExternalArtifact"}

// rootWith returns the Kustomization of clusters/main.
func rootWith(patches ...any) string {
	raw, err := json.Marshal(object{
		"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "metadata": object{"name": home},
		"spec": object{
			"sourceRef": object{"kind": "ExternalArtifact", "name": home}, "path": "./clusters/main", "interval": "1m", "prune": true,
			"patches": patches,
		},
	})
	if err != nil {
		panic(err) // They are literals.
	}
	return string(raw)
}

// fromArtifact has releases take their chart from an ExternalArtifact.
func fromArtifact(release, chart string, more ...any) object {
	return patch("HelmRelease", release, append([]any{
		object{"op": "remove", "path": "/spec/chart"},
		object{"op": "add", "path": "/spec/chartRef", "value": object{"kind": "ExternalArtifact", "name": chart}},
	}, more...)...)
}

// patch changes the objects of a kind whose whole name fits.
func patch(kind, name string, operations ...any) object {
	raw, err := json.Marshal(operations)
	if err != nil {
		panic(err) // they are literals
	}
	return object{"target": object{"kind": kind, "name": name}, "patch": string(raw)}
}

func awaitRelease(s *scenario.Scenario, name string) {
	s.Helper()
	awaitCondition(s, name, "Ready", "True")
}

// awaitCondition waits until the condition of a HelmRelease is as wanted, of the spec that it has now.
func awaitCondition(s *scenario.Scenario, name, condition, want string) {
	s.Helper()
	s.Eventually(fmt.Sprintf("%s of HelmRelease %s is %s", condition, name, want), applied, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", home, "get", "helmrelease", name, "-o", fmt.Sprintf(
			`jsonpath={.metadata.generation}/{.status.observedGeneration} {range .status.conditions[?(@.type==%q)]}{.status} {.reason} {.message}{end}`, condition))
		generations, state, _ := strings.Cut(out, " ")
		now, seen, _ := strings.Cut(generations, "/")
		return err == nil && now == seen && strings.HasPrefix(state, want), fmt.Sprint(out, err)
	})
}

// mustBeInOrder fails the test unless each release was begun when the one before was ready.
func mustBeInOrder(s *scenario.Scenario, releases ...string) {
	s.Helper()
	ready := ""
	for _, name := range releases {
		out := s.Kubectl("--namespace", home, "get", "helmrelease", name, "-o",
			`jsonpath={.status.history[0].lastDeployed} {.status.conditions[?(@.type=="Ready")].lastTransitionTime}`)
		begun, done, _ := strings.Cut(out, " ")
		if begun < ready || done == "" {
			s.Errorf("release %s was begun at %s, and the one before was ready at %s", name, begun, ready)
		}
		ready = done
	}
}

// applyAgain has Flux upgrade a release to what it is already.
func applyAgain(s *scenario.Scenario, name string) {
	s.Helper()
	token := time.Now().Format(time.RFC3339Nano)
	s.Kubectl("--namespace", home, "annotate", "helmrelease", name, "--overwrite", "reconcile.fluxcd.io/requestedAt="+token, "reconcile.fluxcd.io/forceAt="+token)
	s.Eventually("Flux has applied "+name+" again", applied, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", home, "get", "helmrelease", name, "-o",
			`jsonpath={.status.lastHandledForceAt} {.status.conditions[?(@.type=="Ready")].status}`)
		return err == nil && out == token+" True", fmt.Sprint(out, err)
	})
}

// restore takes Flux and its regions away, and installs Metapilot as other scenarios expect it.
func restore(s *scenario.Scenario) {
	s.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 10*time.Minute)
	defer cancel()
	if err := removeFlux(ctx, s); err != nil {
		s.Error(err)
	}
	if err := install.Run(ctx, s.Cluster, progress.New(os.Stderr)); err != nil {
		s.Error(err)
	}
	for _, region := range []string{example, second} {
		if _, err := s.TryKubectl(ctx, "delete", "namespace", region+"-general", "--ignore-not-found"); err != nil {
			s.Error(err)
		}
	}
}
