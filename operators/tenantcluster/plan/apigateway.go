package plan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// APIGatewayRulesAnnotation on an API server pod holds spec.apiGateway as JSON. The kubelet updates a downward API
	// volume as soon as its pod changes, whereas a ConfigMap volume lags by a minute or more.
	APIGatewayRulesAnnotation = "metapilot.io/api-gateway-rules"
	// APIGatewayReader is the Secret with a client certificate that may read the gateways' status.
	APIGatewayReader = credential.ScalerIdentity

	// apiGatewayRules is the ConfigMap with the same content, for a new pod that has no annotation yet.
	apiGatewayRules = "api-gateway-rules"
	// maxAPIGatewayRules is the gateway's limit, and half of what a pod's annotations may hold.
	maxAPIGatewayRules  = 128 << 10
	maxAPIGatewayErrors = 16
)

// APIGatewayState is what the apiGateway feature has observed.
type APIGatewayState struct {
	Pods []APIGatewayPod
}

// APIGatewayPod is an API server pod with a gateway.
type APIGatewayPod struct {
	Name        string
	Rules       string // its APIGatewayRulesAnnotation
	Running     bool   // the gateway's container runs, and the pod is not terminating
	Unreachable string // why a running gateway did not report its status
	Updated     bool   // it uses the current rules
	Errors      []string
}

// APIGatewaySteps are the actions of the apiGateway feature.
type APIGatewaySteps struct {
	Rules    string
	Annotate []string // pods whose APIGatewayRulesAnnotation is to be set to Rules
}

// APIGatewayRules returns the content of the gateways' rules file. Gateways that are being removed get no rules.
func APIGatewayRules(t *v1alpha1.TenantCluster) (string, error) {
	text, err := json.Marshal(cmp.Or(t.Spec.APIGateway, &v1alpha1.APIGateway{}))
	if err == nil && len(text) > maxAPIGatewayRules {
		err = fmt.Errorf("it has %d KiB as JSON, and the limit is %d KiB", len(text)>>10, maxAPIGatewayRules>>10)
	}
	return string(text), err
}

func apiGatewayObjects(o Observed) (wanted, unwanted []metav1.Object) {
	rules, err := APIGatewayRules(o.Tenant)
	configMap := &corev1.ConfigMap{
		TypeMeta: tenant.TypeMeta("v1", "ConfigMap"), ObjectMeta: tenant.Meta(o.Tenant, apiGatewayRules, APIServer),
		Data: map[string]string{"rules.json": rules},
	}
	switch {
	case err != nil:
		return nil, nil
	case o.Tenant.Spec.APIGateway == nil && len(o.APIGateway.Pods) == 0:
		return nil, []metav1.Object{configMap}
	}
	return []metav1.Object{configMap}, nil
}

func deliverAPIGatewayRules(o Observed, p *Plan) tenant.Fault {
	rules, err := APIGatewayRules(o.Tenant)
	if err != nil {
		return tenant.Stall("InvalidAPIGateway", fmt.Sprintf("spec.apiGateway is not applied because %v; remove some rules", err))
	}
	for _, pod := range o.APIGateway.Pods {
		if pod.Rules != rules {
			p.APIGateway.Rules, p.APIGateway.Annotate = rules, append(p.APIGateway.Annotate, pod.Name)
		}
	}
	return tenant.Fault{}
}

func apiGatewayStatus(o Observed) *v1alpha1.APIGatewayStatus {
	if o.Tenant.Spec.APIGateway == nil {
		return nil
	}
	status := &v1alpha1.APIGatewayStatus{}
	for _, pod := range o.APIGateway.Pods {
		if pod.Running {
			status.Gateways++
		}
		if pod.Updated {
			status.UpdatedGateways++
		}
		if pod.Unreachable != "" {
			status.Errors = append(status.Errors, "the gateway of pod "+pod.Name+" is unreachable: "+pod.Unreachable)
		}
		status.Errors = append(status.Errors, pod.Errors...)
	}
	slices.Sort(status.Errors)
	status.Errors = slices.Compact(status.Errors)
	status.Errors = status.Errors[:min(len(status.Errors), maxAPIGatewayErrors)]
	return status
}

// apiGatewayRecheck polls while new rules are on their way, since a gateway that loads them changes no object.
func apiGatewayRecheck(o Observed) time.Duration {
	if _, err := APIGatewayRules(o.Tenant); err != nil {
		return 0
	}
	pending := func(pod APIGatewayPod) bool { return pod.Running && !pod.Updated && pod.Unreachable == "" }
	if slices.ContainsFunc(o.APIGateway.Pods, pending) {
		return 2 * time.Second
	}
	return 0
}
