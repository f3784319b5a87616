package fleetreport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/robfig/cron/v3"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/report"
)

const (
	managedBy  = "app.kubernetes.io/managed-by" // label that marks the reports which may be pruned
	warmUp     = 2 * time.Minute                // wait after startup, so that statuses are current
	lateAfter  = 10 * time.Minute               // a report that is written later gets a caveat
	listLength = 20                             // maximum entries of each list in a report
	pageSize   = 500                            // objects that are listed at a time
)

var reportsTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "metapilot_scaler_reports_total",
	Help: "Attempts to write a scheduled FleetReport, by result (written or failed).",
}, []string{"result"})

func init() {
	metrics.Registry.MustRegister(reportsTotal)
	for _, result := range []string{"written", "failed"} {
		reportsTotal.WithLabelValues(result)
	}
}

// Writer creates FleetReports on a schedule and prunes the oldest. It runs only on the leader. A report is named after
// its scheduled time, so it is written once, and a new leader writes the latest one if that is missing.
type Writer struct {
	Client   client.Client // for writes
	Live     client.Reader // uncached, so that lists can be paginated
	Clock    clock.Clock
	Recorder events.EventRecorder
	Lease    client.Object // Events refer to it, and reports are created in its namespace
	Options  ScheduleOptions

	schedule   cron.Schedule
	retry      wait.Backoff
	lastFailed time.Time // the scheduled time of the last report whose failure has an Event
	crdMissing bool      // the missing CRD has already been logged
}

var retryBackoff = wait.Backoff{Duration: time.Minute, Factor: 2, Jitter: 0.1, Steps: 20, Cap: time.Hour}

// Start writes reports until the context ends. It returns at once on any shard but the default one.
func (w *Writer) Start(ctx context.Context) (err error) {
	if !shard.From(ctx).IsDefault() {
		return nil
	}
	w.schedule, err = w.Options.parse()
	if err != nil {
		return err
	}
	w.retry = retryBackoff
	for delay := warmUp; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-w.Clock.After(delay):
			delay = w.reconcile(ctx)
		}
	}
}

// reconcile writes the report that is due, and returns the time until the next attempt.
func (w *Writer) reconcile(ctx context.Context) time.Duration {
	now := w.Clock.Now()
	next := w.schedule.Next(now).Sub(now)
	due, err := lastTrigger(w.schedule, now)
	if err != nil {
		return next
	}
	err = w.write(ctx, due)
	switch {
	case err == nil:
		w.retry, w.crdMissing = retryBackoff, false
		return next
	case ctx.Err() != nil:
		return next
	case apimeta.IsNoMatchError(err):
		if !w.crdMissing {
			ctrl.Log.WithName("report").Info("Skipping reports because the FleetReport CRD is not installed; install the metapilot-crds chart")
		}
		w.crdMissing = true
		return next
	}
	w.reportFailure(due, err)
	return min(next, w.retry.Step())
}

// reportFailure logs every failure, and emits one Event for each report.
func (w *Writer) reportFailure(due time.Time, err error) {
	reportsTotal.WithLabelValues("failed").Inc()
	ctrl.Log.WithName("report").Error(err, "Failed to write FleetReport", "name", nameOf(due))
	if !w.lastFailed.Equal(due) {
		w.lastFailed = due
		w.Recorder.Eventf(w.Lease, nil, corev1.EventTypeWarning, "ReportFailed", "Report",
			"%s", conditions.EventNote(fmt.Sprintf("Failed to write FleetReport %s, will retry: %v", nameOf(due), err)))
	}
}

func nameOf(due time.Time) string { return "fleet-" + due.UTC().Format("2006-01-02-1504") }

// write creates the report for a scheduled time, unless it exists.
func (w *Writer) write(ctx context.Context, due time.Time) error {
	stored := &v1alpha1.FleetReport{}
	err := w.Live.Get(ctx, client.ObjectKey{Namespace: w.Lease.GetNamespace(), Name: nameOf(due)}, stored)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("checking for an existing report: %w", err)
	}
	if len(stored.Status.Summaries) > 0 { // An earlier attempt may have failed before writing the status.
		return w.prune(ctx)
	}
	r, err := w.gather(ctx, due)
	if err != nil {
		return err
	}
	status := r.Status
	if stored.Name == "" {
		if err := w.Client.Create(ctx, r, client.FieldOwner(actuator.Owner)); err != nil {
			return fmt.Errorf("creating the report: %w", err)
		}
		stored = r
	}
	stored.Status = status
	if err := w.Client.Status().Update(ctx, stored, client.FieldOwner(actuator.Owner)); err != nil {
		return fmt.Errorf("updating the report's status: %w", err)
	}
	reportsTotal.WithLabelValues("written").Inc()
	return w.prune(ctx)
}

// gather builds the report for the period since the previous scheduled time.
func (w *Writer) gather(ctx context.Context, due time.Time) (*v1alpha1.FleetReport, error) {
	before, err := lastTrigger(w.schedule, due.Add(-time.Second))
	if err != nil {
		before = due.Add(-24 * time.Hour)
	}
	now := w.Clock.Now()
	r, err := Reader{Client: w.Live, Page: pageSize}.Gather(ctx, report.Options{From: before, To: due, By: []string{"owner", "component"}, Top: listLength})
	if err != nil {
		return nil, err
	}
	if now.Sub(due) > lateAfter {
		r.Status.Unknown = append(r.Status.Unknown, fmt.Sprintf(
			"this report was due at %s but written late; pending and blocked changes are as of %s", formatTime(due), formatTime(now)))
	}
	r.ObjectMeta = metav1.ObjectMeta{Namespace: w.Lease.GetNamespace(), Name: nameOf(due), Labels: map[string]string{managedBy: actuator.Owner}}
	return r, nil
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// prune deletes the oldest scheduled reports. Their names sort by time.
func (w *Writer) prune(ctx context.Context) error {
	var names []string
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("FleetReportList"))
	err := Reader{Client: w.Live, Page: pageSize}.Each(ctx, list, func() {
		for i := range list.Items {
			names = append(names, list.Items[i].Name)
		}
	}, client.InNamespace(w.Lease.GetNamespace()), client.MatchingLabels{managedBy: actuator.Owner})
	if err != nil {
		return fmt.Errorf("listing reports to prune: %w", err)
	}
	slices.Sort(names)
	for _, name := range names[:max(0, len(names)-w.Options.Keep)] {
		old := &v1alpha1.FleetReport{Namespace: w.Lease.GetNamespace(), Name: name}
		if err := w.Client.Delete(ctx, old); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting the old report %s: %w", name, err)
		}
	}
	return nil
}
