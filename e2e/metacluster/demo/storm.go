package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/internal/overload/liststorm"
	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/scaler/model"
)

// In the demo's list storm, several clients repeatedly list 50 MB of objects with a label selector.
const (
	objects      = liststorm.Objects
	size         = liststorm.ObjectBytes
	clients      = liststorm.Clients
	stablePeriod = 20 * time.Second // time without failures or emergency scale-ups that counts as recovery
	stormTimeout = 4 * time.Minute
)

// outage is a period in which the tenant's API server was not ready.
type outage struct{ from, to time.Time }

// storm overloads the tenant with lists until it has been scaled up enough to serve them. It runs once per tenant.
func (d *demonstration) storm(ctx context.Context) (string, error) {
	if before, err := d.records(ctx); err != nil || slices.ContainsFunc(before, isRescue) {
		return "skipped: already done for this tenant", err
	}
	config, err := clientcmd.BuildConfigFromFlags("", d.kubeconfig)
	if err != nil {
		return "", err
	}
	stormCtx, stopStorm := context.WithTimeout(ctx, timeout.Scale(stormTimeout))
	defer stopStorm()
	outages := make(chan []outage, 1)
	var unready atomic.Bool
	go func() { outages <- recordOutages(stormCtx, config, &unready) }()
	if err := load.Fill(ctx, config, load.Etcd, objects, size); err != nil {
		return "", err
	}
	counts, err := load.Storm(stormCtx, config, load.EtcdScan, clients)
	if err != nil {
		return "", err
	}
	decisions, err := d.awaitRecovery(stormCtx, counts, &unready)
	stopStorm()
	d.outages = <-outages
	return fmt.Sprintf("%d decisions", decisions), err
}

// isRescue reports whether a record is an emergency scale-up, caused by an OOM kill or memory pressure.
func isRescue(r v1alpha1.ScalingRecord) bool { return model.IsRescue(r.Spec.Source) }

// awaitRecovery prints each scaling decision, and returns their number. It waits for an emergency scale-up, and then
// until the tenant has served lists for stablePeriod without a failure or another such scale-up.
func (d *demonstration) awaitRecovery(ctx context.Context, counts *load.StormCounts, unready *atomic.Bool) (printed int, err error) {
	stableSince, rescued := time.Now(), false
	var answered, failed int64 // the storm's counts at stableSince
	for ctx.Err() == nil {
		records, err := d.records(ctx)
		if err != nil && ctx.Err() == nil {
			return printed, err
		}
		disturbed := counts.Failed.Load() > failed || unready.Load()
		for ; printed < len(records); printed++ {
			disturbed, rescued = disturbed || isRescue(records[printed]), rescued || isRescue(records[printed])
			d.r.Say("  %s: %s", records[printed].Spec.Component, records[printed].Spec.Reason)
		}
		if disturbed {
			stableSince, answered, failed = time.Now(), counts.Answered.Load(), counts.Failed.Load()
		}
		if rescued && time.Since(stableSince) > stablePeriod && counts.Answered.Load() > answered {
			return printed, nil
		}
		_ = sleep.For(ctx, time.Second)
	}
	return printed, fmt.Errorf("the tenant did not recover from the LIST storm in time, "+
		"or no emergency scale-up happened; see bin/metapilot -n %s explain %s", fleet, tenant)
}

// recordOutages polls /readyz and keeps unready up to date. When ctx ends, it returns the outages that it has seen.
func recordOutages(ctx context.Context, config *rest.Config, unready *atomic.Bool) (outages []outage) {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil
	}
	ready := true
	for ctx.Err() == nil {
		requestCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
		start := time.Now()
		_, err := client.Discovery().RESTClient().Get().AbsPath("/readyz").DoRaw(requestCtx)
		cancel()
		switch {
		case ctx.Err() != nil:
		case err != nil && ready:
			outages, ready = append(outages, outage{from: start}), false
		case err == nil && !ready:
			outages[len(outages)-1].to, ready = time.Now(), true
		}
		unready.Store(!ready)
		_ = sleep.For(ctx, 100*time.Millisecond)
	}
	return outages
}

// records returns the tenant's ScalingRecords, oldest first.
func (d *demonstration) records(ctx context.Context) ([]v1alpha1.ScalingRecord, error) {
	out, err := d.c.RunKubectl(ctx, "--namespace", fleet, "get", "scalingrecords", "-o", "json")
	if err != nil {
		return nil, err
	}
	var list v1alpha1.ScalingRecordList
	if err := json.Unmarshal([]byte(out), &list); err != nil {
		return nil, fmt.Errorf("reading ScalingRecords: %w", err)
	}
	slices.SortFunc(list.Items, func(a, b v1alpha1.ScalingRecord) int { return a.Spec.DecidedAt.Compare(b.Spec.DecidedAt.Time) })
	return list.Items, nil
}

// shrink waits for a dry run that would lower a request. Nothing changes, because spec.mode.down defaults to DryRun.
func (d *demonstration) shrink(ctx context.Context) (summary string, err error) {
	err = cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		all, err := d.records(ctx)
		for _, r := range all {
			if r.Spec.Decision == v1alpha1.DecisionDown && r.Spec.DryRun && !equality.Semantic.DeepEqual(r.Spec.From.Requests, r.Spec.To.Requests) {
				summary = r.Spec.Component + " " + r.Spec.Reason
				return true, ""
			}
		}
		return false, fmt.Sprintf("no scale-down among %d decisions; %v", len(all), err)
	})
	return summary, err
}

// timelineEntry is one line of the printed timeline.
type timelineEntry struct {
	at               time.Time
	component, event string
}

// timeline prints the scaling decisions and the API outages in chronological order.
func (d *demonstration) timeline(ctx context.Context) error {
	records, err := d.records(ctx)
	if err != nil {
		return err
	}
	var entries []timelineEntry
	for i := range records {
		entries = append(entries, timelineEntriesOf(&records[i])...)
	}
	for _, o := range d.outages {
		entries = append(entries, timelineEntry{o.from, "client", "API unavailable"})
		if !o.to.IsZero() {
			entries = append(entries, timelineEntry{o.to, "client", fmt.Sprintf("API available again after %.1f s",
				o.to.Sub(o.from).Seconds())})
		}
	}
	slices.SortStableFunc(entries, func(a, b timelineEntry) int { return a.at.Compare(b.at) })
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "TIME\tCOMPONENT\tEVENT")
	for _, m := range entries {
		fmt.Fprintf(w, "%s\t%s\t%s\n", m.at.Format("15:04:05.0"), m.component, m.event)
	}
	w.Flush()
	d.r.Say("\nTimeline of the LIST storm, from the ScalingRecords (OOM kill times have 1 s resolution):\n%s", b.String())
	return nil
}

func timelineEntriesOf(r *v1alpha1.ScalingRecord) []timelineEntry {
	var entries []timelineEntry
	component := r.Spec.Component
	for _, e := range r.Spec.Evidence {
		if e.Source == "oom" && e.At != nil && r.Spec.SignalAt != nil && e.At.Time.Equal(r.Spec.SignalAt.Time) {
			entries = append(entries, timelineEntry{e.At.Time, component, "OOM kill of " + e.Pod + ": " + e.Says})
		}
	}
	decided := "decided: "
	if r.Spec.DryRun {
		decided = "decided (dry run): "
	}
	entries = append(entries, timelineEntry{r.Spec.DecidedAt.Time, component, decided + r.Spec.Reason})
	applied, effective := "new size written", "containers run with the new size"
	if r.Spec.Rule != nil {
		applied, effective = "rule written", "the gateway enforces the rule"
	}
	if at := r.Status.AppliedAt; at != nil {
		entries = append(entries, timelineEntry{at.Time, component, applied})
	}
	if at := r.Status.EffectiveAt; at != nil {
		entries = append(entries, timelineEntry{at.Time, component, effective})
	}
	return entries
}
