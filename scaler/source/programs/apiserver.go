package programs

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unique"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

// apiServerOf converts an API server's metrics to the model. If r is nil, it returns only the object counts.
func apiServerOf(scrape *exposition.Scrape, r *exposition.Rates) *model.APIServer {
	s := &model.APIServer{Objects: objectsOf(scrape)}
	if r == nil {
		return s
	}
	for labels, rate := range r.Of(requests) {
		s.Requests += rate
		if code := labels[0]; code == "429" {
			s.Rejected += rate
		}
	}
	s.Levels, s.Flows, s.Webhooks = levelsOf(r), flowsOf(r), webhooksOf(r)
	s.Storage = r.Latencies(storage, false)[""] // of requests to etcd; a histogram without labels has the key ""
	return s
}

// objectsOf returns the stored objects by resource, such as deployments.apps. It skips -1, which means unknown.
func objectsOf(scrape *exposition.Scrape) map[string]int64 {
	family := objects
	if !scrape.Has(objects) {
		family = legacyObjects
	}
	if !scrape.Has(family) {
		return nil
	}
	all := map[string]int64{}
	for labels, count := range scrape.Of(family) {
		if resource, group := labels[0], labels[1]; count > 0 {
			// Intern the names, because most tenants have the same resources.
			all[unique.Make(strings.TrimSuffix(resource+"."+group, ".")).Value()] = int64(count)
		}
	}
	return all
}

// Positions of the labels priority_level, flow_schema and reason in the API Priority and Fairness metrics.
const levelLabel, schemaLabel, reasonLabel = 0, 1, 2

// levelsOf returns the seats, queue length and rejections of each API Priority and Fairness level, sorted by name.
func levelsOf(r *exposition.Rates) []model.PriorityLevel {
	all := map[string]*model.PriorityLevel{}
	level := func(labels exposition.Labels) *model.PriorityLevel {
		if name := labels[levelLabel]; all[name] == nil {
			all[name] = &model.PriorityLevel{Name: name}
		}
		return all[labels[levelLabel]]
	}
	for labels, value := range r.Of(seats) {
		level(labels).Seats = value
	}
	for labels, value := range r.Of(executing) {
		level(labels).Executing = value
	}
	for labels, value := range r.Of(queued) {
		level(labels).Queued = value
	}
	reasons := map[string]map[string]float64{} // rejections per second, by level and reason
	for labels, rate := range r.Of(rejectedRequests) {
		if rate == 0 {
			continue
		}
		level(labels).Rejected += rate
		name, reason := labels[levelLabel], labels[reasonLabel]
		if reasons[name] == nil {
			reasons[name] = map[string]float64{}
		}
		reasons[name][reason] += rate
	}
	var sorted []model.PriorityLevel
	for _, name := range slices.Sorted(maps.Keys(all)) {
		all[name].Reason = maxKey(reasons[name])
		sorted = append(sorted, *all[name])
	}
	return sorted
}

// maxKey returns the key with the largest value, the alphabetically first on a tie.
func maxKey(numbers map[string]float64) (name string) {
	for _, candidate := range slices.Sorted(maps.Keys(numbers)) {
		if numbers[candidate] > numbers[name] {
			name = candidate
		}
	}
	return name
}

// API Priority and Fairness charges a write one seat per ten watchers, up to ten seats. See k8s.io/apiserver,
// util/flowcontrol/request/mutating_work_estimator.go.
const (
	watchersPerSeat = 10
	maxSeats        = 10
)

// flowsOf returns the load of each active FlowSchema, highest first. Work, in seats per second, excludes the seats that
// are charged for notifying watchers.
func flowsOf(r *exposition.Rates) []model.Flow {
	all := map[exposition.Labels]*model.Flow{}
	flow := func(labels exposition.Labels) *model.Flow {
		labels[reasonLabel] = "" // Rejections are summed over all reasons.
		if all[labels] == nil {
			all[labels] = &model.Flow{Level: labels[levelLabel], Schema: labels[schemaLabel]}
		}
		return all[labels]
	}
	for labels, rate := range r.Of(dispatched) {
		flow(labels).Requests = rate
	}
	for labels, rate := range r.Of(work) {
		flow(labels).Work = rate
	}
	writeRates := maps.Collect(r.Of(watchedWrites))
	for labels, rate := range r.Of(watchers) {
		f, watcherSeats := flow(labels), min(rate/watchersPerSeat, writeRates[labels]*(maxSeats-1))
		f.Work = max(f.Work-watcherSeats, min(f.Work, f.Requests)) // Each request keeps at least one seat.
	}
	for labels, rate := range r.Of(rejectedRequests) {
		flow(labels).Rejected += rate
	}
	var sorted []model.Flow
	for _, f := range all {
		if f.Requests > 0 || f.Work > 0 || f.Rejected > 0 {
			sorted = append(sorted, *f)
		}
	}
	slices.SortFunc(sorted, func(a, b model.Flow) int {
		return cmp.Or(cmp.Compare(b.Work, a.Work), cmp.Compare(b.Rejected, a.Rejected),
			cmp.Compare(a.Level, b.Level), cmp.Compare(a.Schema, b.Schema))
	})
	return sorted
}

// webhooksOf returns the admission webhooks that were called.
func webhooksOf(r *exposition.Rates) []model.Webhook {
	rejected := map[string]float64{} // by webhook name, which is the only label
	families := [...]string{webhookRejections, webhookFailOpens}
	if r.Has(legacyRejections) || r.Has(legacyFailOpens) { // Kubernetes 1.38 counts under both names.
		families = [...]string{legacyRejections, legacyFailOpens}
	}
	for _, family := range families {
		for labels, rate := range r.Of(family) {
			rejected[labels[0]] += rate
		}
	}
	latencies := r.Latencies(webhooks, true)
	var all []model.Webhook
	for _, name := range slices.Sorted(maps.Keys(latencies)) {
		l := latencies[name]
		all = append(all, model.Webhook{Name: name, Calls: l.Count, Latency: l, Rejected: rejected[name]})
	}
	return all
}
