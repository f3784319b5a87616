// Package gatewayrules delivers spec.apiGateway to a tenant's API gateways, and reports whether they use it.
package gatewayrules

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// Annotation on an API server pod holds spec.apiGateway as JSON. The kubelet updates a downward API volume as soon as
	// its pod changes, whereas a ConfigMap volume lags by a minute or more.
	Annotation = "metapilot.io/api-gateway-rules"
	// ConfigMap has the same content, for a new pod that has no annotation yet.
	ConfigMap = "api-gateway-rules"

	// maxBytes is the gateway's limit, and half of what a pod's annotations may hold.
	maxBytes  = 128 << 10
	maxErrors = 16
)

// State is what was observed of the gateways.
type State struct {
	Pods []Pod
}

// Pod is an API server pod with a gateway.
type Pod struct {
	Name        string
	Rules       string // its Annotation
	Running     bool   // the gateway's container runs, and the pod is not terminating
	Unreachable string // why a running gateway did not report its status
	Updated     bool   // it uses the current rules
	Errors      []string
}

// Steps deliver new rules.
type Steps struct {
	Rules    string
	Annotate []string // pods whose Annotation is to be set to Rules
}

// Rules returns the content of the gateways' rules file. Gateways that are being removed get no rules.
func Rules(t *v1alpha1.TenantCluster) (string, error) {
	text, err := json.Marshal(cmp.Or(t.Spec.APIGateway, &v1alpha1.APIGateway{}))
	if err == nil && len(text) > maxBytes {
		err = fmt.Errorf("it has %d KiB as JSON, and the limit is %d KiB", len(text)>>10, maxBytes>>10)
	}
	return string(text), err
}

// Objects returns the rules ConfigMap: wanted until the last gateway is gone, and untouched if the rules are too big.
func Objects(t *v1alpha1.TenantCluster, pods []Pod) (wanted, unwanted []metav1.Object) {
	rules, err := Rules(t)
	configMap := &corev1.ConfigMap{
		TypeMeta: tenant.TypeMeta("v1", "ConfigMap"), ObjectMeta: tenant.Meta(t, ConfigMap, tenant.APIServer),
		Data: map[string]string{"rules.json": rules},
	}
	switch {
	case err != nil:
		return nil, nil
	case t.Spec.APIGateway == nil && len(pods) == 0:
		return nil, []metav1.Object{configMap}
	}
	return []metav1.Object{configMap}, nil
}

// Deliver annotates the pods that have other rules than the spec.
func Deliver(t *v1alpha1.TenantCluster, pods []Pod) (steps Steps, _ tenant.Fault) {
	rules, err := Rules(t)
	if err != nil {
		return steps, tenant.Stall("InvalidAPIGateway", fmt.Sprintf("spec.apiGateway is not applied because %v; remove some rules", err))
	}
	for _, pod := range pods {
		if pod.Rules != rules {
			steps.Rules, steps.Annotate = rules, append(steps.Annotate, pod.Name)
		}
	}
	return steps, tenant.Fault{}
}

// Status returns status.apiGateway; nil for a tenant without gateways.
func Status(t *v1alpha1.TenantCluster, pods []Pod) *v1alpha1.APIGatewayStatus {
	if t.Spec.APIGateway == nil {
		return nil
	}
	status := &v1alpha1.APIGatewayStatus{}
	for _, pod := range pods {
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
	status.Errors = status.Errors[:min(len(status.Errors), maxErrors)]
	return status
}

// Recheck returns a short requeue interval while a gateway has old rules, because loading rules triggers no watch.
func Recheck(t *v1alpha1.TenantCluster, pods []Pod) time.Duration {
	pending := func(pod Pod) bool { return pod.Running && !pod.Updated && pod.Unreachable == "" }
	if _, err := Rules(t); err == nil && slices.ContainsFunc(pods, pending) {
		return 2 * time.Second
	}
	return 0
}
