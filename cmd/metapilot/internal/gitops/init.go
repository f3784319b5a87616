package gitops

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/charts"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/internal/version"
)

// exampleRegistry is the placeholder in the example repository.
const exampleRegistry = "registry.example.org/metapilot"

var (
	pinnedVersion = regexp.MustCompile(`^(v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?|[0-9a-f]{12,40})$`)
	buildCommit   = regexp.MustCompile(`\(commit ([0-9a-f]{12,40}),`)
	registryName  = regexp.MustCompile(`^[a-z0-9][a-z0-9._:/-]*[a-z0-9]$`)
)

type initOptions struct {
	example           bool
	version, registry string
}

func initCommand(ro *repositoryOptions) *cobra.Command {
	var o initOptions
	cmd := &cobra.Command{
		Use:   "init [DIRECTORY]",
		Short: "Create a fleet repository for Flux, with charts and a CI workflow",
		Long: `Create a fleet repository for Flux, with this version's charts, CI workflows that report on pull
requests, and health checks for Argo CD. It runs git init if necessary, commits nothing, and
overwrites no file.`,
		Example: "  metapilot gitops init fleet --example",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := strings.Join(args, "")
			if !filepath.IsAbs(folder) {
				folder = filepath.Join(ro.folder, folder)
			}
			return o.run(cmd, folder)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.example, "example", false, "Add two regions with tenants, and a snapshot with sample usage.")
	f.StringVar(&o.version, "cli-version", "", "Release tag or commit hash of the CLI that CI installs. Defaults to this build.")
	f.StringVar(&o.registry, "registry", exampleRegistry, "Registry and path of Metapilot's images.")
	return cmd
}

func (o *initOptions) run(cmd *cobra.Command, folder string) error {
	o.version = cmp.Or(o.version, installableVersion(version.String()))
	switch {
	case o.version != "" && !pinnedVersion.MatchString(o.version):
		return fmt.Errorf("invalid --cli-version %q: must be a release tag, such as v0.2.0, or a commit hash", o.version)
	case !registryName.MatchString(o.registry):
		return fmt.Errorf("invalid --registry %q: must be a registry and a path, such as %s", o.registry, exampleRegistry)
	}
	files, err := o.files()
	if err != nil {
		return err
	}
	if err := createFiles(folder, files); err != nil {
		return err
	}
	if err := initGit(cmd.Context(), folder); err != nil {
		return err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "Created a fleet repository in %s. Next:\n- %s\n", folder, strings.Join(o.nextSteps(), "\n- "))
	return nil
}

// installableVersion returns the tag or commit that go install needs for a build, or "" if it has uncommitted changes.
func installableVersion(build string) string {
	release, _, _ := strings.Cut(build, " ")
	if tag := "v" + strings.TrimPrefix(release, "v"); pinnedVersion.MatchString(tag) {
		return tag
	}
	if found := buildCommit.FindStringSubmatch(build); found != nil {
		return found[1]
	}
	return ""
}

func (o *initOptions) nextSteps() []string {
	steps := []string{"Commit the files, then add a region with metapilot gitops init-region."}
	if o.example {
		steps = []string{
			"Commit the files, switch savings off in base/metapilot.yaml, and run metapilot gitops report.",
			sampleSnapshotFile + " is sample data. Replace it with the output of metapilot snapshot.",
		}
	}
	steps = append(steps, "Production regions are not backed up until you set the bucket and enable backup in their region.yaml.")
	if o.registry == exampleRegistry {
		steps = append(steps, "Set your image registry in base/metapilot.yaml before Flux applies it.")
	}
	if o.version == "" {
		steps = append(steps, "This build has no version for CI to install. Set the repository variable METAPILOT_VERSION.")
	}
	return steps
}

// files returns the content of the repository by path.
func (o *initOptions) files() (map[string][]byte, error) {
	files := map[string][]byte{}
	example, err := gitops.Example()
	if err == nil {
		err = errors.Join(readFiles(files, ".", example), readFiles(files, "charts", charts.Files))
	}
	if err != nil {
		return nil, err
	}
	replace := func(name, old, text string) { files[name] = bytes.ReplaceAll(files[name], []byte(old), []byte(text)) }
	replace("base/metapilot.yaml", exampleRegistry, o.registry)
	replace("base/monitoring/prometheus.yaml", exampleRegistry, o.registry)
	for name := range files {
		if o.version != "" && path.Dir(name) == ".github/workflows" {
			replace(name, "vars.METAPILOT_VERSION", "vars.METAPILOT_VERSION || '"+o.version+"'")
		}
	}
	if !o.example {
		maps.DeleteFunc(files, func(name string, _ []byte) bool { return path.Dir(path.Dir(name)) == "regions" })
		return files, nil
	}
	files[sampleSnapshotFile], err = sampleSnapshot(time.Now())
	return files, err
}

func readFiles(files map[string][]byte, folder string, from fs.FS) error {
	return fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path.Join(folder, name)], err = fs.ReadFile(from, name)
		}
		return err
	})
}

// createFiles writes the files, or nothing if one of them already exists. An existing README.md or .gitignore is kept
// instead, because hosting services add those to new repositories.
func createFiles(folder string, files map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if _, err := os.Lstat(filepath.Join(folder, name)); err != nil {
			continue
		}
		if name != "README.md" && name != ".gitignore" {
			return fmt.Errorf("%s already exists, so nothing was written; choose an empty directory", filepath.Join(folder, name))
		}
		delete(files, name)
	}
	for name, text := range files {
		file, mode := filepath.Join(folder, name), fs.FileMode(0o644)
		if path.Dir(name) == "ci" {
			mode = 0o755
		}
		if err := cmp.Or(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, mode)); err != nil {
			return err
		}
	}
	return nil
}

// initGit creates a Git repository unless the folder is in one.
func initGit(ctx context.Context, folder string) error {
	if exec.CommandContext(ctx, "git", "-C", folder, "rev-parse", "--git-dir").Run() == nil {
		return nil
	}
	if out, err := exec.CommandContext(ctx, "git", "-C", folder, "init", "--quiet", "--initial-branch=main").CombinedOutput(); err != nil {
		return fmt.Errorf("the files are in %s, but git init failed: %w: %s", folder, err, out)
	}
	return nil
}
