package check

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

const (
	defaultEvents          = 50_000
	defaultEventsPerSecond = 50
	// maxEventsPerObject is more than three times what client-go's spam filter lets a source write about one object
	// in a day.
	maxEventsPerObject = 1000
)

const eventRemedy = "fix the source (kubectl get events -A), shorten the API server's --event-ttl, or enable the " +
	"EventRateLimit admission plugin"

// IsEvents reports whether a resource holds Kubernetes Events, also below another prefix than the configured one.
func IsEvents(resource string) bool {
	return resource == "events" || strings.HasSuffix(resource, "/events")
}

func checkEventFlood(d *Data, o *outcome) {
	o.addMissingData(d.Keyspace.Error)
	o.addMissingData(d.Writes.Error)
	var stored Usage
	var rate float64
	for _, name := range d.resourceNames() {
		if usage := d.Keyspace.Resources[name]; IsEvents(name) {
			stored.Keys, stored.Bytes = stored.Keys+usage.Keys, stored.Bytes+usage.Bytes
			rate += d.Writes.PerSecond[name]
		}
	}
	if stored.Keys >= cmp.Or(d.Thresholds.Events, defaultEvents) {
		o.addFinding(warning, "stored Events", render.Count(stored.Keys, "Event")+" take "+FormatBytes(stored.Bytes), eventRemedy)
	}
	if rate >= float64(cmp.Or(d.Thresholds.EventsPerSecond, defaultEventsPerSecond)) {
		o.addFinding(warning, "Event writes", fmt.Sprintf("%.0f Events are written per second", rate), eventRemedy)
	}
	if count := d.Keyspace.NoisiestObjectEvents; count >= maxEventsPerObject {
		o.addFinding(warning, d.Keyspace.NoisiestObject, render.Count(count, "Event")+" are about this one object", eventRemedy)
	}
	o.summary = fmt.Sprintf("%s, %.1f written per second", render.Count(stored.Keys, "Event"), rate)
}
