// Package gatewayapi is the contract between the API gateway and its readers: the master-operator, the cluster-scaler
// and the CLI. Reading a gateway never involves the API server behind it.
package gatewayapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// Ports of the gateway in a tenant's API server pod.
const (
	// Port serves the Kubernetes API, and the paths below to certificates in system:monitoring or system:masters.
	Port = 6444
	// AdminPort serves the paths below on loopback without TLS, for port forwarding.
	AdminPort = 6445
)

// Paths that the gateway serves itself.
const (
	PathPrefix  = "/api-gateway/"
	HealthPath  = PathPrefix + "healthz"
	MetricsPath = PathPrefix + "metrics"
	StatusPath  = PathPrefix + "status" // a Report without clients
	ReportPath  = PathPrefix + "report"
)

// maxReportBytes is above the size of a report with all rules and clients at their limits.
const maxReportBytes = 4 << 20

// Report is the state of one gateway.
type Report struct {
	// Digest identifies the content of the rules file in use.
	Digest string `json:"digest,omitempty"`
	// Rules are the rules in force.
	Rules []Rule `json:"rules,omitempty"`
	// Errors name what is wrong with each source of rules.
	Errors []string `json:"errors,omitempty"`
	// WindowSeconds is the time that Clients covers.
	WindowSeconds float64 `json:"windowSeconds,omitempty"`
	// Clients are ranked by the cost of their requests.
	Clients []listcost.Usage `json:"clients,omitempty"`
}

// Rule is a rule in force.
type Rule struct {
	v1alpha1.APIGatewayRule
	// Source is where the rule comes from.
	Source string `json:"source"`
	// Hits counts the requests that the rule has rewritten or rejected, or would have without dryRun.
	Hits int64 `json:"hits"`
}

// Digest identifies the content of a rules file.
func Digest(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:8])
}

// Get reads a Report from a URL.
func Get(ctx context.Context, c *http.Client, url string) (Report, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return Report{}, err
	}
	response, err := c.Do(request)
	if err != nil {
		return Report{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return Report{}, fmt.Errorf("%s returned %s", url, response.Status)
	}
	var report Report
	if err := json.NewDecoder(io.LimitReader(response.Body, maxReportBytes)).Decode(&report); err != nil {
		return Report{}, fmt.Errorf("decoding the response of %s: %w", url, err)
	}
	return report, nil
}

// Merge combines the reports of a tenant's gateways. The result has no digest.
func Merge(reports []Report) (merged Report) {
	var clients [][]listcost.Usage
	for i := range reports {
		r := &reports[i]
		clients = append(clients, r.Clients)
		merged.WindowSeconds = max(merged.WindowSeconds, r.WindowSeconds)
		merged.Errors = append(merged.Errors, r.Errors...)
		for _, rule := range r.Rules {
			same := func(other Rule) bool { return other.Source == rule.Source && other.Name == rule.Name }
			if at := slices.IndexFunc(merged.Rules, same); at >= 0 {
				merged.Rules[at].Hits += rule.Hits
			} else {
				merged.Rules = append(merged.Rules, rule)
			}
		}
	}
	slices.Sort(merged.Errors)
	merged.Errors, merged.Clients = slices.Compact(merged.Errors), listcost.Rank(clients...)
	return merged
}

// IsSystemUser reports whether a verified user belongs to Kubernetes or to Metapilot. Such users are never limited
// automatically. The user of a tenant's admin kubeconfig is not one of them.
func IsSystemUser(user string) bool {
	switch user {
	case "metapilot:admin", "system:anonymous":
		return false
	case "cluster-scaler":
		return true
	}
	if account, found := strings.CutPrefix(user, "system:serviceaccount:"); found {
		return strings.HasPrefix(account, "kube-system:")
	}
	return strings.HasPrefix(user, "system:") || strings.HasPrefix(user, "metapilot:")
}

// Describe returns a rule as one line of text.
func Describe(r *v1alpha1.APIGatewayRule) string {
	requests := "lists"
	if len(r.Verbs) > 0 {
		requests = strings.Join(r.Verbs, " and ") + " requests"
	}
	text := fmt.Sprintf("%s on %s of %s", r.Action, requests, r.Resource)
	for _, part := range []struct {
		set  bool
		text string
	}{
		{len(r.Users) > 0, ", user " + strings.Join(r.Users, " or ")},
		{len(r.UserAgents) > 0, ", user agent " + strings.Join(r.UserAgents, "* or ") + "*"},
		{len(r.ExcludeUserAgents) > 0, ", any user agent but " + strings.Join(r.ExcludeUserAgents, "* and ") + "*"},
		{r.MaxInFlight > 0, fmt.Sprintf(", %d at a time", r.MaxInFlight)},
		{r.RequestsPerMinute > 0, fmt.Sprintf(", %d per minute", r.RequestsPerMinute)},
		{r.DryRun, ", dry run"},
	} {
		if part.set {
			text += part.text
		}
	}
	if r.ExpiresAt != nil {
		text += ", until " + r.ExpiresAt.UTC().Format(time.RFC3339)
	}
	return listcost.Printable(text, len(text))
}
