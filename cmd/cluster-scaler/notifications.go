package main

import (
	"time"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/notify"
)

func registerEventFlags(f *pflag.FlagSet, e *notify.Options) {
	f.StringVar(&e.URL, "events-url", "",
		"URL that receives scaling decisions and problems as CloudEvents (docs/guides/export-events.md). Disabled if empty.")
	f.StringVar(&e.Source, "events-source", "/metapilot",
		"CloudEvents source attribute. Use a different one for each meta cluster that shares a receiver.")
	f.StringVar(&e.TokenFile, "events-token-file", "", "File with a bearer token for the event receiver.")
	f.StringVar(&e.CAFile, "events-ca-file", "",
		"CA bundle that verifies the event receiver's certificate. If empty, the system roots are used.")
	f.StringVar(&e.CertificateFile, "events-cert-file", "", "Client certificate for mutual TLS with the event receiver.")
	program.Alias(f, "events-certificate-file", "events-cert-file")
	f.StringVar(&e.KeyFile, "events-key-file", "", "Private key for --events-cert-file.")
	f.BoolVar(&e.PlainHTTP, "events-plain-http", false,
		"Allow an http:// URL in --events-url. Events can then be read and modified in transit.")
	f.DurationVar(&e.Timeout, "events-timeout", 10*time.Second, "Timeout for one delivery attempt.")
	f.DurationVar(&e.Replay, "events-replay", 24*time.Hour,
		"Maximum age of the events that are sent again after a restart, in case they were not delivered.")
}

func registerReportFlags(f *pflag.FlagSet, r *fleetreport.ScheduleOptions) {
	f.StringVar(&r.Schedule, "report-schedule", "0 6 * * *", "Cron schedule for creating FleetReports. Disabled if empty.")
	f.StringVar(&r.TimeZone, "report-time-zone", "",
		"Time zone of --report-schedule, such as Europe/Berlin. If empty, UTC is used.")
	f.IntVar(&r.Keep, "report-keep", 14, "Number of scheduled FleetReports to keep.")
}

// newRecorder returns the recorder of Kubernetes events. With --events-url it also sets up the export of CloudEvents.
func (o *options) newRecorder(m ctrl.Manager) (events.EventRecorder, error) {
	recorder := m.GetEventRecorder(actuator.Owner)
	if o.events.URL == "" {
		return recorder, nil
	}
	sender, err := notify.New(o.events, clock.RealClock{})
	if err != nil {
		return nil, err
	}
	return sender.Recorder(recorder), m.Add(notify.Follower{Cache: m.GetCache(), Sender: sender})
}

// addReportWriter schedules FleetReports, unless they are disabled.
func (o *options) addReportWriter(m ctrl.Manager, recorder events.EventRecorder) error {
	if o.report.Schedule == "" {
		return nil
	}
	return m.Add(&fleetreport.Writer{
		Client: m.GetClient(), Live: m.GetAPIReader(), Clock: clock.RealClock{}, Recorder: recorder,
		Lease: o.Lease(actuator.Owner), Options: o.report,
	})
}
