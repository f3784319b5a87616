package remote

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
	"sigs.k8s.io/yaml"
)

// Chart returns the archive of a chart in an HTTP or OCI repository. The version may be a range, or an OCI tag or digest.
func (c *Cache) Chart(repository, name, version string) ([]byte, error) {
	repository, version = strings.TrimSuffix(repository, "/"), cmp.Or(version, "*")
	folder := c.pathOf("charts", repository)
	fileOf := func(version string) string { return url.PathEscape(name + "-" + version + ".tgz") }
	if _, err := semver.StrictNewVersion(strings.TrimPrefix(version, "v")); err == nil { // An exact version is immutable.
		if archive, err := c.cachedChart(folder, name, version); err == nil {
			return archive, nil
		}
	}
	err := c.fetchOnce(filepath.Join(folder, fileOf(version)), func(ctx context.Context) error {
		archivePath := func(version string) string { return filepath.Join(folder, fileOf(version)) }
		if address, isOCI := strings.CutPrefix(repository, "oci://"); isOCI {
			return pullOCI(ctx, address+"/"+name, version, archivePath)
		}
		return c.pullHTTP(ctx, repository, name, version, archivePath)
	})
	if err != nil {
		return nil, err
	}
	return c.cachedChart(folder, name, version)
}

func (c *Cache) cachedChart(folder, name, version string) ([]byte, error) {
	for _, place := range []string{folder, c.folder} {
		entries, _ := os.ReadDir(place) // The folder may not exist.
		var versions []string
		for _, e := range entries {
			file, _ := url.PathUnescape(e.Name())
			if rest, found := strings.CutPrefix(file, name+"-"); found && strings.HasSuffix(rest, ".tgz") {
				versions = append(versions, strings.TrimSuffix(rest, ".tgz"))
			}
		}
		if best := bestMatchingVersion(versions, version); best != "" {
			return os.ReadFile(filepath.Join(place, url.PathEscape(name+"-"+best+".tgz")))
		}
	}
	return nil, notCached(filepath.Join(folder, name+"-"+version+".tgz"))
}

// bestMatchingVersion returns the wanted version, or else the highest one in its range, or the empty string.
func bestMatchingVersion(versions []string, wanted string) (best string) {
	if slices.Contains(versions, wanted) {
		return wanted
	}
	constraint, err := semver.NewConstraint(wanted)
	if err != nil {
		return ""
	}
	for _, text := range versions {
		if v, err := semver.NewVersion(text); err == nil && constraint.Check(v) && (best == "" || v.GreaterThan(semver.MustParse(best))) {
			best = text
		}
	}
	return best
}

func (c *Cache) pullHTTP(ctx context.Context, repository, name, version string, archivePath func(version string) string) error {
	base, err := url.Parse(repository + "/")
	if err != nil {
		return err
	}
	var index struct {
		Entries map[string][]struct {
			Version string   `json:"version"`
			URLs    []string `json:"urls"`
		} `json:"entries"`
	}
	text, err := c.File(repository + "/index.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &index)
	}
	if err != nil {
		return fmt.Errorf("reading the index of %s: %w", base.Redacted(), err)
	}
	var versions []string
	for _, entry := range index.Entries[name] {
		versions = append(versions, entry.Version)
	}
	i := slices.Index(versions, bestMatchingVersion(versions, version))
	if i < 0 || len(index.Entries[name][i].URLs) == 0 {
		return fmt.Errorf("%s has no version %s of the chart %s", base.Redacted(), version, name)
	}
	archive, err := base.Parse(index.Entries[name][i].URLs[0])
	if err != nil {
		return err
	}
	return download(ctx, archive.String(), archivePath(versions[i]))
}
