package main

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/metapilot/metapilot/e2e/charts"
)

// chartPackages returns, by file name, the packaged charts and the example repository that contains them.
func (r *release) chartPackages() (map[string][]byte, error) {
	files := map[string][]byte{}
	fleet, err := r.fleetEntries()
	if err != nil {
		return nil, fmt.Errorf("reading the example repository: %w", err)
	}
	for _, name := range []string{charts.Kinds, charts.Metapilot, charts.Region} {
		packaged, err := r.packageChart(name)
		if err != nil {
			return nil, fmt.Errorf("packaging chart %s: %w", name, err)
		}
		files[name+"-"+r.semver()+".tgz"] = packaged
		unpacked, err := fleetChartEntries(name, packaged)
		if err != nil {
			return nil, fmt.Errorf("unpacking chart %s: %w", name, err)
		}
		fleet = append(fleet, unpacked...)
	}
	files["fleet_"+r.semver()+".tar.gz"], err = tarGzip(fleet...)
	return files, err
}

// packageChart does what helm package does, and makes the release's images the chart's defaults.
func (r *release) packageChart(name string) ([]byte, error) {
	c, err := charts.Load(name)
	if err != nil {
		return nil, err
	}
	c.Metadata.Version, c.Metadata.AppVersion = r.semver(), r.version
	if err := r.setImageDefaults(c); err != nil {
		return nil, err
	}
	c.ModTime, c.SchemaModTime = fileTime, fileTime
	for _, f := range slices.Concat(c.Raw, c.Templates, c.Files) {
		f.ModTime = fileTime
	}
	dir, err := os.MkdirTemp("", "metapilot-chart-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	file, err := chartutil.Save(c, dir)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}

func (r *release) setImageDefaults(c *chart.Chart) error {
	if r.registry == "" {
		return nil
	}
	switch c.Name() {
	case charts.Metapilot:
		return setDefault(c, "images.repository", r.registry)
	case charts.Region:
		return setDefault(c, "kvass.image", r.imageName("kvass"))
	default:
		return nil
	}
}

// setDefault fills in a value that values.yaml has as "". It edits the text, so helm show values keeps its comments.
func setDefault(c *chart.Chart, path, value string) error {
	for _, f := range c.Raw {
		if f.Name != chartutil.ValuesfileName {
			continue
		}
		var document yaml.Node
		if err := yaml.Unmarshal(f.Data, &document); err != nil {
			return err
		}
		node := findNode(document.Content[0], strings.Split(path, "."))
		if node == nil || node.Value != "" || node.Style != yaml.DoubleQuotedStyle {
			break
		}
		lines := bytes.SplitAfter(f.Data, []byte("\n"))
		line, column := lines[node.Line-1], node.Column-1
		lines[node.Line-1] = slices.Concat(line[:column], []byte(strconv.Quote(value)), line[column+len(`""`):])
		f.Data = bytes.Join(lines, nil)
		return nil
	}
	return fmt.Errorf(`%s does not have %s with the default ""`, chartutil.ValuesfileName, path)
}

func findNode(node *yaml.Node, path []string) *yaml.Node {
	if len(path) == 0 {
		return node
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		if node.Content[i].Value == path[0] {
			return findNode(node.Content[i+1], path[1:])
		}
	}
	return nil
}
