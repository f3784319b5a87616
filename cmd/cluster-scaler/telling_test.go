package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/notify"
)

// Each flag has a row in a page, with its default.
func TestPagesShowFlags(t *testing.T) {
	var pages strings.Builder
	for _, name := range []string{"reference/cloudevents.md", "guides/fleet-report.md"} {
		text, err := os.ReadFile("../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		pages.Write(text)
	}
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	registerTelling(f, &notify.Options{}, &fleetreport.ScheduleOptions{})
	f.VisitAll(func(flag *pflag.Flag) {
		row := regexp.MustCompile("(?m)^\\|[^|]*`--" + flag.Name + "`[^|]*\\|([^|]*)\\|").FindStringSubmatch(pages.String())
		if row == nil {
			t.Errorf("no page has a row for --%s", flag.Name)
			return
		}
		said := strings.Trim(row[1], "` ")
		zeros := strings.NewReplacer("h0m0s", "h", "m0s", "m")
		if flag.DefValue != "" && said != zeros.Replace(flag.DefValue) {
			t.Errorf("the page says that the default of --%s is %q, and it is %q", flag.Name, said, flag.DefValue)
		}
	})
}

func TestDefaultsMakeSense(t *testing.T) {
	if _, err := parse(nil); err != nil {
		t.Error(err)
	}
	_, err := parse([]string{"--events-url", "http://events.example.org", "--report-schedule", "daily"})
	if err == nil || !strings.Contains(err.Error(), "--events-plain-http") || !strings.Contains(err.Error(), "--report-schedule") {
		t.Errorf("of two mistakes it says %v", err)
	}
}
