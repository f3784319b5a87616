package sidecar

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// groupLabel and the address identify a target in the server's API. Prometheus drops the label after discovery.
const groupLabel = "__meta_kvass_group"

// group is a file_sd_configs group: targets that differ only in their address.
type group struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// targetID identifies a target in the server's /api/v1/targets.
type targetID struct{ job, group, address string }

// renderTargetFiles returns the target files by path, and each target's key by ID. Prometheus before 3.0 needs escaped
// label names. setsInstance is the result of setsInstanceByJob.
func renderTargetFiles(
	a *assignment, folder string, beforeV3 bool, setsInstance map[string]bool,
) (files map[string][]byte, keys map[targetID]wire.Key, err error) {
	keys = map[targetID]wire.Key{}
	all := map[string]map[string]*group{}
	for _, key := range a.sortedKeys() {
		t := a.Targets[key]
		labels := groupLabels(t.Labels, beforeV3, setsInstance[t.Job])
		id := wire.KeyOf(t.Job, labels).String()
		path := config.TargetsFile(folder, t.Job)
		if all[path] == nil {
			all[path] = map[string]*group{}
		}
		g := all[path][id]
		if g == nil {
			labels[groupLabel] = id
			if config.SharesTargetFile(t.Job) {
				labels[config.JobLabel] = t.Job
			}
			if t.Labels[model.JobLabel] == "" {
				labels[config.NoJobLabel] = "true"
			}
			copyParams(labels)
			g = &group{Labels: labels}
			all[path][id] = g
		}
		address := t.Labels[model.AddressLabel]
		at := targetID{t.Job, id, address}
		if _, found := keys[at]; !found {
			g.Targets, keys[at] = append(g.Targets, address), key
		}
	}
	files = map[string][]byte{}
	for path, groups := range all {
		files[path], err = marshalGroups(groups)
		if err != nil {
			return nil, nil, fmt.Errorf("writing targets for %s: %w", path, err)
		}
	}
	return files, keys, nil
}

// copyParams adds the labels from which a rewritten job restores relabeled URL parameters.
func copyParams(labels map[string]string) {
	for name, value := range labels {
		if strings.HasPrefix(name, model.ParamLabelPrefix) && model.LegacyValidation.IsValidLabelName(name) {
			labels[config.CopyPrefix+name] = value
		}
	}
}

// marshalGroups sorts the groups, so that the output is deterministic.
func marshalGroups(groups map[string]*group) ([]byte, error) {
	var sorted []*group
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		slices.Sort(groups[id].Targets)
		sorted = append(sorted, groups[id])
	}
	return json.Marshal(sorted)
}

// groupLabels returns the labels of a target's group. It omits an instance label that equals the address, so that
// targets can share a group. It keeps one that the job set without a port, as some servers would add :80 or :443.
func groupLabels(all map[string]string, beforeV3, setsInstance bool) map[string]string {
	labels := make(map[string]string, len(all))
	address := all[model.AddressLabel]
	_, _, err := net.SplitHostPort(address)
	for name, value := range all {
		switch {
		case name == model.AddressLabel, name == model.InstanceLabel && value == address && (err == nil || !setsInstance):
		case !beforeV3 || model.LegacyValidation.IsValidLabelName(name):
			labels[name] = value
		case strings.HasPrefix(name, model.ParamLabelPrefix): // The job's params already have it.
		default:
			labels[model.EscapeName(name, model.UnderscoreEscaping)] = value
		}
	}
	return labels
}
