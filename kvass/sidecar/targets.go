package sidecar

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// groupLabel tells targets apart that Prometheus shows: together with the address it says which one it is. Prometheus drops it after discovery.
const groupLabel = "__meta_kvass_group"

// group of targets that differ in their addresses alone, as file_sd_configs reads it.
type group struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// place is what Prometheus shows of a target that a file gave it.
type place struct{ job, group, address string }

// render the files of targets in a folder, and where each target is in them. Old says that Prometheus is older than 3.0, which refuses files with names of
// labels that have other characters than letters, digits and _. Named are the jobs that name their instances themselves.
func render(h *assignment, folder string, old bool, named map[string]bool) (files map[string][]byte, places map[place]wire.Key, err error) {
	places = map[place]wire.Key{}
	all := map[string]map[string]*group{}
	for _, key := range h.keys() {
		t := h.Targets[key]
		labels := shared(t.Labels, old, named[t.Job])
		id := wire.KeyOf(t.Job, labels).String()
		path := config.TargetsFile(folder, t.Job)
		if all[path] == nil {
			all[path] = map[string]*group{}
		}
		g := all[path][id]
		if g == nil {
			labels[groupLabel] = id
			if config.Shares(t.Job) {
				labels[config.JobLabel] = t.Job
			}
			if t.Labels[model.JobLabel] == "" {
				labels[config.Jobless] = "true"
			}
			copyParams(labels)
			g = &group{Labels: labels}
			all[path][id] = g
		}
		address := t.Labels[model.AddressLabel]
		at := place{t.Job, id, address}
		if _, there := places[at]; !there {
			g.Targets, places[at] = append(g.Targets, address), key
		}
	}
	files = map[string][]byte{}
	for path, groups := range all {
		if files[path], err = write(groups); err != nil {
			return nil, nil, fmt.Errorf("writing targets for %s: %w", path, err)
		}
	}
	return files, places, nil
}

// copyParams adds the labels from which a rewritten job restores relabeled URL parameters.
func copyParams(labels map[string]string) {
	for name, value := range labels {
		if strings.HasPrefix(name, model.ParamLabelPrefix) && model.LegacyValidation.IsValidLabelName(name) {
			labels[config.CopyPrefix+name] = value
		}
	}
}

// write groups sorted, so that the same targets are the same bytes.
func write(groups map[string]*group) ([]byte, error) {
	sorted := make([]*group, 0, len(groups))
	for _, g := range groups {
		slices.Sort(g.Targets)
		sorted = append(sorted, g)
	}
	slices.SortFunc(sorted, func(a, b *group) int { return cmp.Compare(a.Labels[groupLabel], b.Labels[groupLabel]) })
	return json.Marshal(sorted)
}

// shared are the labels that a target may have in common with others. Prometheus sets instance to the address by itself, which needs no group for each. Where that has no port,
// one before 3.0 and vmagent say :80 or :443 there, as they do without kvass, but not if the job has named its instances itself.
func shared(all map[string]string, old, named bool) map[string]string {
	labels := make(map[string]string, len(all))
	address := all[model.AddressLabel]
	_, _, err := net.SplitHostPort(address)
	for name, value := range all {
		switch {
		case name == model.AddressLabel, name == model.InstanceLabel && value == address && (err == nil || !named):
		case !old || model.LegacyValidation.IsValidLabelName(name):
			labels[name] = value
		case strings.HasPrefix(name, model.ParamLabelPrefix): // the job's params, which the shard has in its configuration, say the same
		default:
			labels[model.EscapeName(name, model.UnderscoreEscaping)] = value
		}
	}
	return labels
}
