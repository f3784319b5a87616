// Package check evaluates data that has been collected about an etcd cluster. It does no I/O. Each check has its own
// file.
package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// Limits that keep a report small.
const (
	// MaxFindings is the number of findings that one check reports.
	MaxFindings     = 10
	maxMessageBytes = 1024
)

// Input is a kind of data that is collected only if a selected check needs it.
type Input uint

// The inputs, which can be combined.
const (
	MetricsInput Input = 1 << iota
	HashesInput
	KeyspaceInput
	WritesInput
	CertificatesInput
	BackupsInput
)

// Has reports whether any of the other inputs is included.
func (i Input) Has(other Input) bool { return i&other != 0 }

// Check is one check.
type Check struct {
	Name   string
	Inputs Input
	run    func(*Data, *outcome)
}

var all = []Check{
	{"health", 0, checkHealth},
	{"alarms", 0, checkAlarms},
	{"consistency", HashesInput, checkConsistency},
	{"quota", MetricsInput, checkQuota},
	{"latency", MetricsInput, checkLatency},
	{"leader-changes", MetricsInput, checkLeaderChanges},
	{"resources", KeyspaceInput | WritesInput, checkResources},
	{"split", KeyspaceInput | WritesInput, checkSplit},
	{"large-objects", KeyspaceInput, checkLargeObjects},
	{"event-flood", KeyspaceInput | WritesInput, checkEventFlood},
	{"slow-watchers", MetricsInput, checkSlowWatchers},
	{"backup-age", BackupsInput, checkBackupAge},
	{"certificate-expiry", CertificatesInput, checkCertificateExpiry},
	{"version-skew", 0, checkVersionSkew},
}

// Names returns the names of all checks.
func Names() []string {
	names := make([]string, len(all))
	for i, c := range all {
		names[i] = c.Name
	}
	return names
}

// Select returns the named checks, or all if there are no names.
func Select(names []string) ([]Check, error) {
	for _, name := range names {
		if !slices.Contains(Names(), name) {
			return nil, fmt.Errorf("unknown check %q: must be one of %s", name, strings.Join(Names(), ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(c Check) bool {
		return len(names) > 0 && !slices.Contains(names, c.Name)
	}), nil
}

// Inputs returns what the checks need.
func Inputs(checks []Check) (inputs Input) {
	for _, c := range checks {
		inputs |= c.Inputs
	}
	return inputs
}

// Report is the result of an inspection.
type Report struct {
	Severity  string                       `json:"severity"`
	Checks    []v1alpha1.EtcdCheck         `json:"checks"`
	Findings  []v1alpha1.EtcdFinding       `json:"findings"`
	Resources []v1alpha1.EtcdResourceUsage `json:"resources,omitempty"`
}

// Run evaluates the checks. A finding that is among the previous ones keeps its time.
func Run(checks []Check, d *Data, previous []v1alpha1.EtcdFinding) Report {
	report := Report{Severity: v1alpha1.SeverityNone, Findings: []v1alpha1.EtcdFinding{}, Resources: topResources(d)}
	for _, c := range checks {
		var o outcome
		c.run(d, &o)
		slices.SortStableFunc(o.findings, bySeverity)
		report.Checks = append(report.Checks, v1alpha1.EtcdCheck{Name: c.Name, Result: o.result(), Message: o.message()})
		report.Severity = slices.MaxFunc([]string{report.Severity, o.severity()}, CompareSeverity)
		for _, f := range o.findings[:min(len(o.findings), MaxFindings)] {
			f.Check, f.Since = c.Name, metav1.NewTime(d.Now)
			if old := Find(previous, f); old != nil {
				f.Since = old.Since
			}
			report.Findings = append(report.Findings, f)
		}
	}
	slices.SortStableFunc(report.Findings, bySeverity)
	return report
}

// Find returns the finding with the same check and subject, or nil. A check has one finding for each subject.
func Find(findings []v1alpha1.EtcdFinding, f v1alpha1.EtcdFinding) *v1alpha1.EtcdFinding {
	for i := range findings {
		if findings[i].Check == f.Check && findings[i].Subject == f.Subject {
			return &findings[i]
		}
	}
	return nil
}

// WithResult returns the names of the checks that have the result.
func WithResult(checks []v1alpha1.EtcdCheck, result string) (names []string) {
	for _, c := range checks {
		if c.Result == result {
			names = append(names, c.Name)
		}
	}
	return names
}

const (
	info     = v1alpha1.SeverityInfo
	warning  = v1alpha1.SeverityWarning
	critical = v1alpha1.SeverityCritical
)

var severities = []string{v1alpha1.SeverityNone, info, v1alpha1.SeverityUnknown, warning, critical}

// CompareSeverity orders severities from None to Critical.
func CompareSeverity(a, b string) int {
	return cmp.Compare(slices.Index(severities, a), slices.Index(severities, b))
}

func bySeverity(a, b v1alpha1.EtcdFinding) int { return CompareSeverity(b.Severity, a.Severity) }

// outcome collects the findings of one check.
type outcome struct {
	findings []v1alpha1.EtcdFinding
	// missingData describes the data that could not be collected. A check with missing data never passes.
	missingData   []string
	summary       string
	notApplicable bool
}

func (o *outcome) addFinding(severity, subject, message, remedy string) {
	o.findings = append(o.findings, v1alpha1.EtcdFinding{
		Severity: severity, Subject: clean(subject), Message: clean(message), Remedy: clean(remedy),
	})
}

// addMissingData records why some data could not be collected. It ignores an empty cause.
func (o *outcome) addMissingData(cause string) {
	if cause != "" && !slices.Contains(o.missingData, cause) {
		o.missingData = append(o.missingData, cause)
	}
}

func (o *outcome) severity() string {
	severity := v1alpha1.SeverityNone
	if len(o.missingData) > 0 {
		severity = v1alpha1.SeverityUnknown
	}
	for _, f := range o.findings {
		severity = slices.MaxFunc([]string{severity, f.Severity}, CompareSeverity)
	}
	return severity
}

func (o *outcome) result() string {
	switch {
	case CompareSeverity(o.severity(), warning) >= 0:
		return v1alpha1.CheckFailed
	case len(o.missingData) > 0:
		return v1alpha1.CheckUnknown
	case o.notApplicable:
		return v1alpha1.CheckNotApplicable
	}
	return v1alpha1.CheckPassed
}

func (o *outcome) message() string {
	var parts []string
	if len(o.findings) > 0 {
		parts = append(parts, render.Count(len(o.findings), "finding"))
	}
	if len(o.missingData) > 0 {
		parts = append(parts, "not checked: "+strings.Join(o.missingData, "; "))
	}
	return clean(cmp.Or(strings.Join(parts, "; "), o.summary))
}

// clean makes text that contains keys, member names or errors of a server safe to store and to print.
func clean(text string) string {
	text = render.Sanitize(text)
	if len(text) > maxMessageBytes {
		return strings.ToValidUTF8(text[:maxMessageBytes], "") + "..."
	}
	return text
}
