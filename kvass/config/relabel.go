package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/relabel"
)

// JobLabel names the job of a target in a shared file. Prometheus drops it after discovery.
const JobLabel = "__meta_kvass_job"

// NoJobLabel marks a target whose job label was removed by relabeling, so that the shard removes it again.
const NoJobLabel = "__meta_kvass_jobless"

// shardRelabelRules returns the rules that replace a job's relabel_configs, which the coordinator has already applied.
func shardRelabelRules(job *config.ScrapeConfig) (all []string) {
	if SharesTargetFile(job.JobName) {
		all = append(all, fmt.Sprintf("{source_labels: [%s], regex: %s, action: keep}", JobLabel, strconv.Quote(regexp.QuoteMeta(job.JobName))))
	}
	if slices.ContainsFunc(job.RelabelConfigs, mayDropJobLabel) {
		all = append(all, fmt.Sprintf(`{source_labels: [%s], regex: ".+", target_label: job, replacement: ""}`, NoJobLabel))
	}
	// Prometheus 2 overwrites discovered __param_ labels with the job's params, but not relabeled ones.
	for _, name := range slices.Sorted(maps.Keys(job.Params)) {
		if label := model.ParamLabelPrefix + name; model.LegacyValidation.IsValidLabelName(label) && mayWrite(job, label) {
			all = append(all, fmt.Sprintf(`{source_labels: [%s], regex: "(.+)", target_label: %s}`, CopyPrefix+label, label))
		}
	}
	return all
}

// CopyPrefix is the prefix of a copy of a target's __param_ label, from which a rule restores the label.
const CopyPrefix = "__meta_kvass"

// mayWrite reports whether a job's relabel_configs can set the label.
func mayWrite(job *config.ScrapeConfig, label string) bool {
	return slices.ContainsFunc(job.RelabelConfigs, func(r *relabel.Config) bool {
		return r.TargetLabel == label || r.Action == relabel.LabelMap || strings.Contains(r.TargetLabel, "$")
	})
}

func mayDropJobLabel(r *relabel.Config) bool {
	mayTargetJob := r.TargetLabel == model.JobLabel || strings.Contains(r.TargetLabel, "$")
	switch r.Action {
	case relabel.LabelDrop:
		return r.Regex.MatchString(model.JobLabel)
	case relabel.LabelKeep:
		return !r.Regex.MatchString(model.JobLabel)
	case relabel.Replace:
		return mayTargetJob && len(r.Regex.ExpandString(nil, r.Replacement, "", nil)) == 0 // The replacement can be empty.
	case relabel.Lowercase, relabel.Uppercase:
		return mayTargetJob
	default:
		return false
	}
}

// WritesLabel reports whether one of a job's relabel_configs has the label as its target_label.
func WritesLabel(job *config.ScrapeConfig, label string) bool {
	return slices.ContainsFunc(job.RelabelConfigs, func(r *relabel.Config) bool { return r.TargetLabel == label })
}
