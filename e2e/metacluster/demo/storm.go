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

// What the storm makes of the tenant: 50 MB that every client scans again and again with a label selector.
const (
	objects = liststorm.Objects
	size    = liststorm.ObjectBytes
	clients = liststorm.Clients
	calm    = 20 * time.Second // without a failed list or a rescue, and the storm is survived
	longest = 4 * time.Minute
)

// outage is a time in which the tenant did not answer.
type outage struct{ from, to time.Time }

// storm lists everything through the tenant's API until what dies of it has grown enough. A tenant that has been through one is left in peace.
func (d *demonstration) storm(ctx context.Context) (string, error) {
	if before, err := d.records(ctx); err != nil || slices.ContainsFunc(before, isRescue) {
		return "skipped: already done for this tenant", err
	}
	config, err := clientcmd.BuildConfigFromFlags("", d.kubeconfig)
	if err != nil {
		return "", err
	}
	stormy, over := context.WithTimeout(ctx, timeout.Scale(longest))
	defer over()
	probed := make(chan []outage, 1)
	var unready atomic.Bool
	go func() { probed <- probe(stormy, config, &unready) }()
	if err := load.Fill(ctx, config, load.Etcd, objects, size); err != nil {
		return "", err
	}
	told, err := load.Storm(stormy, config, load.EtcdScan, clients)
	if err != nil {
		return "", err
	}
	decisions, err := d.endure(stormy, told, &unready)
	over()
	d.outages = <-probed
	return fmt.Sprintf("%d decisions", decisions), err
}

// isRescue reports whether an OOM kill or memory pressure called for the decision.
func isRescue(r v1alpha1.ScalingRecord) bool { return model.IsRescue(r.Spec.Source) }

// endure prints each decision, and returns when a rescue was made and the storm's lists have been answered for a while
// without a failure or another rescue.
func (d *demonstration) endure(ctx context.Context, told *load.Told, unready *atomic.Bool) (said int, err error) {
	quiet, rescued := time.Now(), false
	var answered, failed int64 // when it became quiet
	for ctx.Err() == nil {
		all, err := d.records(ctx)
		if err != nil && ctx.Err() == nil {
			return said, err
		}
		disturbed := told.Failed.Load() > failed || unready.Load()
		for ; said < len(all); said++ {
			disturbed, rescued = disturbed || isRescue(all[said]), rescued || isRescue(all[said])
			d.r.Say("  %s: %s", all[said].Spec.Component, all[said].Spec.Reason)
		}
		if disturbed {
			quiet, answered, failed = time.Now(), told.Answered.Load(), told.Failed.Load()
		}
		if rescued && time.Since(quiet) > calm && told.Answered.Load() > answered {
			return said, nil
		}
		_ = sleep.For(ctx, time.Second)
	}
	return said, fmt.Errorf("the tenant did not recover from the LIST storm in time, "+
		"or no emergency scale-up happened; see bin/metapilot -n %s explain %s", fleet, tenant)
}

// probe asks all the time, and returns when nobody answered.
func probe(ctx context.Context, config *rest.Config, unready *atomic.Bool) (all []outage) {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil
	}
	good := true
	for ctx.Err() == nil {
		asked, cancel := context.WithTimeout(ctx, 3*time.Second)
		begun := time.Now()
		_, err := client.Discovery().RESTClient().Get().AbsPath("/readyz").DoRaw(asked)
		cancel()
		switch {
		case ctx.Err() != nil:
		case err != nil && good:
			all, good = append(all, outage{from: begun}), false
		case err == nil && !good:
			all[len(all)-1].to, good = time.Now(), true
		}
		unready.Store(!good)
		_ = sleep.For(ctx, 100*time.Millisecond)
	}
	return all
}

// records of the tenant, oldest first.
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
func (d *demonstration) shrink(ctx context.Context) (said string, err error) {
	err = cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		all, err := d.records(ctx)
		for _, r := range all {
			if r.Spec.Decision == v1alpha1.DecisionDown && r.Spec.DryRun && !equality.Semantic.DeepEqual(r.Spec.From.Requests, r.Spec.To.Requests) {
				said = r.Spec.Component + " " + r.Spec.Reason
				return true, ""
			}
		}
		return false, fmt.Sprintf("no scale-down among %d decisions; %v", len(all), err)
	})
	return said, err
}

// moment is a line of the timeline.
type moment struct {
	at        time.Time
	who, what string
}

// timeline tells the story from the records, and from what a client saw.
func (d *demonstration) timeline(ctx context.Context) error {
	all, err := d.records(ctx)
	if err != nil {
		return err
	}
	var moments []moment
	for i := range all {
		moments = append(moments, momentsOf(&all[i])...)
	}
	for _, o := range d.outages {
		moments = append(moments, moment{o.from, "client", "API unavailable"})
		if !o.to.IsZero() {
			moments = append(moments, moment{o.to, "client", fmt.Sprintf("API available again after %.1f s",
				o.to.Sub(o.from).Seconds())})
		}
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return a.at.Compare(b.at) })
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "TIME\tCOMPONENT\tEVENT")
	for _, m := range moments {
		fmt.Fprintf(w, "%s\t%s\t%s\n", m.at.Format("15:04:05.0"), m.who, m.what)
	}
	w.Flush()
	d.r.Say("\nTimeline of the LIST storm, from the ScalingRecords (OOM kill times have 1 s resolution):\n%s", b.String())
	return nil
}

func momentsOf(r *v1alpha1.ScalingRecord) []moment {
	var all []moment
	who := r.Spec.Component
	for _, e := range r.Spec.Evidence {
		if e.Source == "oom" && e.At != nil && r.Spec.SignalAt != nil && e.At.Time.Equal(r.Spec.SignalAt.Time) {
			all = append(all, moment{e.At.Time, who, "OOM kill of " + e.Pod + ": " + e.Says})
		}
	}
	decided := "decided: "
	if r.Spec.DryRun {
		decided = "decided (dry run): "
	}
	all = append(all, moment{r.Spec.DecidedAt.Time, who, decided + r.Spec.Reason})
	applied, effective := "new size written", "containers run with the new size"
	if r.Spec.Rule != nil {
		applied, effective = "rule written", "the gateway enforces the rule"
	}
	if at := r.Status.AppliedAt; at != nil {
		all = append(all, moment{at.Time, who, applied})
	}
	if at := r.Status.EffectiveAt; at != nil {
		all = append(all, moment{at.Time, who, effective})
	}
	return all
}
