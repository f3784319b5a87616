package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/internal/checkout"
)

// exampleRegistry is the placeholder in the docs and in the example repository.
const exampleRegistry = "registry.example.org/metapilot"

// flags are the unvalidated inputs that both commands share.
type flags struct{ registry, version, platforms string }

type platform struct{ os, arch string }

func (p platform) String() string { return p.os + "/" + p.arch }

// release is a validated description of what to build.
type release struct {
	checkout  string
	registry  string // empty if none was given
	version   string // as given: the image tag, the charts' appVersion and the output of --version
	platforms []platform
	commit    string // empty outside a Git repository
	created   time.Time
	log       io.Writer
}

func newRelease(ctx context.Context, f flags, supported []string, log io.Writer) (*release, error) {
	r := &release{log: log, created: fileTime}
	var err error
	if r.checkout, err = checkout.Dir(); err != nil {
		return nil, err
	}
	if r.registry, err = parseRegistry(f.registry); err != nil {
		return nil, err
	}
	if r.version, err = parseVersion(f.version); err != nil {
		return nil, err
	}
	if r.platforms, err = parsePlatforms(f.platforms, supported); err != nil {
		return nil, err
	}
	r.readCommit(ctx)
	return r, nil
}

// semver is the version without a leading "v", for chart versions and file names.
func (r *release) semver() string { return strings.TrimPrefix(r.version, "v") }

// imageName is the name that the charts give to a program's image.
func (r *release) imageName(program string) string {
	return r.registry + "/" + program + ":" + r.version
}

// parseRegistry requires an explicit host, because a name without one would be pushed to Docker Hub.
func parseRegistry(value string) (string, error) {
	if value == "" {
		return "", nil
	}
	if strings.Contains(value, "://") {
		return "", fmt.Errorf("invalid REGISTRY %q: leave out the URL scheme, as in %s", value, exampleRegistry)
	}
	registry := strings.TrimRight(value, "/")
	if host, _, _ := strings.Cut(registry, "/"); host != "localhost" && !strings.ContainsAny(host, ".:") {
		return "", fmt.Errorf("invalid REGISTRY %q: it must start with a host name, as in %s", value, exampleRegistry)
	}
	if _, err := name.NewRepository(registry + "/kvass"); err != nil {
		return "", fmt.Errorf("invalid REGISTRY %q: %w", value, err)
	}
	return registry, nil
}

// parseVersion accepts what is valid both as a chart version and as an image tag.
func parseVersion(value string) (string, error) {
	if value == "" {
		c, err := charts.Load(charts.Metapilot)
		if err != nil {
			return "", err
		}
		value = c.Metadata.AppVersion
	}
	if _, err := utilversion.ParseSemantic(value); err != nil {
		return "", fmt.Errorf("invalid VERSION %q: Helm needs a semantic version, such as 1.2.3 or 1.2.3-rc.1", value)
	}
	if _, err := name.NewTag(exampleRegistry + ":" + value); err != nil {
		return "", fmt.Errorf("invalid VERSION %q: it is also the image tag: %w", value, err)
	}
	return value, nil
}

// parsePlatforms returns the platforms in the order of supported, so that their order does not change a digest.
func parsePlatforms(value string, supported []string) ([]platform, error) {
	all := strings.Join(supported, ",")
	wanted := strings.Fields(strings.ReplaceAll(cmp.Or(value, all), ",", " "))
	if len(wanted) == 0 || slices.ContainsFunc(wanted, func(p string) bool { return !slices.Contains(supported, p) }) {
		return nil, fmt.Errorf("invalid PLATFORMS %q: choose from %s", value, all)
	}
	var platforms []platform
	for _, p := range supported {
		if slices.Contains(wanted, p) {
			goos, arch, _ := strings.Cut(p, "/")
			platforms = append(platforms, platform{goos, arch})
		}
	}
	return platforms, nil
}

// readCommit records the commit and its time. A source archive has neither, which is not an error.
func (r *release) readCommit(ctx context.Context) {
	git := func(args ...string) string {
		out, _ := exec.CommandContext(ctx, "git", append([]string{"-C", r.checkout}, args...)...).Output()
		return strings.TrimSpace(string(out))
	}
	hash, stamp, _ := strings.Cut(git("log", "-1", "--no-show-signature", "--format=%H %ct"), " ")
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return
	}
	r.commit, r.created = hash[:12], time.Unix(seconds, 0).UTC()
	if git("status", "--porcelain", "--untracked-files=no") != "" {
		r.commit += "-dirty"
	}
}
