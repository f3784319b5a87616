package tenantcluster

import (
	"regexp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// refusalRetry replaces the work queue's back-off, which would delay recovery by minutes after the refusal ends.
const refusalRetry = 10 * time.Second

// refusalText matches how the API server words a denial by a webhook, a ValidatingAdmissionPolicy or a ResourceQuota.
// The status code does not tell: a webhook may choose any.
var refusalText = regexp.MustCompile(`denied the request|denied request|exceeded quota`)

// isRefusal reports whether admission refused an object that the operator wrote.
func isRefusal(err error) bool { return err != nil && refusalText.MatchString(err.Error()) }

// refusalConditions override the plan's conditions, which could not know of the refusal.
func refusalConditions(refusal error) []metav1.Condition {
	message := agentpod.Truncate(refusal.Error()) + "; change the admission webhook, policy or quota, or exempt the tenant's namespace"
	return []metav1.Condition{
		conditions.Is(v1alpha1.StalledCondition, v1alpha1.ObjectRefusedReason, message),
		conditions.IsNot(v1alpha1.ReadyCondition, v1alpha1.ObjectRefusedReason, message),
	}
}
