package flux

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// home is the namespace of Flux, and of all that it is told to do.
const home = "flux-system"

const ownerKinds = "kustomizations.kustomize.toolkit.fluxcd.io,helmreleases.helm.toolkit.fluxcd.io"

//go:embed testdata/controllers.yaml
var manifests string

// installFlux runs Flux's own controllers, with the kinds that their modules hold.
func installFlux(s *scenario.Scenario) {
	s.Helper()
	store, err := component.NewStore()
	if err != nil {
		s.Fatal(err)
	}
	r := progress.New(os.Stderr)
	controllers := []string{component.KustomizeController, component.HelmController}
	built, err := cluster.Build(s.Context(), store, r, controllers...)
	if err != nil {
		s.Fatal(err)
	}
	sources := filepath.Join(store.Source, component.Flux)
	applyKinds(s, module(s, sources, "source-controller", sourceVersion(s, sources)))
	for _, name := range controllers {
		if err := s.Cluster.Load(s.Context(), r, built[name]); err != nil {
			s.Fatal(err)
		}
		s.Cluster.Images[name] = built[name].ImageRef()
		applyKinds(s, module(s, sources, name, built[name].Version))
	}
	s.Kubectl("create", "namespace", home)
	s.ApplyIn(home, manifests)
	for _, name := range controllers {
		s.AddDiagnostic(name+".log", false, "--namespace", home, "logs", "deployment/"+name, "--tail=20000")
		s.Kubectl("--namespace", home, "rollout", "status", "deployment/"+name, "--timeout=2m")
	}
}

func applyKinds(s *scenario.Scenario, module string) {
	s.Helper()
	s.Kubectl("apply", "--server-side", "-f", filepath.Join(module, "config", "crd", "bases"))
}

// sourceVersion is that of the source-controller whose kinds the other controllers know.
func sourceVersion(s *scenario.Scenario, folder string) string {
	s.Helper()
	return strings.TrimSpace(run(s, folder, "go", "list", "-m", "-f", "{{.Version}}", "github.com/fluxcd/source-controller/api"))
}

// module is the folder of one of Flux's modules.
func module(s *scenario.Scenario, folder, name, version string) string {
	s.Helper()
	var there struct{ Dir string }
	if err := json.Unmarshal([]byte(run(s, folder, "go", "mod", "download", "-json", "github.com/fluxcd/"+name+"@"+version)), &there); err != nil {
		s.Fatal(err)
	}
	return there.Dir
}

func run(s *scenario.Scenario, folder, program string, args ...string) string {
	s.Helper()
	cmd := exec.CommandContext(s.Context(), program, args...)
	cmd.Dir = folder
	out, err := cmd.Output()
	if err != nil {
		s.Fatalf("%s %s: %v", program, strings.Join(args, " "), err)
	}
	return string(out)
}

// removeFlux leaves behind what Flux has made: a release whose HelmRelease goes while it is suspended stays.
func removeFlux(ctx context.Context, s *scenario.Scenario) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	all, err := s.TryKubectl(ctx, "--namespace", home, "get", ownerKinds, "-o", "name")
	if err != nil {
		return err
	}
	for name := range strings.FieldsSeq(all) {
		if _, err := s.TryKubectl(ctx, "--namespace", home, "patch", name, "--type=merge", "--patch", `{"spec":{"suspend":true}}`); err != nil {
			return fmt.Errorf("suspending %s: %w", name, err)
		}
	}
	for _, args := range [][]string{
		{"--namespace", home, "delete", ownerKinds, "--all"},
		{"delete", "namespace", home},
		{"delete", "clusterrolebinding", "flux"},
	} {
		if _, err := s.TryKubectl(ctx, args...); err != nil {
			return err
		}
	}
	return nil
}
