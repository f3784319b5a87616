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

// Main is the name of the rewritten main file, and Others fits those of the others.
const (
	Main   = "prometheus.yml"
	Others = "scrape-*.yml"
)

// other is the name of a rewritten file of scrape_config_files. It is made of the source's path, seen from the main file, so that a new one among thousands leaves the rest as
// they are.
func (f *File) other(source string) (string, error) {
	home, err := filepath.Abs(filepath.Dir(f.Path))
	path, problem := filepath.Abs(source)
	if err := errors.Join(err, problem); err != nil {
		return "", err
	}
	if path, err = filepath.Rel(home, path); err != nil {
		return "", err
	}
	sum := fnv.New64a()
	_, _ = sum.Write([]byte(path)) // hashes never fail
	return fmt.Sprintf("scrape-%016x.yml", sum.Sum64()), nil
}

// Shares says whether a job shares its file of targets with others. Prometheus watches each file by an inotify instance, of which Linux gives a user 128 by default, and
// there can be thousands of generated jobs. These have a slash in their names, from kvass tenants as from the Prometheus operator; people hardly ever write one. A name
// decides, and not how many jobs there are, so that one more never gives others another file.
func Shares(job string) bool { return strings.Contains(job, "/") }

// sharedFiles is how many files such jobs have in all. Each job looks at all targets of its file, so few files cost CPU.
const sharedFiles = 32

// TargetsFile is where the job's targets are in a shard's folder. Jobs may have names that files cannot.
func TargetsFile(folder, job string) string {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(job)) // hashes never fail
	if Shares(job) {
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

// Rewrite the configuration for a shard whose files are in the folder. The main file is the last: it names the others.
//
// In each job, the discovery goes, and relabel_configs with it, which were applied to the targets already. target_limit is 0, as it is one over all shards.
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
	defer strange(path, &err)
	f = &File{Path: path}
	if f.Jobs, err = f.decodeJobs(Part{Path: path, Raw: raw}); err != nil {
		return nil, nil, err
	}
	if rewritten, err = rewrite(Part{Path: path, Raw: raw, jobs: f.Jobs}, shard, nil); err != nil {
		return nil, nil, err
	}
	return rewritten, f, f.check([]Part{{Path: path, Raw: rewritten}}, shard.Folder)
}

// RewriteFor is [File.Rewrite] with more settings.
func (f *File) RewriteFor(shard Shard) (parts []Part, err error) {
	defer strange(f.Path, &err)
	folder := shard.Folder
	var names []string
	for _, part := range f.Parts {
		name, err := f.other(part.Path)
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
	raw, err := rewrite(Part{Path: f.Path, Raw: f.text, jobs: f.Jobs[:f.own]}, shard, names)
	if err != nil {
		return nil, err
	}
	parts = append(parts, Part{Path: filepath.Join(folder, Main), Raw: raw})
	return parts, f.check(parts, folder)
}

// rewrite one file. Names are those of the rewritten parts.
func rewrite(p Part, shard Shard, names []string) ([]byte, error) {
	d, err := parse(p.Raw)
	if err != nil || d.root == nil || d.root.Kind != yaml.MappingNode {
		return p.Raw, err
	}
	source, err := filepath.Abs(filepath.Dir(p.Path))
	if err != nil {
		return nil, err
	}
	e := &edit{document: d, folder: source}
	for i := 0; i < len(d.root.Content); i += 2 {
		key, value := d.root.Content[i].Value, d.root.Content[i+1]
		switch key {
		case "scrape_configs":
			err = e.jobs(p, value, shard)
		case "global":
			e.unlimited(value)
		case "scrape_config_files":
			e.set(d.root.Content[i], value, "["+strings.Join(names, ", ")+"]")
		}
		if err != nil {
			return nil, err
		}
	}
	e.absolute(d.root, "")
	return e.apply(), nil
}

// unlimited sets target_limit, if the mapping has it, to no limit.
func (e *edit) unlimited(n *yaml.Node) {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if value := n.Content[i+1]; n.Content[i].Value == limit {
			e.set(n.Content[i], value, "0")
		}
	}
}

// limit of a job's targets is one over all shards.
const limit = "target_limit"

func (e *edit) jobs(p Part, list *yaml.Node, shard Shard) error {
	for i, job := range list.Content {
		if job.Kind != yaml.MappingNode || i >= len(p.jobs) {
			return fmt.Errorf("%s:%d: a job cannot be a YAML alias: list its fields or merge them with <<", p.Path, job.Line)
		}
		e.job(job, p.jobs[i], shard)
	}
	return nil
}

// applied says whether a job's field is about finding targets, which is done before a shard gets them.
func applied(key string) bool {
	return strings.HasSuffix(key, "_sd_configs") || key == "static_configs" || key == "relabel_configs"
}

// job gets its targets from a file, which is named where its first discovery was.
func (e *edit) job(m *yaml.Node, c *config.ScrapeConfig, shard Shard) {
	found := []string{fmt.Sprintf("file_sd_configs: [{files: [%s]}]", strconv.Quote(TargetsFile(shard.Folder, c.JobName)))}
	if all := rules(c); len(all) > 0 {
		found = append(found, "relabel_configs: ["+strings.Join(all, ", ")+"]")
	}
	explicit := slices.ContainsFunc(entries(m, nil), func(field entry) bool { return field.key.Value == "sample_limit" })
	if shard.SampleLimit > 0 && c.SampleLimit == 0 && !explicit {
		found = append(found, fmt.Sprintf("sample_limit: %d", shard.SampleLimit))
	}
	named := false
	for i := 0; i < len(m.Content); i += 2 {
		switch key := m.Content[i]; {
		case key.ShortTag() == "!!merge":
			e.merged(key, m.Content[i+1])
		case applied(key.Value) && !named:
			e.swap(m, i/2, found)
			named = true
		case applied(key.Value):
			e.remove(m, i/2)
		}
	}
	e.unlimited(m)
	if !named {
		e.insert(m, found)
	}
}

// merged fields are written out if there are some among them that the job must not get.
func (e *edit) merged(key, value *yaml.Node) {
	if inherits(value) {
		e.replace(e.start(value), e.end(value, 0), instead(key, value, e.flowMerged(value, func(key string) bool { return !applied(key) && key != limit })))
	}
}

// inherits says whether a merged value has such fields. Each job has, when it is rewritten, and a later << wins over what a job says before it.
func inherits(n *yaml.Node) bool {
	if n.Kind == yaml.AliasNode {
		return inherits(n.Alias)
	}
	if n.Kind == yaml.SequenceNode {
		return slices.ContainsFunc(n.Content, inherits)
	}
	for i := 0; i < len(n.Content); i += 2 {
		if key := n.Content[i]; applied(key.Value) || key.Value == limit || key.Value == "job_name" || key.ShortTag() == "!!merge" && inherits(n.Content[i+1]) {
			return true
		}
	}
	return false
}

// check that what was written is understood as it was meant. Some ways to write YAML are so rare that nobody has tried them here.
func (f *File) check(parts []Part, folder string) error {
	var jobs []*config.ScrapeConfig
	for _, part := range parts {
		found, err := new(File).decodeJobs(part)
		if err != nil {
			return fmt.Errorf("%s cannot be rewritten for a shard; "+
				"use the block style of the Prometheus documentation: %w", f.Path, err)
		}
		jobs = append(jobs, found...)
	}
	has := make(map[string]int, len(f.Jobs))
	for _, job := range f.Jobs {
		has[job.JobName] = len(rules(job))
	}
	for _, job := range jobs {
		if len(job.RelabelConfigs) != has[job.JobName] || !fromFile(job, TargetsFile(folder, job.JobName)) {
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
	text, err := only(part.Raw, "scrape_configs")
	if err != nil {
		return nil, err
	}
	var c config.ScrapeConfigs
	err = f.understand(part.Path, text, func(text []byte) error {
		c = config.ScrapeConfigs{}
		return strict.UnmarshalStrict(text, &c)
	})
	return c.ScrapeConfigs, err
}

func fromFile(job *config.ScrapeConfig, path string) bool {
	if len(job.ServiceDiscoveryConfigs) != 1 || job.TargetLimit > 0 {
		return false
	}
	found, ok := job.ServiceDiscoveryConfigs[0].(*file.SDConfig)
	return ok && slices.Equal(found.Files, []string{path})
}
