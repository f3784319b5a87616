// Package idle finds out whether anybody uses a tenant, from the counters of API Priority and Fairness.
package idle

import (
	"bufio"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	flowcontrolv1 "k8s.io/api/flowcontrol/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	flowcontrolapply "k8s.io/client-go/applyconfigurations/flowcontrol/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
)

const (
	// flowSchema separates Metapilot's own requests from those of users. It comes just before global-default and has the
	// same priority level, so it changes only the counters.
	flowSchema           = "metapilot-housekeeping"
	flowSchemaPrecedence = 9890

	dispatchedMetric = "apiserver_flowcontrol_dispatched_requests_total{"
	startMetric      = "process_start_time_seconds "
	maxSeries        = 10_000
)

// ownUsers are the identities with which Metapilot and its parts call a tenant.
var ownUsers = []string{
	"metapilot:operator", tenantaccess.Admin.User, v1alpha1.ProbesUser, "cluster-scaler", "metapilot:api-gateway", expose.TunnelUser,
}

// internalSchemas are the FlowSchemas of a control plane's own requests. "exempt" has those of the API server itself.
var internalSchemas = []string{
	flowSchema, "exempt", "probes", "system-leader-election", "kube-controller-manager", "kube-scheduler", "kube-system-service-accounts",
}

var schemaLabel = regexp.MustCompile(`flow_schema="([^"]*)"`)

// Activity is one sample of how a tenant is used.
type Activity struct {
	HasNodes bool
	// Digest is the same for two readings only if no API server has served a user or restarted in between.
	Digest string
}

// Read applies the FlowSchema and samples the tenant's activity. servers must have one client for each API server.
func Read(ctx context.Context, servers []kubernetes.Interface) (Activity, error) {
	options := metav1.ApplyOptions{FieldManager: "master-operator", Force: true}
	if _, err := servers[0].FlowcontrolV1().FlowSchemas().Apply(ctx, ownRequests(), options); err != nil {
		return Activity{}, fmt.Errorf("applying FlowSchema %s: %w", flowSchema, err)
	}
	nodes, err := servers[0].CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 1})
	if err != nil {
		return Activity{}, fmt.Errorf("listing nodes: %w", err)
	}
	if len(nodes.Items) > 0 {
		return Activity{HasNodes: true}, nil
	}
	var all []string
	for _, server := range servers {
		body, err := server.CoreV1().RESTClient().Get().AbsPath("/metrics").SetHeader("Accept", "text/plain").Stream(ctx)
		if err != nil {
			return Activity{}, fmt.Errorf("scraping an API server: %w", err)
		}
		counters, err := userCounters(body)
		body.Close()
		if err != nil {
			return Activity{}, fmt.Errorf("scraping an API server: %w", err)
		}
		all = append(all, counters)
	}
	slices.Sort(all)
	return Activity{Digest: fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(all, "\n"))))}, nil
}

// deleteFlowSchema removes the FlowSchema that Read has created in the tenant.
func deleteFlowSchema(ctx context.Context, servers []kubernetes.Interface) error {
	return client.IgnoreNotFound(servers[0].FlowcontrolV1().FlowSchemas().Delete(ctx, flowSchema, metav1.DeleteOptions{}))
}

// userCounters returns the server's start time and the series that count users' requests, as they were written.
func userCounters(metrics io.Reader) (string, error) {
	var kept []string
	counted := false
	lines := bufio.NewScanner(metrics)
	for lines.Scan() && len(kept) < maxSeries {
		switch line := lines.Text(); {
		case strings.HasPrefix(line, startMetric):
			kept = append(kept, line)
		case strings.HasPrefix(line, dispatchedMetric):
			counted = true
			if schema := schemaLabel.FindStringSubmatch(line); schema == nil || !slices.Contains(internalSchemas, schema[1]) {
				kept = append(kept, line)
			}
		}
	}
	switch {
	case lines.Err() != nil:
		return "", lines.Err()
	case len(kept) >= maxSeries:
		return "", fmt.Errorf("it has %d or more flow schemas", maxSeries)
	case !counted:
		return "", fmt.Errorf("it lacks %s, which needs API Priority and Fairness", strings.TrimSuffix(dispatchedMetric, "{"))
	}
	slices.Sort(kept)
	return strings.Join(kept, "\n"), nil
}

func ownRequests() *flowcontrolapply.FlowSchemaApplyConfiguration {
	nonResource := func(urls ...string) *flowcontrolapply.NonResourcePolicyRuleApplyConfiguration {
		return flowcontrolapply.NonResourcePolicyRule().WithVerbs("*").WithNonResourceURLs(urls...)
	}
	own := flowcontrolapply.PolicyRulesWithSubjects().WithNonResourceRules(nonResource("*")).WithResourceRules(
		flowcontrolapply.ResourcePolicyRule().WithVerbs("*").WithAPIGroups("*").WithResources("*").WithNamespaces("*").WithClusterScope(true))
	for _, user := range ownUsers {
		own.WithSubjects(flowcontrolapply.Subject().WithKind(flowcontrolv1.SubjectKindUser).WithUser(flowcontrolapply.UserSubject().WithName(user)))
	}
	own.WithSubjects(flowcontrolapply.Subject().WithKind(flowcontrolv1.SubjectKindGroup).
		WithGroup(flowcontrolapply.GroupSubject().WithName(credential.ExtraGroup)))
	monitoring := flowcontrolapply.PolicyRulesWithSubjects().
		WithNonResourceRules(nonResource("/metrics", "/metrics/*", "/healthz/*", "/livez/*", "/readyz/*")).
		WithSubjects(flowcontrolapply.Subject().WithKind(flowcontrolv1.SubjectKindGroup).WithGroup(flowcontrolapply.GroupSubject().WithName("*")))
	return flowcontrolapply.FlowSchema(flowSchema).WithSpec(flowcontrolapply.FlowSchemaSpec().
		WithMatchingPrecedence(flowSchemaPrecedence).
		WithPriorityLevelConfiguration(flowcontrolapply.PriorityLevelConfigurationReference().WithName("global-default")).
		WithDistinguisherMethod(flowcontrolapply.FlowDistinguisherMethod().WithType(flowcontrolv1.FlowDistinguisherMethodByUserType)).
		WithRules(own, monitoring))
}
