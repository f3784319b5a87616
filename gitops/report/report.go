package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/format/render"
)

// Report describes the effects of one change.
type Report struct {
	Old Revision `json:"old"`
	New Revision `json:"new"`
	// Expected counts the cells (one per region and namespace) of the new revision, and Rendered those without errors.
	Expected int `json:"cellsExpected"`
	Rendered int `json:"cellsRendered"`
	// Red lists the errors. With any of them, the report may be incomplete.
	Red      []string `json:"red,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Fleet    Fleet    `json:"fleet"`
	Unknown  []string `json:"unknown,omitempty"` // notes on what the report does not cover
	// Manifests has the diff of each changed object.
	Manifests  []Manifest  `json:"manifests"`
	Effects    []Effect    `json:"effects"`
	NodeGroups []NodeGroup `json:"nodeGroups,omitempty"`
}

// Revision identifies one side of the change.
type Revision struct {
	Name   string    `json:"name"`
	Commit string    `json:"commit,omitempty"`
	Time   time.Time `json:"time,omitzero"`
}

// Fleet has the totals of all snapshots.
type Fleet struct {
	Scalers   int     `json:"clusterScalers"` // ClusterScalers found in a snapshot
	Pods      int     `json:"pods"`
	Requested Amounts `json:"requested"` // the current requests
	Node      Amounts `json:"node"`      // the allocatable resources of one node
}

// Manifest is one object that changes. Secrets are masked already.
type Manifest struct {
	Cell   string `json:"cell"`
	Object string `json:"object"`
	Diff   string `json:"diff"` // unified
}

// Sort orders, merges and deduplicates the report's lists.
func (r *Report) Sort() {
	slices.SortFunc(r.Effects, riskier)
	r.Effects = mergeEffects(r.Effects)
	slices.SortFunc(r.Effects, riskier)
	slices.SortFunc(r.Manifests, func(a, b Manifest) int { return cmp.Or(cmp.Compare(a.Cell, b.Cell), cmp.Compare(a.Object, b.Object)) })
	for _, messages := range [...]*[]string{&r.Red, &r.Warnings, &r.Unknown} {
		slices.Sort(*messages)
		*messages = slices.Compact(*messages)
	}
}

// Adds returns the total change in requests.
func (r *Report) Adds() (sum Amounts) {
	for i := range r.Effects {
		sum = sum.Plus(r.Effects[i].Adds)
	}
	return sum
}

// Risky reports whether anything is deleted, disrupted, restarted or under-provisioned.
func (r *Report) Risky() bool {
	risky := []Kind{Deleted, Disrupted, Restarted, Starved}
	return slices.ContainsFunc(r.Effects, func(e Effect) bool { return slices.Contains(risky, e.Kind) })
}

// risks returns the messages about deletions, disruptions, restarts and shortages that open the report.
func (r *Report) risks() (all []string) {
	var dataLost, dataKept []Effect
	for _, e := range r.effectsOf(atMerge, Deleted) {
		if e.DataKept {
			dataKept = append(dataKept, e)
		} else {
			dataLost = append(dataLost, e)
		}
	}
	if n := len(dataLost); n > 0 {
		all = append(all, render.Count(n, "tenant")+" will be deleted with "+render.Plural(n, "its", "their")+" data"+regionCounts(dataLost))
	}
	if n := len(dataKept); n > 0 {
		all = append(all, render.Count(n, "tenant")+" will be deleted; "+render.Plural(n, "its", "their")+" data is kept"+regionCounts(dataKept))
	}
	if disrupted := r.effectsOf(atMerge, Disrupted); len(disrupted) == 1 {
		all = append(all, objectName(&disrupted[0])+": "+disrupted[0].Says)
	} else if len(disrupted) > 1 {
		all = append(all, render.Count(len(disrupted), "change")+" will disrupt tenants or put their data at risk"+regionCounts(disrupted))
	}
	all = append(all, restartRisks(r.effectsOf(atMerge, Restarted), "")...)
	all = append(all, restartRisks(r.effectsOf(inReplay, Restarted), " as sizes change in the replayed week, not at the merge")...)
	if starved := r.effectsOf(inReplay, Starved); len(starved) > 0 {
		all = append(all, render.Count(len(starved), "component")+" would be under-provisioned"+regionCounts(starved)+" in the replayed week")
	}
	return all
}

func restartRisks(restarted []Effect, suffix string) (all []string) {
	for _, c := range [...]struct{ component, pod string }{{"kube-apiserver", "API server"}, {"etcd", "etcd member"}} {
		matching := slices.DeleteFunc(slices.Clone(restarted), func(e Effect) bool { return e.Component != c.component })
		if pods := podsOf(matching); pods > 0 {
			all = append(all, fmt.Sprintf("%s of %s will restart%s%s", render.Count(pods, c.pod), render.Count(len(matching), "tenant"), regionCounts(matching), suffix))
		}
	}
	return all
}

func podsOf(all []Effect) (pods int) {
	for i := range all {
		pods += all[i].Pods
	}
	return pods
}

// regionCounts lists the four regions with the most effects.
func regionCounts(all []Effect) string {
	counted := map[string]int{}
	for i := range all {
		counted[cmp.Or(all[i].Region, "not in Git")]++
	}
	names := slices.Collect(maps.Keys(counted))
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(counted[b], counted[a]), cmp.Compare(a, b)) })
	const maxRegions = 4
	more := ""
	if len(names) > maxRegions {
		more, names = fmt.Sprintf(", and %d more regions", len(names)-maxRegions), names[:maxRegions]
	}
	for i, name := range names {
		names[i] = fmt.Sprintf("%s: %s", name, render.Thousands(counted[name]))
	}
	return " (" + strings.Join(names, ", ") + more + ")"
}

// nodes returns the minimum number of nodes for some requests, or zero if the node size is unknown.
func (f *Fleet) nodes(requests Amounts) int64 {
	if f.Node.MilliCPU == 0 || f.Node.Bytes == 0 {
		return 0
	}
	return max((requests.MilliCPU+f.Node.MilliCPU-1)/f.Node.MilliCPU, (requests.Bytes+f.Node.Bytes-1)/f.Node.Bytes)
}

// summary returns the fleet-wide totals.
func (r *Report) summary() []render.Field {
	delta := r.Adds()
	fields := []render.Field{
		{Name: "Revisions", Value: r.Old.label() + " -> " + r.New.label()},
		{Name: "Cells", Value: fmt.Sprintf("%d of %d rendered, %s changed", r.Rendered, r.Expected, render.Count(len(r.Manifests), "object"))},
		{Name: timingNames[atMerge], Value: r.counts(atMerge)},
	}
	replay := &Report{Effects: slices.DeleteFunc(slices.Clone(r.Effects), func(e Effect) bool { return e.timing() != inReplay })}
	requests := delta.signed()
	if len(replay.Effects) > 0 {
		fields = append(fields, render.Field{Name: timingNames[inReplay], Value: r.counts(inReplay)})
		requests = delta.Plus(replay.Adds().Times(-1)).signed() + " at the merge; " + requests + " after the replayed week"
	}
	fields = append(fields, render.Field{Name: "Requests", Value: requests})
	if f := &r.Fleet; f.Scalers > 0 && f.nodes(f.Requested) > 0 {
		fields = append(fields, render.Field{Name: "Nodes", Value: fmt.Sprintf("at least %s -> %s (%s cores, %s GiB each) for %s of %s",
			render.Thousands(f.nodes(f.Requested)), render.Thousands(f.nodes(f.Requested.Plus(delta))),
			trimmed(f.Node.MilliCPU, 1000), trimmed(f.Node.Bytes, 1<<30),
			render.Count(f.Pods, "pod"), render.Count(f.Scalers, "ClusterScaler"))})
	}
	return append(fields, r.nodeGroupFields()...)
}

func (a Amounts) signed() string {
	return signed(a.MilliCPU, 1000) + " cores, " + signed(a.Bytes, 1<<30) + " GiB"
}

func (r Revision) label() string {
	if r.Commit == "" {
		return r.Name
	}
	short := r.Commit[:min(len(r.Commit), 12)]
	if strings.HasPrefix(r.Commit, r.Name) {
		return short
	}
	return r.Name + " (" + short + ")"
}

// counts summarizes the effects by kind. A report with errors never claims that there is no impact.
func (r *Report) counts(when timing) string {
	var parts []string
	for _, kind := range byRisk {
		if n := len(r.effectsOf(when, kind)); n > 0 {
			parts = append(parts, render.Thousands(n)+" "+headings[kind].count)
		}
	}
	switch {
	case len(parts) > 0:
		return strings.Join(parts, ", ")
	case len(r.Red) > 0: // There are errors.
		return "not assessed"
	}
	return "no known impact"
}
