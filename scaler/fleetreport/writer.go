package fleetreport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/robfig/cron/v3"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/shard"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/report"
)

const (
	managedBy = "app.kubernetes.io/managed-by" // marks the reports that are pruned
	warmUp    = 2 * time.Minute                // after a start, until statuses tell what would be done now
	late      = 10 * time.Minute               // after its time a report says so
	lines     = 20                             // of each list
	page      = 500                            // objects that are listed at a time
)

var written = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "metapilot_scaler_reports_total",
	Help: "Attempts to write a scheduled FleetReport, by result (written or failed).",
}, []string{"result"})

func init() {
	metrics.Registry.MustRegister(written)
	for _, result := range []string{"written", "failed"} {
		written.WithLabelValues(result)
	}
}

// Writer writes a FleetReport whenever its schedule comes, and deletes the oldest ones. It is run by the scaler that leads, and by no other. A report has the name of its
// time, so that nobody writes it twice, and whoever comes later writes the last one that is missing.
type Writer struct {
	Client   client.Client // it only writes with it
	Live     client.Reader // and no cache, of which a list is the whole fleet at once
	Clock    clock.Clock
	Recorder events.EventRecorder
	Lease    client.Object // that events are about; reports are in its namespace
	Options  ScheduleOptions

	schedule cron.Schedule
	retry    wait.Backoff
	failed   time.Time // the report that people were told of
	missing  bool      // they were told that the kind is not installed
}

// patience with a report that cannot be written.
var patience = wait.Backoff{Duration: time.Minute, Factor: 2, Jitter: 0.1, Steps: 20, Cap: time.Hour}

// Start writes reports until the context ends. Only the default shard does.
func (w *Writer) Start(ctx context.Context) (err error) {
	if !shard.From(ctx).IsDefault() {
		return nil
	}
	if w.schedule, err = w.Options.parse(); err != nil {
		return err
	}
	w.retry = patience
	for pause := warmUp; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-w.Clock.After(pause):
			pause = w.look(ctx)
		}
	}
}

// look writes what is due, and tells when to look again.
func (w *Writer) look(ctx context.Context) time.Duration {
	now := w.Clock.Now()
	next := w.schedule.Next(now).Sub(now)
	due, err := last(w.schedule, now)
	if err != nil {
		return next
	}
	switch err = w.write(ctx, due); {
	case err == nil:
		w.retry, w.missing = patience, false
		return next
	case ctx.Err() != nil:
		return next
	case apimeta.IsNoMatchError(err):
		if !w.missing {
			ctrl.Log.WithName("report").Info("Skipping reports because the FleetReport CRD is not installed; install the metapilot-crds chart")
		}
		w.missing = true
		return next
	}
	w.tell(due, err)
	return min(next, w.retry.Step())
}

// tell people once of each report that could not be written.
func (w *Writer) tell(due time.Time, err error) {
	written.WithLabelValues("failed").Inc()
	ctrl.Log.WithName("report").Error(err, "Failed to write FleetReport", "name", nameOf(due))
	if !w.failed.Equal(due) {
		w.failed = due
		w.Recorder.Eventf(w.Lease, nil, corev1.EventTypeWarning, "ReportFailed", "Report",
			"Failed to write FleetReport %s, will retry: %.800s", nameOf(due), err.Error())
	}
}

func nameOf(due time.Time) string { return "fleet-" + due.UTC().Format("2006-01-02-1504") }

// write the report of a time unless it is there.
func (w *Writer) write(ctx context.Context, due time.Time) error {
	there := &v1alpha1.FleetReport{}
	err := w.Live.Get(ctx, client.ObjectKey{Namespace: w.Lease.GetNamespace(), Name: nameOf(due)}, there)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("checking for an existing report: %w", err)
	}
	if len(there.Status.Summaries) > 0 { // and not only begun
		return w.prune(ctx)
	}
	r, err := w.gather(ctx, due)
	if err != nil {
		return err
	}
	status := r.Status
	if there.Name == "" {
		if err := w.Client.Create(ctx, r, client.FieldOwner(actuator.Owner)); err != nil {
			return fmt.Errorf("creating the report: %w", err)
		}
		there = r
	}
	there.Status = status
	if err := w.Client.Status().Update(ctx, there, client.FieldOwner(actuator.Owner)); err != nil {
		return fmt.Errorf("updating the report's status: %w", err)
	}
	written.WithLabelValues("written").Inc()
	return w.prune(ctx)
}

// gather what there is to say of the time since the report before.
func (w *Writer) gather(ctx context.Context, due time.Time) (*v1alpha1.FleetReport, error) {
	before, err := last(w.schedule, due.Add(-time.Second))
	if err != nil {
		before = due.Add(-24 * time.Hour)
	}
	now := w.Clock.Now()
	r, err := Reader{w.Live, page}.Gather(ctx, report.Options{From: before, To: due, By: []string{"owner", "component"}, Top: lines})
	if err != nil {
		return nil, err
	}
	if now.Sub(due) > late {
		r.Status.Unknown = append(r.Status.Unknown, fmt.Sprintf(
			"this report was due at %s but written late; pending and blocked changes are as of %s", clockTime(due), clockTime(now)))
	}
	r.ObjectMeta = metav1.ObjectMeta{Namespace: w.Lease.GetNamespace(), Name: nameOf(due), Labels: map[string]string{managedBy: actuator.Owner}}
	return r, nil
}

func clockTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// prune deletes the oldest reports that were written by a schedule. Their names are in the order of time.
func (w *Writer) prune(ctx context.Context) error {
	var names []string
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("FleetReportList"))
	err := Reader{w.Live, page}.Each(ctx, list, func() {
		for i := range list.Items {
			names = append(names, list.Items[i].Name)
		}
	}, client.InNamespace(w.Lease.GetNamespace()), client.MatchingLabels{managedBy: actuator.Owner})
	if err != nil {
		return fmt.Errorf("listing reports to prune: %w", err)
	}
	slices.Sort(names)
	for _, name := range names[:max(0, len(names)-w.Options.Keep)] {
		old := &v1alpha1.FleetReport{ObjectMeta: metav1.ObjectMeta{Namespace: w.Lease.GetNamespace(), Name: name}}
		if err := w.Client.Delete(ctx, old); !apierrors.IsNotFound(err) && err != nil {
			return fmt.Errorf("deleting the old report %s: %w", name, err)
		}
	}
	return nil
}
