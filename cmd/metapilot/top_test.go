package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
)

func TestTopClientsFromALog(t *testing.T) {
	const log = `Trace[1]: "List" resource:pods,user-agent:small/1,verb:LIST (01-Jan-2026 00:00:00.000) (total time: 1000ms):
Trace[2]: "List" resource:pods,user-agent:large/1,verb:LIST (01-Jan-2026 00:00:00.000) (total time: 3000ms):`
	for args, want := range map[string]string{
		"--traces -":           "large/1 pods 75% 3.0 1 - 0 (unknown) small/1",
		"--traces - --limit 1": "and 1 more",
		"--traces - -o json":   `"userAgent": "large/1"`,
		"--audit-log -":        "no audit events found",
		"demo --traces -":      "exactly one of",
	} {
		var out bytes.Buffer
		cmd := topClientsCommand(&options{})
		cmd.SetArgs(strings.Fields(args))
		cmd.SetIn(strings.NewReader(log))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		err := cmd.ExecuteContext(t.Context())
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%s: want %q, got %v and\n%s", args, want, err, &out)
		}
	}
}

func TestExplainNamesTheClientUntilTheRuleExpires(t *testing.T) {
	now := time.Now()
	rule := &v1alpha1.APIGatewayRule{Name: "storm-1", ExpiresAt: &metav1.Time{Time: now.Add(time.Minute)}}
	e := &explanation{
		scaler: &v1alpha1.ClusterScaler{}, now: now,
		tenant:  &v1alpha1.TenantCluster{Spec: v1alpha1.TenantClusterSpec{APIGateway: &v1alpha1.APIGateway{}}},
		records: []v1alpha1.ScalingRecord{{Spec: v1alpha1.ScalingRecordSpec{Rule: rule, DryRun: true, Reason: "user app"}}},
	}
	var out strings.Builder
	e.writeGateway(render.NewText(&out, false))
	if h := e.listStorm(); h == nil || !strings.Contains(h.summary, "proposed") || !strings.Contains(out.String(), "user app") {
		t.Errorf("got %v and\n%s", h, &out)
	}
	if e.now = now.Add(time.Minute); e.listStorm() != nil {
		t.Error("an expired rule is still reported")
	}
}
