package config

import (
	"errors"
	"fmt"
	"hash/fnv"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery/file"
	strict "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"
)

// Main is the name of the rewritten main file. ScrapeFilePattern is a glob for the rewritten included files.
const (
	Main              = "prometheus.yml"
	ScrapeFilePattern = "scrape-*.yml"
)

// partName returns the rewritten name of an included file. It depends only on that file's relative path.
func (f *File) partName(source string) (string, error) {
	mainDir, err := filepath.Abs(filepath.Dir(f.Path))
	path, absErr := filepath.Abs(source)
	if err := errors.Join(err, absErr); err != nil {
		return "", err
	}
	if path, err = filepath.Rel(mainDir, path); err != nil {
		return "", err
	}
	sum := fnv.New64a()
	_, _ = sum.Write([]byte(path)) // hashes never fail
	return fmt.Sprintf("scrape-%016x.yml", sum.Sum64()), nil
}

// SharesTargetFile reports whether a job is generated, which a slash in its name indicates. There can be thousands of
// such jobs, so they share target files: Linux allows only 128 inotify instances per user by default.
func SharesTargetFile(job string) bool { return strings.Contains(job, "/") }

// sharedFiles is the number of shared target files. Fewer cost more CPU, because each job filters its whole file.
const sharedFiles = 32

// TargetsFile returns the path of a job's target file in a shard's directory.
func TargetsFile(folder, job string) string {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(job)) // hashes never fail
	if SharesTargetFile(job) {
		return filepath.Join(folder, fmt.Sprintf("targets-shared-%02d.json", sum.Sum32()%sharedFiles))
	}
	name := strings.Map(func(r rune) rune {
		if strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_", r) {
			return r
		}
		return '_'
	}, job)
	return filepath.Join(folder, fmt.Sprintf("targets-%s-%08x.json", name[:min(len(name), 64)], sum.Sum32()))
}

// Rewrite returns the files for a shard's directory, with the main file last. Each job loses its service discovery,
// relabel_configs and target_limit, because the coordinator applies those.
func (f *File) Rewrite(folder string) (parts []Part, err error) {
	return f.RewriteFor(Shard{Folder: folder})
}

// Shard describes the shard that a configuration is rewritten for.
type Shard struct {
	Folder string
	// SampleLimit becomes the sample_limit of the jobs that have none. 0 adds no limit.
	SampleLimit uint
	// Include is a pattern to add to scrape_config_files, if the configuration has that field.
	Include string
}

// RewriteJobs rewrites one file of scrape_config_files. It also returns the file's jobs and warnings. The jobs are
// not validated against the global section.
func RewriteJobs(path string, raw []byte, shard Shard) (rewritten []byte, f *File, err error) {
	defer recoverAsError(path, &err)
	f = &File{Path: path}
	f.Jobs, err = f.decodeJobs(Part{Path: path, Raw: raw})
	if err != nil {
		return nil, nil, err
	}
	if rewritten, err = rewrite(Part{Path: path, Raw: raw, jobs: f.Jobs}, shard, nil); err != nil {
		return nil, nil, err
	}
	return rewritten, f, f.verifyRewrite([]Part{{Path: path, Raw: rewritten}}, shard.Folder)
}

// RewriteFor is [File.Rewrite] with more settings.
func (f *File) RewriteFor(shard Shard) (parts []Part, err error) {
	defer recoverAsError(f.Path, &err)
	folder := shard.Folder
	var names []string
	for _, part := range f.Parts {
		name, err := f.partName(part.Path)
		if err != nil {
			return nil, err
		}
		raw, err := rewrite(part, shard, nil)
		if err != nil {
			return nil, err
		}
		path := filepath.Join(folder, name)
		parts, names = append(parts, Part{Path: path, Raw: raw}), append(names, strconv.Quote(path))
	}
	if shard.Include != "" {
		names = append(names, strconv.Quote(shard.Include))
	}
	raw, err := rewrite(Part{Path: f.Path, Raw: f.text, jobs: f.Jobs[:f.mainJobs]}, shard, names)
	if err != nil {
		return nil, err
	}
	parts = append(parts, Part{Path: filepath.Join(folder, Main), Raw: raw})
	return parts, f.verifyRewrite(parts, folder)
}

// rewrite rewrites one file. names are the quoted paths for its scrape_config_files.
func rewrite(p Part, shard Shard, names []string) ([]byte, error) {
	d, err := parse(p.Raw)
	if err != nil || d.root == nil || d.root.Kind != yaml.MappingNode {
		return p.Raw, err
	}
	source, err := filepath.Abs(filepath.Dir(p.Path))
	if err != nil {
		return nil, err
	}
	e := &editor{document: d, baseDir: source}
	for i := 0; i < len(d.root.Content); i += 2 {
		key, value := d.root.Content[i].Value, d.root.Content[i+1]
		switch key {
		case "scrape_configs":
			err = e.rewriteJobs(p, value, shard)
		case "global":
			e.clearTargetLimit(value)
		case "scrape_config_files":
			e.setValue(d.root.Content[i], value, "["+strings.Join(names, ", ")+"]")
		}
		if err != nil {
			return nil, err
		}
	}
	e.makePathsAbsolute(d.root, "")
	return e.apply(), nil
}

func (e *editor) clearTargetLimit(n *yaml.Node) {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if value := n.Content[i+1]; n.Content[i].Value == targetLimitKey {
			e.setValue(n.Content[i], value, "0")
		}
	}
}

const targetLimitKey = "target_limit"

func (e *editor) rewriteJobs(p Part, list *yaml.Node, shard Shard) error {
	for i, job := range list.Content {
		if job.Kind != yaml.MappingNode || i >= len(p.jobs) {
			return fmt.Errorf("%s:%d: a job cannot be a YAML alias: list its fields or merge them with <<", p.Path, job.Line)
		}
		e.rewriteJob(job, p.jobs[i], shard)
	}
	return nil
}

// isDiscoveryField reports whether the coordinator, not the shard, evaluates a job's field.
func isDiscoveryField(key string) bool {
	return strings.HasSuffix(key, "_sd_configs") || key == "static_configs" || key == "relabel_configs"
}

// rewriteJob replaces a job's discovery fields with file_sd_configs.
func (e *editor) rewriteJob(m *yaml.Node, c *config.ScrapeConfig, shard Shard) {
	fields := []string{fmt.Sprintf("file_sd_configs: [{files: [%s]}]", strconv.Quote(TargetsFile(shard.Folder, c.JobName)))}
	if all := shardRelabelRules(c); len(all) > 0 {
		fields = append(fields, "relabel_configs: ["+strings.Join(all, ", ")+"]")
	}
	explicit := slices.ContainsFunc(entries(m, nil), func(field entry) bool { return field.key.Value == "sample_limit" })
	if shard.SampleLimit > 0 && c.SampleLimit == 0 && !explicit {
		fields = append(fields, fmt.Sprintf("sample_limit: %d", shard.SampleLimit))
	}
	replaced := false
	for i := 0; i < len(m.Content); i += 2 {
		switch key := m.Content[i]; {
		case key.ShortTag() == "!!merge":
			e.filterMerge(key, m.Content[i+1])
		case isDiscoveryField(key.Value) && !replaced:
			e.replaceEntry(m, i/2, fields)
			replaced = true
		case isDiscoveryField(key.Value):
			e.removeEntry(m, i/2)
		}
	}
	e.clearTargetLimit(m)
	if !replaced {
		e.prependEntries(m, fields)
	}
}

// filterMerge inlines a "<<" merge without the fields that a rewritten job must not inherit.
func (e *editor) filterMerge(key, value *yaml.Node) {
	if mergeNeedsFilter(value) {
		filtered := e.flowMerged(value, func(key string) bool { return !isDiscoveryField(key) && key != targetLimitKey })
		e.replace(e.start(value), e.end(value, 0), indentReplacement(key, value, filtered))
	}
}

// mergeNeedsFilter reports whether a merged mapping has fields that a job must not inherit. That includes a whole
// merged job, whose rewritten file_sd_configs would be inherited.
func mergeNeedsFilter(n *yaml.Node) bool {
	return slices.ContainsFunc(entries(n, nil), func(e entry) bool {
		return isDiscoveryField(e.key.Value) || e.key.Value == targetLimitKey || e.key.Value == "job_name"
	})
}

// verifyRewrite parses the result, to catch unusual YAML that the editor got wrong.
func (f *File) verifyRewrite(parts []Part, folder string) error {
	var jobs []*config.ScrapeConfig
	for _, part := range parts {
		found, err := new(File).decodeJobs(part)
		if err != nil {
			return fmt.Errorf("%s cannot be rewritten for a shard; "+
				"use the block style of the Prometheus documentation: %w", f.Path, err)
		}
		jobs = append(jobs, found...)
	}
	ruleCounts := make(map[string]int, len(f.Jobs))
	for _, job := range f.Jobs {
		ruleCounts[job.JobName] = len(shardRelabelRules(job))
	}
	for _, job := range jobs {
		if len(job.RelabelConfigs) != ruleCounts[job.JobName] || !usesOnlyTargetFile(job, TargetsFile(folder, job.JobName)) {
			return fmt.Errorf("%s: job %q cannot be rewritten for a shard; "+
				"use the block style of the Prometheus documentation", f.Path, job.JobName)
		}
	}
	if len(jobs) != len(f.Jobs) {
		return fmt.Errorf("%s has %d jobs, but %d after rewriting for a shard; "+
			"use the block style of the Prometheus documentation", f.Path, len(f.Jobs), len(jobs))
	}
	return nil
}

// decodeJobs returns the jobs of a file without defaults, and adds its warnings to f.
func (f *File) decodeJobs(part Part) ([]*config.ScrapeConfig, error) {
	text, err := keepSections(part.Raw, "scrape_configs")
	if err != nil {
		return nil, err
	}
	var c config.ScrapeConfigs
	err = f.parseLenient(part.Path, text, func(text []byte) error {
		c = config.ScrapeConfigs{}
		return strict.UnmarshalStrict(text, &c)
	})
	return c.ScrapeConfigs, err
}

func usesOnlyTargetFile(job *config.ScrapeConfig, path string) bool {
	if len(job.ServiceDiscoveryConfigs) != 1 || job.TargetLimit > 0 {
		return false
	}
	found, ok := job.ServiceDiscoveryConfigs[0].(*file.SDConfig)
	return ok && slices.Equal(found.Files, []string{path})
}
