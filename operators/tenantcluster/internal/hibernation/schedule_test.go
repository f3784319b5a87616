package hibernation

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const officeHours = `windows:
- {schedule: "0 20 * * 1-5", duration: 11h, timeZone: Europe/Berlin}
- {schedule: "0 7 * * 6,0", duration: 24h, timeZone: Europe/Berlin}
`

func TestEvaluate(t *testing.T) {
	for name, c := range map[string]struct{ spec, now, want string }{
		"before a window":       {officeHours, "2027-01-12T18:59:59Z", "awake until 2027-01-12T19:00:00Z"},
		"at its start":          {officeHours, "2027-01-12T19:00:00Z", "asleep until 2027-01-13T06:00:00Z"},
		"at its end":            {officeHours, "2027-01-13T06:00:00Z", "awake until 2027-01-13T19:00:00Z"},
		"adjacent windows":      {officeHours, "2027-01-15T19:00:00Z", "asleep until 2027-01-18T06:00:00Z"},
		"clocks go forward":     {officeHours, "2027-03-26T19:00:00Z", "asleep until 2027-03-29T05:00:00Z"},
		"woken for some hours":  {officeHours + "resumeTime: 2027-01-12T22:00:00Z", "2027-01-12T20:00:00Z", "awake until 2027-01-12T22:00:00Z"},
		"woken for the window":  {officeHours + "resumeTime: 2027-01-13T06:00:00Z", "2027-01-12T20:00:00Z", "awake until 2027-01-13T19:00:00Z"},
		"resumed in the window": {officeHours + "resumeTime: 2027-01-12T22:00:00Z", "2027-01-12T22:00:00Z", "asleep until 2027-01-13T06:00:00Z"},
		"windows removed":       {"resumeTime: 2027-01-12T22:00:00Z", "2027-01-12T20:00:00Z", "none"},
		"unknown zone": {`windows: [{schedule: "0 20 * * *", duration: 1h, timeZone: Berlin}]`, "2027-01-12T20:00:00Z",
			`windows[0]: unknown time zone "Berlin"`},
		"no such date": {`windows: [{schedule: "0 0 30 2 *", duration: 1h}]`, "2027-01-12T20:00:00Z", "never fires"},
		"one endless":  {`windows: [{schedule: "0 20 * * *", duration: 24h}]`, "2027-01-12T20:00:00Z", "would never wake"},
		"endless together": {`windows: [{schedule: "0 0 * * *", duration: 12h}, {schedule: "0 12 * * *", duration: 12h}]`,
			"2027-01-12T20:00:00Z", "would never wake"},
	} {
		spec := &v1alpha1.HibernationSchedule{}
		if err := yaml.UnmarshalStrict([]byte(c.spec), spec); err != nil {
			t.Fatal(err)
		}
		now, err := time.Parse(time.RFC3339, c.now)
		if err != nil {
			t.Fatal(err)
		}
		status, fault := Evaluate(spec, now)
		got := "none " + fault.Message
		if status != nil {
			got = map[bool]string{false: "awake", true: "asleep"}[status.Active] + " until " + status.NextTransitionTime.UTC().Format(time.RFC3339)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
