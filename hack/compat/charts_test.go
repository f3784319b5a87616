package compat

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path"
	"slices"
	"testing"
	"testing/fstest"
)

// files returns the charts and the example GitOps repository of the release.
func (r release) files(t *testing.T) fs.FS {
	t.Helper()
	raw := r.read(t, "repository.zip")
	files, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	must(t, err)
	return files
}

// copyFiles copies a folder of from to the folder into of to.
func copyFiles(t *testing.T, to fstest.MapFS, into string, from fs.FS, folder string) {
	t.Helper()
	must(t, fs.WalkDir(from, folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		data, err := fs.ReadFile(from, name)
		to[path.Join(into, name[len(folder)+1:])] = &fstest.MapFile{Data: data}
		return err
	}))
}

// eachFile calls compare with both versions of every released YAML or JSON file that matches the pattern.
func eachFile(
	t *testing.T, r release, current fs.FS, pattern string, compare func(file string, before, after map[string]any) []string,
) (findings []string) {
	t.Helper()
	released := r.files(t)
	files, err := fs.Glob(released, pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no released file matches %s: %v", pattern, err)
	}
	for _, file := range files {
		before, err := fs.ReadFile(released, file)
		must(t, err)
		if after, err := fs.ReadFile(current, file); err == nil {
			findings = append(findings, compare(file, parseYAML(t, before), parseYAML(t, after))...)
		} else {
			findings = append(findings, file+": removed")
		}
	}
	return findings
}

func compareCRDs(t *testing.T, r release) []string { return crdBreaks(t, r, os.DirFS(root)) }

func crdBreaks(t *testing.T, r release, current fs.FS) []string {
	return eachFile(t, r, current, "charts/metapilot-crds/templates/*.yaml", func(_ string, before, after map[string]any) []string {
		released, releasedSchemas := crdParts(t, before)
		facts, schemas := crdParts(t, after)
		findings := lost(released, facts)
		for version, schema := range releasedSchemas {
			if schemas[version] != nil {
				findings = append(findings, schemaBreaks(version, schema, schemas[version])...)
			}
		}
		return findings
	})
}

// crdParts splits a CRD into the schema of each version and facts about everything else.
func crdParts(t *testing.T, crd map[string]any) (facts []string, schemas map[string]any) {
	spec := object(crd["spec"])
	kind := object(spec["names"])["kind"].(string)
	facts = jsonFacts(t, kind, map[string]any{"group": spec["group"], "scope": spec["scope"], "names": spec["names"]})
	schemas = map[string]any{}
	for _, entry := range list(spec["versions"]) {
		version := object(entry)
		name := kind + "/" + version["name"].(string)
		schemas[name] = object(version["schema"])["openAPIV3Schema"]
		facts = slices.Concat(facts, jsonFacts(t, name+".served", version["served"]),
			describe(name+" selectable field ", list(version["selectableFields"])))
		if subresources := version["subresources"]; subresources != nil {
			facts = append(facts, jsonFacts(t, name+".subresources", subresources)...)
		}
	}
	return facts, schemas
}

func compareValues(t *testing.T, r release) []string { return valueBreaks(t, r, os.DirFS(root)) }

// valueBreaks compares the default values and the schema of every chart.
func valueBreaks(t *testing.T, r release, current fs.FS) []string {
	defaults := eachFile(t, r, current, "charts/*/values.yaml", func(file string, before, after map[string]any) []string {
		return lost(jsonFacts(t, path.Dir(file), before), jsonFacts(t, path.Dir(file), after))
	})
	return append(defaults, eachFile(t, r, current, "charts/*/values.schema.json", func(file string, before, after map[string]any) []string {
		return schemaBreaks(path.Dir(file), before, after)
	})...)
}

func TestChartBreaksAreReported(t *testing.T) {
	r := newest(t)
	const tenants = "metapilot-crds/templates/metapilot.io_tenantclusters.yaml"
	for _, tc := range []struct{ file, old, with, want string }{
		{tenants, "scope: Namespaced", "scope: Namespaced # unchanged", ""},
		{tenants, "name: v1alpha1", "name: v1", "TenantCluster/v1alpha1.served = true"},
		{tenants, "scope: Namespaced", "scope: Cluster", "TenantCluster.scope"},
		{tenants, " status: {}", " other: {}", "subresources.status"},
		{tenants, " expose:", " exposure:", "spec.expose: field removed"},
		{"metapilot/values.yaml", "pullPolicy: IfNotPresent", "pullPolicy: Always", "images.pullPolicy"},
		{"metapilot/values.yaml", "  maxShards:", "  shardLimit:", "kvass.maxShards"},
		{"metapilot/values.schema.json", `"tokenSecret"`, `"token"`, "kvass.tokenSecret: field removed"},
		{"metapilot/values.schema.json", `"replicas": {"type": "integer", "minimum": 0}`, `"replicas": {"type": "integer", "minimum": 1}`, "minimum changed"},
	} {
		files := fstest.MapFS{}
		copyFiles(t, files, "charts", r.files(t), "charts")
		file := files["charts/"+tc.file]
		file.Data = replaced(t, file.Data, tc.old, tc.with)
		mustReport(t, append(crdBreaks(t, r, files), valueBreaks(t, r, files)...), tc.want)
	}
	mustReport(t, crdBreaks(t, r, fstest.MapFS{}), tenants+": removed")
}
