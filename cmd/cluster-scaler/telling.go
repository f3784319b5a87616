package main

import (
	"time"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/notify"
)

// registerTelling adds the flags of what people and their systems are told of the fleet.
func registerTelling(f *pflag.FlagSet, e *notify.Options, r *fleetreport.ScheduleOptions) {
	f.StringVar(&e.URL, "events-url", "", "receiver of what is decided and what is wrong, as CloudEvents (docs/reference/cloudevents.md); none if empty")
	f.StringVar(&e.Source, "events-source", "/metapilot", "source of the events: give each meta cluster its own if they share a receiver")
	f.StringVar(&e.TokenFile, "events-token-file", "", "file with a bearer token for the receiver")
	f.StringVar(&e.CAFile, "events-ca-file", "", "file with the authorities that the receiver's certificate is checked by; the system's if empty")
	f.StringVar(&e.CertificateFile, "events-certificate-file", "", "file with a client certificate for the receiver")
	f.StringVar(&e.KeyFile, "events-key-file", "", "file with its key")
	f.BoolVar(&e.PlainHTTP, "events-plain-http", false, "let --events-url be http, where everybody on the way can read and change events")
	f.DurationVar(&e.Timeout, "events-timeout", 10*time.Second, "of one try to deliver an event")
	f.DurationVar(&e.Replay, "events-replay", 24*time.Hour, "so far back events are sent again after a start, because they may not have arrived")
	f.StringVar(&r.Schedule, "report-schedule", "0 6 * * *", "when a FleetReport is written (minute, hour, day of month, month, day of week); never if empty")
	f.StringVar(&r.TimeZone, "report-time-zone", "", "of --report-schedule, such as Europe/Berlin; UTC if empty")
	f.IntVar(&r.Keep, "report-keep", 14, "FleetReports that are kept of those written by the schedule")
}

// recorder of Kubernetes events. If there is a receiver, it hears what is about the whole fleet, and of the rest from objects.
func (o *options) recorder(m ctrl.Manager) (events.EventRecorder, error) {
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

// reports are written by a schedule.
func (o *options) reports(m ctrl.Manager, recorder events.EventRecorder) error {
	if o.report.Schedule == "" {
		return nil
	}
	return m.Add(&fleetreport.Writer{
		Client: m.GetClient(), Live: m.GetAPIReader(), Clock: clock.RealClock{}, Recorder: recorder, Lease: o.Lease(actuator.Owner), Options: o.report,
	})
}
