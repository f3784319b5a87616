package config

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/relabel"
)

var (
	// shardPlaceholder matches the sharding variables of the Prometheus Operator's config reloader and similar tools.
	shardPlaceholder = regexp.MustCompile(`[$%][({](SHARD|INZONE_SHARD|TOPOLOGY_ZONE)[)}]`)
	// placeholder matches any environment variable reference of that reloader or of vmagent.
	placeholder = regexp.MustCompile(`\$\([A-Z_][A-Z0-9_]*\)|%\{[A-Za-z_]\w*\}`)
)

const (
	shardRuleWarning = "selects targets by the SHARD variable, and is ignored because kvass assigns targets to shards; " +
		"remove it and its hashmod rule"
	hashmodWarning = "filters targets by the result of hashmod, so some are scraped by no shard; " +
		"if it is left from earlier sharding, remove it and its hashmod rule"
	placeholderWarning = "contains an environment variable, which was not expanded; " +
		"write the value, or for $(NAME) set the variable and --config.expand-env on the coordinator"
)

// currentShardLabel is where the Prometheus Operator stores $(SHARD), to drop all targets on a retired shard.
const currentShardLabel = "__tmp_current_shard"

// removeShardingRules removes the relabel rules for hashmod sharding, which kvass replaces, and warns about rules that
// probably do not work as intended. Generated files repeat a rule in every job, so each warning is given once.
func (f *File) removeShardingRules(path string, jobs []*config.ScrapeConfig) {
	first, count := map[string]string{}, map[string]int{}
	for _, job := range jobs {
		hashed := map[model.LabelName]bool{}
		for i, rule := range job.RelabelConfigs {
			warning := ruleWarning(rule, hashed)
			count[warning]++
			if count[warning] == 1 {
				first[warning] = fmt.Sprintf("%s: job %q: relabel_configs[%d] (%s)", path, job.JobName, i, rule.Action)
			}
		}
		job.RelabelConfigs = slices.DeleteFunc(job.RelabelConfigs, selectsShard)
	}
	if f.templated { // The operator adds the rules to every job, and its users cannot remove them.
		delete(count, shardRuleWarning)
	}
	for _, warning := range []string{shardRuleWarning, hashmodWarning, placeholderWarning} {
		switch n := count[warning]; {
		case n == 1:
			f.Warnings = append(f.Warnings, first[warning]+" "+warning)
		case n > 1:
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s %s (%d such rules in this file)", first[warning], warning, n))
		}
	}
}

func selectsShard(rule *relabel.Config) bool {
	if rule.Action != relabel.Keep {
		return rule.TargetLabel == currentShardLabel
	}
	return shardPlaceholder.MatchString(rule.Regex.String()) || slices.Contains(rule.SourceLabels, currentShardLabel)
}

// ruleWarning returns the warning for a rule, if any. hashed tracks the labels that depend on hashmod so far.
func ruleWarning(rule *relabel.Config, hashed map[model.LabelName]bool) string {
	readsHash := slices.ContainsFunc(rule.SourceLabels, func(name model.LabelName) bool { return hashed[name] })
	target := model.LabelName(rule.TargetLabel)
	filters := slices.Contains([]relabel.Action{relabel.Keep, relabel.Drop, relabel.KeepEqual, relabel.DropEqual}, rule.Action)
	switch {
	case selectsShard(rule):
		return shardRuleWarning
	case placeholder.MatchString(rule.Regex.String() + " " + rule.Replacement):
		return placeholderWarning
	case filters && (readsHash || hashed[target]):
		return hashmodWarning
	case rule.Action == relabel.HashMod:
		hashed[target] = rule.Modulus > 1
	case readsHash && target != "":
		hashed[target] = true
	}
	return ""
}
