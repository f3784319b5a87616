package upgradecheck

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"path"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/operators/internal/versions"
)

const (
	deprecatedMetric = "apiserver_requested_deprecated_apis"
	callsMetric      = "apiserver_admission_webhook_request_total"
	rejectionsMetric = "apiserver_admission_webhook_rejection_total"
	// legacyRejectionsMetric is the name before Kubernetes 1.38, which has both.
	legacyRejectionsMetric = "apiserver_admission_webhook_rejection_count"
	// maxKeptBytes bounds the memory that one tenant's metrics can take.
	maxKeptBytes = 4 << 20
)

// counters are the series of the three metrics, of all API servers.
type counters map[string][]*dto.Metric

func scrapeAll(ctx context.Context, servers []kubernetes.Interface) (counters, error) {
	results := make([]map[string]*dto.MetricFamily, len(servers))
	var group errgroup.Group
	for i, api := range servers {
		group.Go(func() (err error) {
			results[i], err = scrape(ctx, api)
			return err
		})
	}
	err := group.Wait()
	all := counters{}
	for _, families := range results {
		for name, family := range families {
			all[name] = append(all[name], family.GetMetric()...)
		}
	}
	if err != nil {
		return all, fmt.Errorf("scraping an API server: %w", err)
	}
	return all, nil
}

func scrape(ctx context.Context, api kubernetes.Interface) (map[string]*dto.MetricFamily, error) {
	body, err := api.CoreV1().RESTClient().Get().AbsPath("/metrics").SetHeader("Accept", "text/plain").Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return parseMetrics(body)
}

// parseMetrics parses only the lines that the checks need, out of several megabytes.
func parseMetrics(body io.Reader) (map[string]*dto.MetricFamily, error) {
	var kept bytes.Buffer
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		switch name, _, _ := bytes.Cut(lines.Bytes(), []byte("{")); string(name) {
		case deprecatedMetric, callsMetric, rejectionsMetric, legacyRejectionsMetric:
			kept.Write(lines.Bytes())
			kept.WriteByte('\n')
		}
		if kept.Len() > maxKeptBytes {
			return nil, fmt.Errorf("more than %d bytes of series about webhooks and deprecated APIs", maxKeptBytes)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(&kept)
	if legacy := families[legacyRejectionsMetric]; legacy != nil && families[rejectionsMetric] == nil {
		families[rejectionsMetric] = legacy
	}
	delete(families, legacyRejectionsMetric)
	return families, err
}

func label(m *dto.Metric, name string) string {
	for _, pair := range m.GetLabel() {
		if pair.GetName() == name {
			return pair.GetValue()
		}
	}
	return ""
}

// removedBy describes the requested APIs that a minor version no longer serves.
func (c counters) removedBy(target int) (removed []string) {
	for _, m := range c[deprecatedMetric] {
		release := label(m, "removed_release")
		if minor := versions.Minor(release); strings.HasPrefix(release, "1.") && minor <= target && m.GetUntyped().GetValue() > 0 {
			removed = append(removed, fmt.Sprintf("%s %s was requested and is removed in %s",
				path.Join(label(m, "group"), label(m, "version")), label(m, "resource"), release))
		}
	}
	return removed
}

// neverAnswered reports whether a webhook has been called, and every call has failed.
func (c counters) neverAnswered(webhook string) bool {
	var calls, failures float64
	for _, m := range c[callsMetric] {
		if label(m, "name") == webhook {
			calls += m.GetUntyped().GetValue()
		}
	}
	for _, m := range c[rejectionsMetric] {
		if label(m, "name") == webhook && label(m, "error_type") == "calling_webhook_error" {
			failures += m.GetUntyped().GetValue()
		}
	}
	return failures > 0 && failures >= calls
}
