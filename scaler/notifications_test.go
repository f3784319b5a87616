package scaler_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/notify"
	"github.com/metapilot/metapilot/scaler/report"
)

// centre is an operations centre, which keeps each event that it gets and counts how often it came.
type centre struct {
	mu   sync.Mutex
	has  map[string]notify.Event
	came map[string]int
}

func (c *centre) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var e notify.Event
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.has[e.ID] = e
	c.came[e.ID]++
}

// awaits an event of a type about a subject that has come so often.
func (c *centre) awaits(t *testing.T, of notify.Type, subject string, often int) (found notify.Event) {
	t.Helper()
	eventually(t, func() string {
		c.mu.Lock()
		defer c.mu.Unlock()
		for id, e := range c.has {
			if e.Type == of && e.Subject == subject && c.came[id] == often {
				found = e
				return ""
			}
		}
		return fmt.Sprintf("of %s about %s came nothing %d times; there are %v", of, subject, often, slices.Collect(maps.Keys(c.has)))
	})
	return found
}

// tellingWorld has a scaler that sends notifications and writes reports.
type tellingWorld struct {
	*world
	centre *centre
	hours  *clocktesting.FakeClock // of reports
}

func TestNotificationsAndReports(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles", "fleetreports")
	w := &tellingWorld{newWorld(t, env.Config, clock.RealClock{}), &centre{has: map[string]notify.Event{}, came: map[string]int{}}, clocktesting.NewFakeClock(time.Now())}
	w.export(t)
	w.again()
	for _, test := range []struct {
		says string
		run  func(*testing.T, *tellingWorld)
	}{
		{"a kill leads to a record, an event and a CloudEvent", tellsOfAKill},
		{"what a status tells is sent", tellsOfTheStatus},
		{"a report is written once, filled in and pruned", writesReports},
		{"without the kind no report is written, and with it they go on", withoutReports},
	} {
		t.Run(test.says, func(t *testing.T) { test.run(t, w) })
	}
}

// export adds the CloudEvents sender and the report writer to the scalers that start from now on.
func (w *tellingWorld) export(t *testing.T) {
	t.Helper()
	server := httptest.NewServer(w.centre)
	t.Cleanup(server.Close)
	w.also = func(m ctrl.Manager, recorder events.EventRecorder) events.EventRecorder {
		s, err := notify.New(notify.Options{URL: server.URL, Source: "/metapilot", PlainHTTP: true, Timeout: 10 * time.Second, Replay: time.Hour}, clock.RealClock{})
		must(t, err)
		must(t, m.Add(notify.Follower{Cache: m.GetCache(), Sender: s}))
		must(t, m.Add(w.writer(m, recorder)))
		return s.Recorder(recorder)
	}
}

// unlike describes how two values differ; it is empty if they do not.
func unlike(want, got any) string {
	if reflect.DeepEqual(want, got) {
		return ""
	}
	return fmt.Sprintf("there is\n%v, want\n%v", got, want)
}

// again ends the scaler and starts another one.
func (w *tellingWorld) again() {
	w.stop()
	w.start()
}

// writer writes reports on a clock that the test advances.
func (w *tellingWorld) writer(m ctrl.Manager, recorder events.EventRecorder) *fleetreport.Writer {
	w.hours = clocktesting.NewFakeClock(w.hours.Now())
	return &fleetreport.Writer{
		Client: m.GetClient(), Live: m.GetAPIReader(), Clock: w.hours, Recorder: recorder,
		Lease:   &coordinationv1.Lease{Namespace: "default", Name: "cluster-scaler"},
		Options: fleetreport.ScheduleOptions{Schedule: "0 * * * *", Keep: 2},
	}
}

func tellsOfAKill(t *testing.T, w *tellingWorld) {
	w.killed(t, "told", "{}")
	r := w.awaitRecord(t, "told", "Up", 1)
	w.awaitEvents(t, "told", "ScaledUp", "ClusterScaler", "TenantCluster")
	e := w.centre.awaits(t, notify.Done, "default/told/etcd", 1)
	d := e.Data.Decision
	mustBe(t, "the event", "default/"+r.Name+"/done told Up oom 512Mi 768Mi", fmt.Sprint(e.ID, " ", e.Data.Tenant, " ", d.Decision, " ", d.Source, " ", d.From.Limits.Memory, " ", d.To.Limits.Memory))
	if d.Reason != r.Spec.Reason || d.Pods != 1 || !e.Time.Equal(r.Status.AppliedAt.Time) {
		t.Errorf("the event says %+v at %s, and the record %+v", d, e.Time, r)
	}
	w.again() // who does not know whether it arrived
	w.centre.awaits(t, notify.Done, "default/told/etcd", 2)
	growsFurther(t, w.world)
	w.centre.awaits(t, notify.Escalated, "default/repeats/etcd", 1)
}

func tellsOfTheStatus(t *testing.T, w *tellingWorld) {
	tc := w.limitedTenantOf(t, "flooded")
	w.meter.starves(tc.apiServer, "85m", "400Mi")
	w.meter.tells(tc.apiServer, flood(12))
	w.scalerOf(t, "flooded", "{}")
	if e := w.centre.awaits(t, notify.Held, "default/flooded/kube-apiserver", 1); e.Data.Decision.Guard != "cause" || e.Data.Severity != notify.Warning {
		t.Errorf("held is %+v", e.Data)
	}
	eventually(t, func() string {
		w.centre.mu.Lock()
		defer w.centre.mu.Unlock()
		said := map[string]notify.Severity{}
		for _, e := range w.centre.has {
			if e.Type == notify.CauseSeen && e.Subject == "default/flooded/kube-apiserver" {
				said[e.Data.Cause.Type] = e.Data.Severity
			}
		}
		return unlike(map[string]notify.Severity{"SeatsFull": notify.Warning, "CPUBound": notify.Info}, said)
	})
	began := time.Now().Add(-time.Minute)
	w.meter.shows("flooded", model.Probe{Failing: true, Says: "list: HTTP 500", At: time.Now(), Since: began})
	failing := w.centre.awaits(t, notify.ProbeFailing, "default/flooded", 1)
	w.meter.shows("flooded", model.Probe{Unknown: "it was not asked yet"})
	eventually(t, func() string {
		cs := &v1alpha1.ClusterScaler{Namespace: "default", Name: "flooded"}
		if w.get(t, cs); cs.Status.Probe.State != v1alpha1.ProbeUnknown {
			return "the status does not tell that nobody knows"
		}
		return ""
	})
	w.meter.shows("flooded", model.Probe{At: time.Now(), Since: time.Now()})
	over := w.centre.awaits(t, notify.ProbeRecovered, "default/flooded", 1)
	if !over.Data.Outage.Since.Time.Equal(failing.Time) || over.Data.Outage.Since.Unix() != began.Unix() || failing.Data.Says != "the tenant's API probe is failing: list: HTTP 500" {
		t.Errorf("it began as %+v and ended as %+v", failing.Data, over.Data)
	}
}

// reports that there are, oldest first.
func (w *tellingWorld) reports(t *testing.T) []v1alpha1.FleetReport {
	t.Helper()
	var list v1alpha1.FleetReportList
	must(t, w.List(t.Context(), &list, client.InNamespace("default")))
	return list.Items
}

// awaitReport lets time pass until there is a report that is filled in, of a time after the given one.
func (w *tellingWorld) awaitReport(t *testing.T, after time.Time) (found *v1alpha1.FleetReport) {
	t.Helper()
	eventually(t, func() string {
		w.hours.Step(time.Minute)
		for _, r := range w.reports(t) {
			if r.Spec.To.After(after) && len(r.Status.Summaries) > 0 {
				found = &r
				return ""
			}
		}
		return fmt.Sprintf("at %s there are %d reports", w.hours.Now(), len(w.reports(t)))
	})
	return found
}

func writesReports(t *testing.T, w *tellingWorld) {
	long := metav1.NewTime(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
	must(t, w.Create(t.Context(), &v1alpha1.FleetReport{ // of somebody else
		Namespace: "default", Name: "fleet-2000-01-01-0000", Spec: v1alpha1.FleetReportSpec{From: long, To: long},
	}))
	first := w.awaitReport(t, time.Now())
	mustBe(t, "its name", "fleet-"+first.Spec.To.UTC().Format("2006-01-02-1504"), first.Name)
	if first.Spec.To.Sub(first.Spec.From.Time) != time.Hour {
		t.Errorf("it is of %s to %s", first.Spec.From, first.Spec.To)
	}
	anew, err := fleetreport.Reader{Client: w.Client, Page: 1}.Gather(t.Context(), report.Options{From: first.Spec.From.Time, To: first.Spec.To.Time, By: first.Spec.By, Top: int(first.Spec.Top)})
	must(t, err)
	if first.Status.Total.Done.Up == 0 {
		t.Errorf("the report tells of %+v", first.Status.Total)
	}
	if diff := unlike(stored(t, anew.Status), stored(t, first.Status)); diff != "" {
		t.Errorf("read one object at a time the report is another one:\n%s", diff)
	}
	w.again() // another one finds it
	second := w.awaitReport(t, first.Spec.To.Time)
	third := w.awaitReport(t, second.Spec.To.Time)
	eventually(t, func() string {
		var names []string
		for _, r := range w.reports(t) {
			names = append(names, r.Name)
		}
		return unlike([]string{"fleet-2000-01-01-0000", second.Name, third.Name}, names)
	})
	if !second.Spec.From.Equal(&first.Spec.To) || !third.Spec.From.Equal(&second.Spec.To) {
		t.Errorf("time is missing between %+v, %+v and %+v", first.Spec, second.Spec, third.Spec)
	}
	before := third.ResourceVersion
	w.again()
	w.letLook(t)
	w.get(t, third)
	mustBe(t, "its version after another scaler came", before, third.ResourceVersion)
	showsSaved(t, w, third)
	readsWell(t, w)
}

// letLook waits for the first pass of a new scaler's report writer.
func (w *tellingWorld) letLook(t *testing.T) {
	t.Helper()
	waits := func() string {
		if !w.hours.HasWaiters() {
			return "the writer of reports does not wait for its time"
		}
		return ""
	}
	eventually(t, waits)
	w.hours.Step(3 * time.Minute)
	eventually(t, waits)
}

// showsSaved: as metapilot report --saved reads them.
func showsSaved(t *testing.T, w *tellingWorld, newest *v1alpha1.FleetReport) {
	t.Helper()
	reader := fleetreport.Reader{Client: w.Client, Page: 1}
	for _, name := range []string{"latest", newest.Name} {
		r, err := reader.Saved(t.Context(), "", name)
		must(t, err)
		mustBe(t, name, "FleetReport "+newest.Name, r.Kind+" "+r.Name)
	}
	_, err := reader.Saved(t.Context(), "default", "nobody")
	mustBe(t, "what is not there", "FleetReport nobody not found; list them with kubectl get fleetreports -A, or use --saved latest", fmt.Sprint(err))
}

// readsWell: as kubectl shows them.
func readsWell(t *testing.T, w *tellingWorld) {
	t.Helper()
	to, err := rest.HTTPClientFor(w.config)
	must(t, err)
	all, err := url.JoinPath(w.config.Host, "apis/metapilot.io/v1alpha1/namespaces/default/fleetreports")
	must(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, all+"?limit=10", nil)
	must(t, err)
	request.Header.Set("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io")
	response, err := to.Do(request)
	must(t, err)
	defer response.Body.Close()
	var table metav1.Table
	must(t, json.NewDecoder(response.Body).Decode(&table))
	var columns []string
	for _, c := range table.ColumnDefinitions {
		columns = append(columns, c.Name)
	}
	if diff := unlike([]string{"Name", "Tenants", "Done", "Dry run", "Saves CPU", "Saves memory", "Blocked", "Rollbacks", "Age"}, columns); diff != "" {
		t.Error(diff)
	}
	if last := table.Rows[len(table.Rows)-1].Cells; last[1] != float64(3) || last[6] == nil {
		t.Errorf("the last row is %v", last)
	}
}

// stored is a status as it is stored.
func stored(t *testing.T, s v1alpha1.FleetReportStatus) string {
	t.Helper()
	s.Unknown = nil // a late report is marked as such
	raw, err := json.MarshalIndent(s, "", " ")
	must(t, err)
	return string(raw)
}

func withoutReports(t *testing.T, w *tellingWorld) {
	w.stop()
	kind := object("CustomResourceDefinition", "fleetreports.metapilot.io")
	kind.SetAPIVersion("apiextensions.k8s.io/v1")
	kind.SetNamespace("")
	must(t, w.Delete(t.Context(), kind))
	eventually(t, func() string {
		c, err := client.New(w.config, client.Options{Scheme: w.scheme})
		must(t, err)
		if _, err := c.RESTMapper().RESTMapping(v1alpha1.GroupVersion.WithKind("FleetReport").GroupKind()); !apimeta.IsNoMatchError(err) {
			return fmt.Sprintf("the kind is still there: %v", err)
		}
		return ""
	})
	w.start()
	w.letLook(t)
	var told eventsv1.EventList
	must(t, w.List(t.Context(), &told, client.InNamespace("default")))
	for _, e := range told.Items {
		if e.Reason == "ReportFailed" && e.Type == corev1.EventTypeWarning {
			t.Errorf("it is told as a failure: %s", e.Note)
		}
	}
	_, err := envtest.InstallCRDs(w.config, envtest.CRDInstallOptions{Paths: []string{"../charts/metapilot-crds/templates/metapilot.io_fleetreports.yaml"}})
	must(t, err)
	w.awaitReport(t, time.Time{})
}
